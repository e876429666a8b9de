//! *Recover this namespace*: the manifests of one namespace as one download, with the notes on them.
//!
//! The download includes Secrets. The pane says so, and has none of their values.

use etcd_datadir::StateError;
use kubernetes::decode::DecodeError;
use kubernetes::recovery::{Note, Notes, Recovery, Since, Topic, Unrecoverable, keep_accident};
use kubernetes::store::{Id, Listed};
use kubernetes::to_yaml;
use phrase::{Phrase, Say as _, say};

use super::detail::{comment, keys_button};
use super::markup::{back, button, count, element, group, note, select, shortened, text};
use super::session::Action;
use super::snapshot::Snapshot;
use web_protocol::decoder::Reply;
use web_protocol::element::Element;

/// The worker and the page each hold the download in memory.
const DOWNLOAD_BYTES_MAX: usize = 200 << 20;
/// The most objects that the pane names.
const LISTED_MAX: usize = 200;

/// The state of the pane.
pub(super) struct NamespaceRecovery {
    cluster: String,
    namespace: String,
    /// Whether it recovers what was deleted. Otherwise the file is a backup, and it recovers what exists there.
    takes_deleted: bool,
    /// What the input for the revision contains.
    since: String,
    manifests: Result<Manifests, Phrase>,
}

#[derive(Default)]
struct Manifests {
    /// One document for each of `objects`.
    yaml: String,
    objects: Vec<Id>,
    secrets: usize,
    /// Whether keys could decrypt a missing object.
    needs_keys: bool,
    notes: Notes,
}

impl NamespaceRecovery {
    pub(super) fn new(snapshot: &Snapshot, cluster: &str, namespace: &str) -> NamespaceRecovery {
        let deletion = snapshot.deleted.of_namespace(cluster, namespace);
        let mut recovery = NamespaceRecovery {
            cluster: cluster.into(),
            namespace: namespace.into(),
            takes_deleted: false,
            since: deletion.and_then(|it| it.start).map_or_default(|start| (start - 1).to_string()),
            manifests: Ok(Manifests::default()),
        };
        recovery.takes_deleted = deletion.is_some() || recovery.candidates(snapshot).is_empty();
        recovery.manifests = recovery.read(snapshot);
        recovery
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the other actions concern the list")]
    pub(super) fn change(&mut self, snapshot: &Snapshot, action: &Action, value: &str) {
        match *action {
            Action::TakeDeleted(takes_deleted) => self.takes_deleted = takes_deleted,
            Action::Since => value.trim().clone_into(&mut self.since),
            Action::LoadKeys => {}
            _ => return,
        }
        self.manifests = self.read(snapshot);
    }

    fn candidates(&self, snapshot: &Snapshot) -> Vec<Listed> {
        let is_taken = |listed: &&Listed| match listed.deletion {
            Some(_) => self.takes_deleted,
            None => !self.takes_deleted || snapshot.deleted.affects(listed),
        };
        let all = snapshot.rows.iter().map(|row| &row.listed);
        let own = all.filter(|it| it.cluster == self.cluster && it.id.home() == self.namespace);
        own.filter(is_taken).cloned().collect()
    }

    fn read(&self, snapshot: &Snapshot) -> Result<Manifests, Phrase> {
        let (mut objects, mut manifests) = (self.candidates(snapshot), Manifests::default());
        if self.takes_deleted {
            keep_accident(
                &mut objects,
                &snapshot.deleted,
                self.parsed_since()?,
                &mut manifests.notes,
            );
        }
        let file = (&snapshot.catalog, &snapshot.history, &snapshot.keyring);
        let unreadable = |error: StateError| error.say();
        let deleted = self.takes_deleted.then_some(&snapshot.deleted);
        let recovery = Recovery::plan(file, deleted, objects, &|_| false, &mut manifests.notes)
            .map_err(unreadable)?;
        for listed in recovery.objects() {
            manifests.add(&recovery, listed).map_err(unreadable)?;
            if manifests.yaml.len() > DOWNLOAD_BYTES_MAX {
                return Err(say!(
                    "The manifests are larger than 200 MiB. Use the command line: quorarium objects --for-apply"
                ));
            }
        }
        Ok(manifests)
    }

    fn parsed_since(&self) -> Result<Since, Phrase> {
        match self.since.parse() {
            Ok(revision @ 0..) => Ok(Since::Revision(revision)),
            _ if self.since.is_empty() => Ok(Since::NamespaceDeletion),
            _ => Err(say!(
                "Invalid revision {}: expected a whole number.",
                shortened(&self.since, 24)
            )),
        }
    }

    /// The user pastes this name into a shell.
    fn file_name(&self) -> String {
        let plain = self.namespace.chars().filter(|one| one.is_ascii_alphanumeric() || *one == '-');
        format!("recover-{}.yaml", plain.take(63).collect::<String>())
    }

    fn available(&self) -> Option<&Manifests> {
        self.manifests.as_ref().ok().filter(|manifests| !manifests.objects.is_empty())
    }

    /// Returns the file if an action asks for it. It starts with the notes as comments.
    pub(super) fn export(&self, action: &Action) -> Option<Reply> {
        let manifests = self.available().filter(|_| *action == Action::Download)?;
        let mut text: String = manifests.notes.iter().map(|note| comment(&note.line())).collect();
        text.push_str(&manifests.yaml);
        Some(Reply::Download { name: self.file_name(), bytes: text.into_bytes() })
    }

    pub(super) fn draw(&self) -> Element {
        let title = text("h2", "", say!("Recover {}", self.namespace));
        let download = match self.available() {
            Some(_) => button("strong", say!("Download manifests"), &Action::Download),
            None => button("", say!("Download manifests"), &Action::Download).set("disabled", ""),
        };
        let head = group("div", "object-head", [back(), group("div", "", [title]), download]);
        let body = match &self.manifests {
            Ok(manifests) => manifests.draw(&self.file_name()),
            Err(why) => vec![note("alarming", Phrase::new(), why.clone()).set("role", "alert")],
        };
        let body = group("div", "recovery", [self.choices()]).with(body);
        group("div", "object", [head, body.scrolling(say!("Recover {}", self.namespace))])
    }

    fn choices(&self) -> Element {
        let option =
            |label, takes| (label, Action::TakeDeleted(takes), takes == self.takes_deleted);
        let options =
            [option(say!("Deleted objects"), true), option(say!("Objects that exist"), false)];
        let since = element("input", "").set("type", "text").set("value", &self.since);
        let since = text("label", "", say!("Deleted after revision"))
            .with([since.acting(Action::Since.encoded())]);
        let which = text("label", "", say!("What to recover")).with([select(options)]);
        group("div", "pickers", [which]).with(self.takes_deleted.then_some(since))
    }
}

impl Manifests {
    fn add(&mut self, recovery: &Recovery<'_>, listed: &Listed) -> Result<(), StateError> {
        match recovery.manifest(listed, &mut self.notes)? {
            Ok(object) => {
                self.yaml.extend(["---\n", &to_yaml(&object)]);
                self.objects.push(listed.id.clone());
                self.secrets += usize::from(object.is_secret());
            }
            Err(why) => {
                let is_local =
                    |error: &DecodeError| error.encryption().is_some_and(|key| !key.is_kms());
                self.needs_keys |= matches!(&why, Unrecoverable::Decode(error) if is_local(error));
                self.notes.add(Topic::Failed, &listed.id, why.say());
            }
        }
        Ok(())
    }

    fn draw(&self, file_name: &str) -> Vec<Element> {
        let mut parts = self.summary(file_name);
        let advice = say!(
            "To decrypt them, load the API server's EncryptionConfiguration. The keys are not saved."
        );
        parts.extend(
            self.needs_keys.then(|| {
                note("", say!("Some objects are encrypted."), advice).with([keys_button()])
            }),
        );
        let topics = [
            (Topic::Failed, "broken", say!("notes" => "Missing")),
            (Topic::ToDo, "undecided", say!("notes" => "To do")),
            (Topic::Changed, "", say!("notes" => "Changed")),
            (Topic::LeftOut, "", say!("notes" => "Left out")),
        ];
        for (topic, color, title) in topics {
            let notes = self.notes.iter().filter(|note| note.topic == topic);
            let item = |note: &Note| {
                let message = Element { has_code: true, ..text("p", "", &note.message) };
                group("li", "", [message, text("small", "", note.objects())])
            };
            let items: Vec<Element> = notes.take(LISTED_MAX).map(item).collect();
            if !items.is_empty() {
                parts.extend([text("h3", color, title), group("ul", "", items)]);
            }
        }
        parts.extend(self.contents());
        parts
    }

    fn summary(&self, file_name: &str) -> Vec<Element> {
        let total = match self.objects.len() {
            0 => {
                return vec![
                    text("p", "", say!("There is nothing to recover.")).set("role", "status"),
                ];
            }
            1 => say!("The download has 1 object. Review it, then run:"),
            total => say!("The download has {} objects. Review it, then run:", count(total)),
        };
        let command = text("pre", "remark", format!("kubectl apply --server-side -f {file_name}"));
        let secrets = (self.secrets > 0).then(|| {
            note(
                "cautious",
                say!("It contains Secrets in clear text."),
                say!("Delete the file after you apply it."),
            )
        });
        [text("p", "", total).set("role", "status"), command].into_iter().chain(secrets).collect()
    }

    fn contents(&self) -> Vec<Element> {
        let item = |id: &Id| text("li", "", format!("{} {}", id.resource.kind, id.name));
        let more = self.objects.len().checked_sub(LISTED_MAX).filter(|more| *more > 0);
        let more = more.map(|more| text("li", "", say!("{} more", count(more))));
        let list =
            group("ol", "commas", self.objects.iter().take(LISTED_MAX).map(item).chain(more));
        let parts = [text("h3", "", say!("In the download, in this order")), list];
        if self.objects.is_empty() { Vec::new() } else { parts.into() }
    }
}
