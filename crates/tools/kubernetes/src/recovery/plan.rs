//! Chooses the objects of a list that a recovery needs, and puts them in order.
//!
//! Each value is read once to choose, and again for its manifest, so only one object is in memory at a time.

use std::collections::BTreeSet;

use etcd_datadir::{History, Origin, StateError, Version};
use phrase::{Phrase, Say, say};
use serde_json::Value;

use super::creator::{self, Creator, Subject};
use super::custom;
use super::manifest::{Manifest, UnknownKind};
use super::notes::{Notes, Topic};
use super::rules::Rule;
use crate::decode::DecodeError;
use crate::object::group_and_version;
use crate::store::{Catalog, Definitions, Deleted, Id, Listed, Source};
use crate::{Keyring, Object};

/// The recovery of some objects from one file.
pub struct Recovery<'a> {
    history: &'a History,
    keyring: &'a Keyring,
    /// `None` if the objects are taken as the file has them.
    deleted: Option<&'a Deleted>,
    definitions: Definitions,
    /// In the order in which they must be applied, which starts with the CRDs.
    chosen: Vec<Listed>,
}

/// Why an object has no manifest.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum Unrecoverable {
    /// The files show only the deletion.
    #[say(
        "the last value was compacted, and neither the WAL nor a free page has it; use an older backup"
    )]
    NoValue,
    /// The value is encrypted or damaged.
    #[say("{0}")]
    Decode(#[from] DecodeError),
    /// The value has no schema.
    #[say("{0}")]
    Kind(#[from] UnknownKind),
}

/// An object as an owner reference names it: cluster, namespace, kind and name.
type Name = [String; 4];

/// What one object says about itself.
struct Judged {
    listed: Listed,
    position: usize,
    creator: Creator,
    /// Why it must not run again.
    ended: Option<Phrase>,
    /// A sign of finished work that only a version after the recovered version has.
    later_doubt: Option<Phrase>,
}

impl<'a> Recovery<'a> {
    /// Chooses among objects, and adds a note for each that it leaves out.
    ///
    /// `is_demanded` marks the objects that the user selected by type or name. They are left out only if they exist again.
    pub fn plan(
        (catalog, history, keyring): (&Catalog, &'a History, &'a Keyring),
        deleted: Option<&'a Deleted>,
        mut objects: Vec<Listed>,
        is_demanded: &dyn Fn(&Id) -> bool,
        notes: &mut Notes,
    ) -> Result<Recovery<'a>, StateError> {
        let types = objects.iter().map(|it| (it.cluster.as_str(), &*it.id.resource));
        let definitions = Definitions::read((catalog, history, keyring), types)?;
        let mut recovery = Recovery { history, keyring, deleted, definitions, chosen: Vec::new() };
        let (mut judged, mut controllers) = (Vec::new(), BTreeSet::new());
        ordered::sort_by_key(&mut objects, Listed::file_order);
        for listed in objects {
            judged.push(recovery.judge(listed, &mut controllers)?);
        }
        if deleted.is_some() {
            recovery.add_existing(catalog, &judged, &mut controllers)?;
        }
        ordered::sort_by(&mut judged, |a, b| {
            (a.position, &a.listed.id).cmp(&(b.position, &b.listed.id))
        });
        for one in judged {
            let unneeded = one.why_not(&controllers).filter(|_| !is_demanded(&one.listed.id));
            if let Some(why) = unneeded.or_else(|| recovery.exists_again(&one.listed)) {
                notes.add(Topic::LeftOut, &one.listed.id, why);
            } else {
                one.add_doubts(notes);
                recovery.chosen.push(one.listed);
            }
        }
        Ok(recovery)
    }

    /// Adds the owners that still exist, and that would create their objects again.
    fn add_existing(
        &self,
        catalog: &Catalog,
        judged: &[Judged],
        controllers: &mut BTreeSet<Name>,
    ) -> Result<(), StateError> {
        let owners: BTreeSet<Name> = judged.iter().filter_map(Judged::controller).collect();
        for listed in catalog.live(0).filter(|it| owners.contains(&name_of(it))) {
            let object = self.object(listed.source.as_ref())?;
            if object
                .is_some_and(|it| creator::controls(&Subject { id: &listed.id, json: it.json() }))
            {
                controllers.insert(name_of(&listed));
            }
        }
        Ok(())
    }

    /// Returns the chosen objects, in the order in which they must be applied.
    pub fn objects(&self) -> &[Listed] {
        &self.chosen
    }

    /// Returns the value to recover.
    fn source<'b>(&'b self, listed: &'b Listed) -> Option<&'b Source> {
        self.deleted.and_then(|deleted| deleted.undisturbed(listed)).or(listed.source.as_ref())
    }

    fn object(&self, source: Option<&Source>) -> Result<Option<Object>, StateError> {
        let version = source.map(|source| source.read(self.history)).transpose()?;
        Ok(version.and_then(|it| Object::of_version(&it, self.keyring).ok()))
    }

    fn exists_again(&self, listed: &Listed) -> Option<Phrase> {
        (listed.deletion.is_none() && !self.deleted?.is_doomed(listed)).then(|| {
            say!("created again, perhaps with other contents; the history has the earlier versions")
        })
    }

    fn lifecycle_advice(&self, listed: &Listed, stored: &Object) -> Option<Phrase> {
        let is_terminating =
            listed.deletion.is_none() && !stored.metadata("deletionTimestamp").is_empty();
        match (listed.id.is_namespace(), self.deleted) {
            (true, Some(_)) => is_terminating.then(|| {
                say!("still terminating; wait until it is gone before you apply the file")
            }),
            (true, None) => is_terminating.then(|| {
                say!("was already terminating; recover its deleted objects to get all of them")
            }),
            (false, deleted) => deleted?.replaced_at(listed).map(|_| {
                say!("an earlier object of this name was deleted too; its history has that version")
            }),
        }
    }

    fn judge(
        &self,
        listed: Listed,
        controllers: &mut BTreeSet<Name>,
    ) -> Result<Judged, StateError> {
        let object = self.object(self.source(&listed))?;
        let subject =
            Subject { id: &listed.id, json: object.as_ref().map_or(&Value::Null, Object::json) };
        if creator::controls(&subject) {
            controllers.insert(name_of(&listed));
        }
        let (position, rule) = Rule::placed(&listed.id.resource);
        let is_finished = rule.is_finished.unwrap_or(custom::has_ended);
        // The deletion of a namespace makes running work fail. Work that succeeded meanwhile is still finished.
        let last = self.object(
            listed.source.as_ref().filter(|_| self.source(&listed) != listed.source.as_ref()),
        )?;
        let has_succeeded = last
            .as_ref()
            .is_some_and(|it| is_finished(it.json()) && !creator::has_failed(it.json()));
        let ended = if is_finished(subject.json) || has_succeeded {
            Some(match rule.is_finished {
                Some(_) => say!("finished, and would run again"),
                None => say!("the status shows finished work, which may run again"),
            })
        } else if rule.is_finished.is_some() && matches!(listed.source, Some(Source::Free(_))) {
            Some(say!("only a free page has a value, so the work may have finished since"))
        } else {
            custom::new_snapshot(subject.json)
        };
        let later_doubt = last.and_then(|last| custom::doubt(last.json()));
        let later_doubt = later_doubt
            .filter(|_| custom::doubt(subject.json).is_none() && !listed.id.resource.is_built_in());
        Ok(Judged { creator: (rule.creator)(&subject), listed, position, ended, later_doubt })
    }

    /// Returns the manifest of an object, and adds its notes.
    pub fn manifest(
        &self,
        listed: &Listed,
        notes: &mut Notes,
    ) -> Result<Result<Object, Unrecoverable>, StateError> {
        let version = self.source(listed).map(|source| source.read(self.history)).transpose()?;
        Ok(version.ok_or(Unrecoverable::NoValue).and_then(|version| {
            let stored = Object::of_version(&version, self.keyring)?;
            let manifest = Manifest::of(&stored)?;
            let advice = [
                doubt(&version),
                self.lifecycle_advice(listed, &stored),
                self.definition_advice(listed, &manifest.object),
            ];
            let advice = advice.into_iter().flatten().map(|message| (Topic::ToDo, message));
            for (topic, message) in manifest.notes.into_iter().chain(advice) {
                notes.add(topic, &listed.id, message);
            }
            Ok(manifest.object)
        }))
    }

    fn definition_advice(&self, listed: &Listed, object: &Object) -> Option<Phrase> {
        let resource = &listed.id.resource;
        let name = format!("{}.{}", resource.plural, resource.group);
        let definition = self.definitions.get(&listed.cluster, resource);
        let version = group_and_version(object.api_version()).1.to_owned();
        let mut crds =
            self.chosen.iter().take_while(|it| it.id.resource.kind == "CustomResourceDefinition");
        if let Some(known) = definition.filter(|known| !known.served.contains(&version)) {
            let served = known.served.join(", ");
            Some(say!(
                "stored as {version}, but the CRD serves only {served}; convert the manifest by hand"
            ))
        } else if crds.any(|crd| crd.id.name == name) {
            Some(say!(
                "the CRD is created too; if kubectl does not find the kind, apply the file again"
            ))
        } else if definition.is_some_and(|known| !known.exists) {
            Some(say!("the CRD {name} was deleted too; recover it first"))
        } else {
            None
        }
    }
}

impl Judged {
    /// Every known controller is in the namespace of its objects.
    fn controller(&self) -> Option<Name> {
        let Creator::Controller { kind, name } = &self.creator else { return None };
        Some([&self.listed.cluster, &self.listed.id.namespace, kind, name].map(String::clone))
    }

    fn add_doubts(&self, notes: &mut Notes) {
        if let Creator::Unknown { kind } = &self.creator {
            let advice = say!(
                "was controlled by its {kind}; remove the manifest if that controller creates the object itself"
            );
            notes.add(Topic::ToDo, &self.listed.id, advice);
        }
        if let Some(doubt) = self.later_doubt.clone() {
            notes.add(Topic::ToDo, &self.listed.id, doubt);
        }
    }

    fn why_not(&self, controllers: &BTreeSet<Name>) -> Option<Phrase> {
        let by_creator = match &self.creator {
            Creator::User | Creator::Unknown { .. } => None,
            Creator::Cluster => Some(say!("created by the cluster itself")),
            Creator::UsuallyCluster => {
                Some(say!("no value is readable, and the cluster usually creates such an object"))
            }
            Creator::Controller { kind, .. } => {
                let is_there = self.controller().is_some_and(|it| controllers.contains(&it));
                is_there.then(|| say!("created by its {kind}"))
            }
        };
        self.ended.clone().or(by_creator)
    }
}

fn name_of(Listed { cluster, id, .. }: &Listed) -> Name {
    [cluster, &id.namespace, &id.resource.kind, &id.name].map(String::clone)
}

fn doubt(version: &Version) -> Option<Phrase> {
    match (version.origin, version.revision) {
        (Origin::FreePage(_), _) => Some(say!(
            "taken from a free page; check the contents, which may not be the last version"
        )),
        (_, None) => Some(say!(
            "taken from a request in the WAL that may not have taken effect; check the contents"
        )),
        (Origin::Database | Origin::Log(_), Some(_)) => None,
    }
}
