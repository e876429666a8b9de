//! Files that a real API server wrote. The expected values are in the index of the reference data.

use etcd_datadir::{DataDir, History, Origin};
use kubernetes::Keyring;
use kubernetes::decode::decode;
use kubernetes::store::{Catalog, Checks, Listed, Steps};

fn open(name: &str) -> Option<(History, Catalog)> {
    let path = reference::data(&format!("reports3/{name}"))?;
    let files = archive::read(name, &std::fs::read(path).unwrap()).unwrap();
    let history = DataDir::from_files(files).unwrap().history().unwrap();
    let catalog = Catalog::read(&history, Checks::Structure).unwrap();
    Some((history, catalog))
}

#[reference::test]
fn a_deployment_equals_the_answer_of_the_api_server() {
    let Some((history, catalog)) = open("monday.db.gz") else { return };
    let answer =
        std::fs::read(reference::data("reports3/monday.deployment.json").unwrap()).unwrap();
    let version =
        history.of_key(b"/registry/deployments/shop/web").unwrap().last().unwrap().unwrap();
    let object = decode(&version.value.unwrap()).unwrap().at_revision(version.revision);
    assert_eq!(*object.json(), serde_json::from_slice::<serde_json::Value>(&answer).unwrap());
    for listed in catalog.live(0) {
        let object =
            decode(&listed.source.unwrap().read(&history).unwrap().value.unwrap()).unwrap();
        assert!(!object.has_unknown_fields(), "{}", listed.key);
        let found = (object.kind(), object.metadata("namespace"), object.metadata("name"));
        assert_eq!(found, (&*listed.id.resource.kind, &*listed.id.namespace, &*listed.id.name));
    }
    assert_eq!(catalog.undecodable(&history).count(), 0);
}

#[reference::test]
fn the_summary_shows_which_kind_and_namespace_fill_the_database() {
    let Some((_, catalog)) = open("reports-fill-the-database.db.gz") else { return };
    let summary = catalog.summary().unwrap();
    assert_eq!(summary.prefixes, ["/registry/"]);
    assert_eq!(
        (summary.kinds[0].kind.as_deref(), summary.kinds[0].objects),
        (Some("ScanReport"), 210)
    );
    let largest = &summary.kinds_in_namespaces[0];
    assert_eq!((largest.namespace.as_deref(), largest.objects), (Some("team-b"), 150));
}

#[reference::test]
fn secrets_are_counted_by_key_and_old_clear_text_is_found() {
    let Some((_, catalog)) = open("secrets-under-two-keys.db.gz") else { return };
    let summary = catalog.summary().unwrap();
    let groups = summary.secrets.iter().map(|group| {
        format!(
            "{}: {}",
            group.encryption.as_ref().map_or("clear".into(), ToString::to_string),
            group.names.join(" ")
        )
    });
    let expected = [
        "clear: blog/admin-login",
        "aescbc, key1: shop/mail-login",
        "secretbox, key2: shop/api-login shop/db-login",
    ];
    assert_eq!(groups.collect::<Vec<_>>(), expected);
    assert_eq!(summary.exposed_secret_names, ["shop/db-login", "shop/mail-login"]);
}

#[reference::test]
fn the_pod_that_stops_the_api_server_is_named() {
    let Some((history, catalog)) = open("pod-that-cannot-be-decoded.db.gz") else { return };
    let found = catalog
        .undecodable(&history)
        .map(Result::unwrap)
        .map(|one| format!("{}: {}", one.id, one.error));
    assert_eq!(
        found.collect::<Vec<_>>(),
        ["Pod shop/web-1: field metadata.namespace has wire type 0, expected 2"]
    );
}

#[reference::test]
fn managers_that_write_in_turn_are_told_apart_within_one_second() {
    let Some((history, catalog)) = open("tuesday.db.gz") else { return };
    let mut steps = Steps::default();
    let versions = history.of_key(b"/registry/configmaps/blog/press-settings").unwrap();
    let managers: Vec<String> =
        versions.map(|one| steps.describe(&one.unwrap()).writer.unwrap().manager).collect();
    assert_eq!(managers[1..], ["sync-operator", "rollout-bot"].repeat(12));
    let contested = catalog.contested(&history).unwrap();
    assert_eq!(
        contested.iter().map(|one| one.id.to_string()).collect::<Vec<_>>(),
        ["ConfigMap blog/press-settings"]
    );
}

/// `tuesday.db` was saved before the compaction, so its database has what the directory has only in a purged log.
#[reference::test]
fn objects_that_only_a_purged_log_has_equal_those_of_an_earlier_snapshot() {
    let Some((earlier, earlier_catalog)) = open("tuesday.db.gz") else { return };
    let Some((history, catalog)) = open("deleted-object-only-in-the-log.tar.gz") else { return };
    let last_value = |listed: &Listed, history: &History| {
        let version = listed.source.as_ref()?.read(history).unwrap();
        Some((
            listed.id.to_string(),
            version.revision,
            version.value,
            listed.deletion.as_ref()?.revision(),
        ))
    };
    let expected = earlier_catalog.deleted(&earlier, &Keyring::default()).unwrap().objects;
    let found = catalog.deleted(&history, &Keyring::default()).unwrap().objects;
    let found: Vec<_> = found.iter().filter_map(|listed| last_value(listed, &history)).collect();
    let names: Vec<&str> = found.iter().map(|(name, ..)| name.as_str()).collect();
    let crd = "CustomResourceDefinition databases.db.example.test";
    assert_eq!(
        names,
        [crd, "ConfigMap shop/price-list", "Database blog/comments", "Database shop/orders"]
    );
    for one in &found {
        assert!(
            expected.iter().any(|listed| last_value(listed, &earlier).as_ref() == Some(one)),
            "{}",
            one.0
        );
    }
    let version = history.in_log_at(b"/registry/configmaps/shop/price-list", 458).unwrap().unwrap();
    assert_eq!((version.revision, version.origin), (Some(431), Origin::Log(445)));
}
