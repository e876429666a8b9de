//! Tests *Recover this namespace*, keys, selectors and the findings that lead to them.

use etcd_datadir::DataDir;
use serde_json::Value;
use sim::engine::etcd::DATA_DIR;
use sim::scenario::{Node, SECOND_NS, Scenario};
use sim::world::World;

use super::{User, words};
use crate::detail::comment;
use web_protocol::decoder::{OPEN, Reply, Tab};
use web_protocol::element::OBJECT;

impl User {
    /// Opens the directory of a server that has the Namespace `shop` at revision 2, and has then run these commands.
    fn after(commands: &[&str]) -> User {
        let namespace = r#"put /registry/namespaces/shop '{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop"}}'"#;
        let lines = (2..).zip([&namespace].into_iter().chain(commands));
        let lines: Vec<String> = lines.map(|(at, line)| format!("{at}s {line}\n")).collect();
        let scenario = Scenario::parse(&format!("cluster etcd nodes=1\n{}", lines.concat()));
        let mut world = World::of_scenario(&scenario.unwrap());
        world.run_until(10 * SECOND_NS);
        let directory = DataDir::from_disk(&world.machine(Node(1)).disk, DATA_DIR).unwrap();
        User::of("n1", directory.files().to_vec())
    }

    /// Returns the downloaded file, and `KIND NAME` of each of its documents.
    fn manifests(&mut self) -> (String, Vec<String>) {
        let Reply::Download { bytes, .. } = self.press("Download manifests") else {
            panic!("no download")
        };
        let text = String::from_utf8(bytes).unwrap();
        let documents: Vec<Value> = serde_saphyr::from_multiple(&text).unwrap();
        let name =
            |it: &Value| format!("{} {}", it["kind"], it["metadata"]["name"]).replace('"', "");
        (text, documents.iter().map(name).collect())
    }

    fn load_keys(&mut self, file: &str) -> Reply {
        let reply = self.session.load_keys(self.tab, "keys.yaml", file.as_bytes());
        self.show(Tab::Objects);
        reply
    }
}

#[reference::test]
fn recovery_of_a_deleted_namespace_has_only_what_the_accident_deleted() {
    let Some(mut user) = User::open("shop-deleted.tar.gz") else { return };
    user.sees("The namespace shop was deleted Its deletion began at revision 203.");
    user.press("Recover this namespace");
    user.sees("The download has 17 objects.");
    user.sees("It contains Secrets in clear text.");
    user.sees("use an older backup CronJob shop/report, Ingress shop/web");
    assert!(!format!("{:?}", user.screen).contains("ZXhhbXBsZS1wYXNzd29yZC0x"));
    let (text, names) = user.manifests();
    assert!(
        text.starts_with("# missing: CronJob shop/report")
            && text.contains("ZXhhbXBsZS1wYXNzd29yZC0x")
    );
    assert_eq!((names.len(), &*names[0]), (17, "Namespace shop"));
    assert!(!names.contains(&"RoleBinding contractor".into()));
    user.send("\"Since\"", "0");
    assert!(user.manifests().1.contains(&"RoleBinding contractor".into()));
    user.send("\"Since\"", "soon");
    user.sees("Invalid revision soon");
    assert!(matches!(user.press("Download manifests"), Reply::Screen(..)));
}

#[reference::test]
fn recovery_from_a_backup_takes_the_objects_of_one_cluster() {
    let Some(mut user) = User::open("two-clusters.db.gz") else { return };
    user.sees("2 clusters share this etcd");
    user.show(Tab::Objects);
    user.press("shop ");
    user.sees("To recover this namespace, choose a cluster.");
    user.sees("database /tenant-a/");
    user.press("/tenant-b/");
    user.press("Recover this namespace");
    let (text, names) = user.manifests();
    assert_eq!(names, ["Namespace shop", "Secret database", "ConfigMap settings"]);
    assert!(text.contains("ZXhhbXBsZS10ZW5hbnQtYg=="), "{text}");
}

#[reference::test]
fn free_page_value_is_marked_and_copied_with_its_notes() {
    let Some(mut user) = User::open("shop-deleted.tar.gz") else { return };
    user.search("svc web");
    user.sees("0 live, 1 deleted");
    user.sees("web in a free page");
    user.sees("Only free page 99 has this value.");
    let Reply::Copy { text, .. } = user.press("Copy for kubectl") else { panic!("no copy") };
    assert!(text.starts_with("# changed: gets a new cluster IP"), "{text}");
}

#[reference::test]
fn keys_decrypt_a_secret_which_stays_masked() {
    let Some(mut user) = User::open("secrets-encrypted.db.gz") else { return };
    let keys = std::fs::read_to_string(reference::data("reports4/encryption-config.yaml").unwrap())
        .unwrap();
    user.search("secret gateway");
    user.sees("Load keys");
    assert!(
        matches!(user.load_keys("a: b"), Reply::Refused(why) if why.contains("not an EncryptionConfiguration"))
    );
    user.load_keys(&keys.replace("ZXhhbXBsZS1rZXktb25l", "ZXhhbXBsZS1rZXktb25m"));
    user.sees("the key of that name in the EncryptionConfiguration is wrong");
    user.load_keys(&keys);
    user.sees("Decrypted with your keys.");
    assert!(!format!("{:?}", user.screen).contains("example-gateway-1"));
    user.press("Reveal");
    user.sees("password: example-gateway-1");
}

#[reference::test]
fn findings_name_leftover_clear_text_and_dropped_versions() {
    let Some(user) = User::open("secrets-rewritten.db.gz") else { return };
    user.sees(
        "Free pages have the clear text of payments/legacy-1 payments/legacy-2 payments/legacy-3.",
    );
    let user = User::open("custom-resources.db.gz").unwrap();
    user.sees("2 objects are stored in a version that their CRD no longer has");
    user.sees("Pipeline gitops/apps (v1alpha1)");
}

#[reference::test]
fn label_selector_narrows_the_list_or_reports_its_error() {
    let Some(mut user) = User::open("shop.db.gz") else { return };
    user.search("po");
    user.send("\"Labels\"", "app in (db)");
    user.sees("shop/db-0");
    assert!(!words(&user.screen).contains("shop/web-"));
    user.send("\"Labels\"", "app in db");
    user.sees("invalid label selector `app in db`");
}

#[reference::test]
fn address_opens_an_object_and_follows_the_selection() {
    let Some(mut user) = User::open("route.db.gz") else { return };
    user.show(Tab::Objects);
    assert_eq!(user.screen.attribute(OBJECT).unwrap().english(), "");
    user.send(OPEN, "/openshift.io/routes/shop/web");
    assert_eq!(user.screen.attribute(OBJECT).unwrap().english(), "/openshift.io/routes/shop/web");
    user.sees("the object has no manifest");
    assert!(matches!(user.press("Copy for kubectl"), Reply::Screen(..)));
    assert!(matches!(user.send(OPEN, "/none"), Reply::Refused(_)));
}

#[test]
fn comment_stays_one_line() {
    assert_eq!(comment(&"a\nkind: b\r\u{85}\u{2028}c".into()), "# a kind: b   c\n");
}

#[test]
fn keys_reveal_the_kind_of_an_encrypted_custom_resource() {
    // A put of the Jar `shop/jam`, which OpenSSL has encrypted. The key's last character has unused bits set.
    let put = "client 1 on n1 call KV/Put CiEvcmVnaXN0cnkvc2hvcC50ZXN0L2phcnMvc2hvcC9qYW0ShgFrOHM6ZW5jOmFlc2NiYzp2MTpvbmU6AAAAAAAAAA\
        AAAAAAAAAAAIxBHSuZ5p/nG4WfAlx7U0oA7Sc7x41ZQHBJ9k4eL548x9XTUylyShWFy6nQc8cMqmx/vhSUhOzpvPUn\
        1JqG+sC9eCf0iaIwwxuZFyfioz8J5rZYiJVXW2OxouNkHjCf8A==";
    let keys = format!(
        "resources: [providers: [aescbc: {{keys: [{{name: one, secret: {}5=}}]}}]]",
        "a".repeat(42)
    );
    let commands = [put, "del /registry/shop.test/jars/shop/jam", "put other 1", "compact 5"];
    for count in [1, 2, 4] {
        let mut user = User::after(&commands[..count]);
        user.show(Tab::Objects);
        user.press("jars");
        user.sees("jars · /registry");
        user.load_keys(&keys);
        user.sees("Jar · /registry");
        user.send(r#"{"Browse":{"kind":"jars"}}"#, "");
        user.sees("Jar · /registry");
    }
}

#[test]
fn history_does_not_date_a_deletion_with_the_creation_time() {
    let put = |more: &str| {
        let managed = r#""managedFields":[{"manager":"creator","time":"2026-01-01T00:00:00Z"}]"#;
        format!(
            r#"put /registry/pods/shop/web '{{"apiVersion":"v1","kind":"Pod","metadata":{{"name":"web","namespace":"shop",{managed}{more}}}}}'"#
        )
    };
    let mut user = User::after(&[&put(""), &put(r#","deletionTimestamp":"2026-02-02T00:00:00Z""#)]);
    user.search("pod");
    user.sees("Revision 4 deletionTimestamp added Revision 3 creator 2026-01-01 00:00:00 Created");
}
