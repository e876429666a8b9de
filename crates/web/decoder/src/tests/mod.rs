//! Tests the decoder's tabs by pressing their buttons. Files from a real API server are reference data.

mod recovery;

use files::DataFile;

use super::detail::delete_command;
use super::lines::align;
use super::session::Session;
use web_protocol::SLOT;
use web_protocol::decoder::{Overview, Reply, SCROLL, Tab};
use web_protocol::element::{ACTION, Element};

fn reference_files(name: &str) -> Option<Vec<DataFile>> {
    let path = reference::data("reports3")?.join(name);
    let path = if path.exists() { path } else { reference::data("reports4")?.join(name) };
    Some(archive::read(name, &std::fs::read(path).unwrap()).unwrap())
}

fn words(element: &Element) -> String {
    let inner: Vec<String> = element.children.iter().map(words).collect();
    let all = if element.text.contains(SLOT) {
        element.text.replace(SLOT, &inner.join(" "))
    } else {
        format!("{} {}", element.text, inner.join(" "))
    };
    all.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn all(element: &Element) -> Vec<&Element> {
    [element].into_iter().chain(element.children.iter().flat_map(all)).collect()
}

/// A session with the screen that the page would show.
struct User {
    session: Session,
    overview: Overview,
    tab: Tab,
    screen: Element,
}

impl User {
    fn open(name: &str) -> Option<User> {
        Some(User::of(name, reference_files(name)?))
    }

    fn of(name: &str, files: Vec<DataFile>) -> User {
        let (session, reply) = Session::open(name, files, &|_| {});
        let Reply::Overview(overview) = reply else { panic!("{reply:?}") };
        let screen = overview.body.clone();
        User { session: session.unwrap(), overview: *overview, tab: Tab::Overview, screen }
    }

    fn send(&mut self, action: &str, value: &str) -> Reply {
        let reply = self.session.act(self.tab, action, value).unwrap();
        if let Reply::Screen(_, screen) = &reply {
            self.screen = (**screen).clone();
        } else if reply == Reply::ShowObjects {
            self.show(Tab::Objects);
        }
        reply
    }

    fn show(&mut self, tab: Tab) {
        self.tab = tab;
        self.send("", "");
    }

    /// Presses the first button whose text starts with a label.
    fn press(&mut self, label: &str) -> Reply {
        let is_it = |it: &&Element| it.tag == "button" && words(it).starts_with(label);
        let button = all(&self.screen).into_iter().find(is_it);
        let button = button.unwrap_or_else(|| panic!("no button {label}: {}", words(&self.screen)));
        let action = button.attribute(ACTION).unwrap().english().to_owned();
        self.send(&action, "")
    }

    fn search(&mut self, text: &str) {
        self.show(Tab::Objects);
        self.send("\"Search\"", text);
    }

    fn compare(&mut self, name: &str) {
        self.session.compare(name, Ok(reference_files(name).unwrap()), &|_| {});
        self.show(Tab::Compare);
    }

    fn texts(&self, class: &str) -> Vec<String> {
        let has_class = |it: &&Element| {
            it.attribute("class").is_some_and(|all| all.split(' ').any(|one| one == class))
        };
        all(&self.screen).into_iter().filter(has_class).map(words).collect()
    }

    #[track_caller]
    fn sees(&self, text: &str) {
        assert!(words(&self.screen).contains(text), "{text} is not in: {}", words(&self.screen));
    }

    /// Whether any part of the last screen has the value of the Secret `admin-login`, as text or in base64.
    fn has_secret(&self) -> bool {
        let sent = format!("{:?}", self.screen);
        sent.contains("made-up-admin") || sent.contains("bWFkZS11cC1hZG1p")
    }
}

#[reference::test]
fn the_overview_names_the_kind_that_fills_the_file_and_links_to_its_list() {
    let Some(mut user) = User::open("reports-fill-the-database.db.gz") else { return };
    user.sees("of all object data, mostly in team-b");
    user.press("ScanReport in team-b 150 objects");
    user.sees("150 live");
    let window = |user: &User| {
        let list = all(&user.screen).into_iter().find(|it| it.rows.is_some()).unwrap();
        (list.rows.unwrap().first, list.children.len(), words(list.children.last().unwrap()))
    };
    assert_eq!((window(&user).0, window(&user).1), (0, 60));
    user.send(SCROLL, "4000000000 70");
    assert_eq!((window(&user).0, window(&user).1), (80, 70), "the window ends with the list");
    assert!(window(&user).2.ends_with("ScanReport"), "{:?}", window(&user));
}

#[reference::test]
fn a_pod_that_cannot_be_decoded_is_named_and_the_other_pods_are_shown() {
    let Some(mut user) = User::open("pod-that-cannot-be-decoded.db.gz") else { return };
    assert_eq!((user.overview.errors, &*user.overview.problem), (1, "one Pod cannot be decoded"));
    assert_eq!(
        user.press("Export without it"),
        Reply::ExportWithout("/registry/pods/shop/web-1".into())
    );
    user.press("Show the Pod");
    user.sees("field metadata.namespace has wire type 0, expected 2");
    let Reply::Copy { text, .. } = user.press("Copy the delete command") else { panic!("no copy") };
    assert_eq!(text, "etcdctl del /registry/pods/shop/web-1");
    let Reply::Download { bytes, .. } = user.press("Download bytes") else { panic!("no bytes") };
    assert!(bytes.starts_with(b"k8s\0"));
    user.press("web-2");
    user.sees("name: web-2");
}

#[reference::test]
fn a_secret_leaves_the_worker_only_while_it_is_revealed() {
    let Some(mut user) = User::open("secrets-under-two-keys.db.gz") else { return };
    user.sees("1 of 4 Secrets is in clear text");
    user.press("blog/admin-login");
    user.sees("word: ••••");
    for label in ["Copy for kubectl apply", "Download bytes"] {
        assert!(matches!(user.press(label), Reply::Screen(..)), "{label}");
    }
    let leave: [&dyn Fn(&mut User); 4] = [
        &|user| _ = user.press("Hide"),
        &|user| _ = user.press("admin-login"),
        &|user| _ = user.press("Revision"),
        &|user| user.show(Tab::Objects),
    ];
    for leave in leave {
        assert!(!user.has_secret());
        user.press("Reveal");
        user.sees("word: made-up-admin-login");
        leave(&mut user);
    }
    assert!(!user.has_secret());
    user.press("All");
    user.search("secret mail");
    user.sees("Encrypted with aescbc, key1.");
}

#[reference::test]
fn a_deleted_object_that_only_the_log_has_is_copied_for_apply() {
    let Some(mut user) = User::open("deleted-object-only-in-the-log.tar.gz") else { return };
    user.search("price-list");
    user.sees("0 live, 1 deleted");
    user.sees("Deleted at revision 459. You are viewing revision 431.");
    user.sees("Only the WAL has this version, in entry 445.");
    let Reply::Copy { text, .. } = user.press("Copy for kubectl") else { panic!("no copy") };
    assert!(text.contains("second-price-0.55") && !text.contains("uid"), "{text}");
}

#[reference::test]
fn the_history_says_who_changed_which_line() {
    let Some(mut user) = User::open("tuesday.db.gz") else { return };
    user.search("deployment shop/web");
    user.sees("Revision 429 kubectl-scale 2026-12-26 02:46:29 replicas: 3 → 5");
    assert_eq!(user.texts("edited"), ["replicas: 5 was 3"]);
    user.press("Revision 201");
    user.sees("replicas: 3 revisionHistoryLimit");
    user.search("no such object");
    user.sees("No objects match.");
}

#[reference::test]
fn two_backups_are_compared_in_the_order_of_their_revisions() {
    let Some(mut user) = User::open("tuesday.db.gz") else { return };
    user.compare("monday.db.gz");
    user.sees("Since monday.db.gz, 5 objects were removed and 4 changed.");
    user.sees("Created and deleted in between: shop/price-list blog/comments");
    user.press("~ shop/web");
    assert_eq!(user.texts("minus"), ["generation: 1", "resourceVersion: \"201\"", "replicas: 3"]);
    assert_eq!(user.texts("plus"), ["generation: 2", "resourceVersion: \"429\"", "replicas: 5"]);
    let Reply::Copy { text, .. } = user.press("Copy “before”") else { panic!("no copy") };
    assert!(text.contains("replicas: 3"), "{text}");
    user.press("↔");
    user.sees("Since tuesday.db.gz, 5 objects were added and 4 changed.");
    user.compare("tuesday.db.gz");
    user.sees("No object has changed");
}

#[reference::test]
fn two_revisions_of_one_file_are_compared() {
    let Some(mut user) = User::open("tuesday.db.gz") else { return };
    user.show(Tab::Compare);
    user.press("Compare two revisions");
    user.send(r#"{"Revision":0}"#, "428");
    user.send(r#"{"Revision":1}"#, "429");
    user.sees("From revision 428 to revision 429, 1 object changed.");
    assert_eq!(user.texts("plus"), ["generation: 2", "resourceVersion: \"429\"", "replicas: 5"]);
    for (typed, error) in
        [("9999", "tuesday.db.gz has no revision 9999."), ("-1", "Invalid revision -1")]
    {
        user.send(r#"{"Revision":1}"#, typed);
        user.sees(error);
        assert_eq!(user.texts("plus"), [""; 0]);
    }
    user.compare("monday.db.gz");
    user.send("\"InValue\"", r#"{"File":[0,"Open"]}"#);
    user.sees("No object has changed since revision");
}

#[reference::test]
fn a_second_file_that_is_not_a_snapshot_is_reported() {
    let Some(mut user) = User::open("monday.db.gz") else { return };
    user.session.compare("notes.txt", Ok(vec![DataFile::new("notes.txt", "hello", 5)]), &|_| {});
    user.show(Tab::Compare);
    assert!(user.texts("fatal")[0].starts_with("notes.txt: "), "{:?}", user.texts("fatal"));
    user.sees("Choose a second file");
}

#[test]
fn a_changed_value_of_a_masked_secret_is_marked_without_its_text() {
    let secret = |word: &str| {
        let json =
            format!(r#"{{"apiVersion":"v1","kind":"Secret","data":{{"a":"YQ==","b":"{word}"}}}}"#);
        kubernetes::decode::decode(json.as_bytes()).unwrap()
    };
    let (old, new) = (secret("b2xk"), secret("bmV3"));
    let before = super::lines::Document::new(&old, None, false);
    let after = super::lines::Document::new(&new, Some(&old), false);
    let pairs = align(&before.lines, &after.lines).into_iter().filter(|pair| !pair.is_same);
    let changed: Vec<String> = pairs.map(|pair| words(&after.line(pair.after, ""))).collect();
    assert_eq!(changed, ["b: ••••••••••••"]);
}

#[test]
fn an_inserted_line_does_not_shift_the_lines_after_it() {
    let lines = |text: &str| text.split(' ').map(String::from).collect::<Vec<_>>();
    let pairs = align(&lines("a b c"), &lines("a x b d"));
    let found: Vec<_> = pairs.iter().map(|it| (it.before, it.after, it.is_same)).collect();
    let same = |before, after| (Some(before), Some(after), true);
    assert_eq!(found, [same(0, 0), (None, Some(1), false), same(1, 2), (Some(2), Some(3), false)]);
}

#[test]
fn the_delete_command_quotes_its_key() {
    assert_eq!(delete_command("/r/a'; $(b)").unwrap(), r"etcdctl del '/r/a'\''; $(b)'");
    assert_eq!([delete_command("/r/a\nb"), delete_command("--prefix")], [None, None]);
}
