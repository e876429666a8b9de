//! Chooses the objects of a list that a recovery needs, and puts them in order.
//!
//! Each value is read once to choose, and again for its manifest, so only one object is in memory at a time.

use std::collections::BTreeSet;

use etcd_datadir::{History, Origin, StateError, Version};
use phrase::{Phrase, Say, say};
use serde_json::Value;

use super::creator::{self, Creator, Subject};
use super::manifest::{Manifest, UnknownKind};
use super::notes::{Notes, Topic};
use super::rules::Rule;
use crate::decode::DecodeError;
use crate::store::{Catalog, Definitions, Id, Listed, Source};
use crate::{Keyring, Object};

/// The recovery of some objects from one file.
pub struct Recovery<'a> {
    history: &'a History,
    keyring: &'a Keyring,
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
}

impl<'a> Recovery<'a> {
    /// Chooses among objects, and adds a note for each that it leaves out.
    ///
    /// `is_demanded` marks the objects that the user selected by type or name. They are never left out.
    pub fn plan(
        (catalog, history, keyring): (&Catalog, &'a History, &'a Keyring),
        mut objects: Vec<Listed>,
        is_demanded: &dyn Fn(&Id) -> bool,
        notes: &mut Notes,
    ) -> Result<Recovery<'a>, StateError> {
        let types = objects.iter().map(|it| (it.cluster.as_str(), &*it.id.resource));
        let definitions = Definitions::read((catalog, history, keyring), types)?;
        let mut recovery = Recovery { history, keyring, definitions, chosen: Vec::new() };
        let (mut judged, mut controllers) = (Vec::new(), BTreeSet::new());
        if objects.iter().any(|listed| listed.deletion.is_some()) {
            // The Service of hand-made Endpoints may exist too, so its selector would have to be read.
            let existing = catalog.live(0).filter(|it| it.id.resource.kind != "Service");
            controllers.extend(existing.map(|it| name_of(&it)));
        }
        ordered::sort_by_key(&mut objects, Listed::file_order);
        for listed in objects {
            judged.push(recovery.judge(listed, &mut controllers)?);
        }
        ordered::sort_by(&mut judged, |a, b| {
            (a.position, &a.listed.id).cmp(&(b.position, &b.listed.id))
        });
        for one in judged {
            match one.why_not(&controllers).filter(|_| !is_demanded(&one.listed.id)) {
                Some(why) => notes.add(Topic::LeftOut, &one.listed.id, why),
                None => recovery.chosen.push(one.listed),
            }
        }
        Ok(recovery)
    }

    /// Returns the chosen objects, in the order in which they must be applied.
    pub fn objects(&self) -> &[Listed] {
        &self.chosen
    }

    fn judge(
        &self,
        listed: Listed,
        controllers: &mut BTreeSet<Name>,
    ) -> Result<Judged, StateError> {
        let version = listed.version(self.history)?;
        let object = version.and_then(|it| Object::of_version(&it, self.keyring).ok());
        let subject =
            Subject { id: &listed.id, json: object.as_ref().map_or(&Value::Null, Object::json) };
        if creator::controls(&subject) {
            controllers.insert(name_of(&listed));
        }
        let (position, rule) = Rule::placed(&listed.id.resource);
        let ended = if rule.is_finished.unwrap_or(creator::has_end_time)(subject.json) {
            Some(say!("finished, and would run again"))
        } else if rule.is_finished.is_some() && matches!(listed.source, Some(Source::Free(_))) {
            Some(say!("only a free page has a value, so the work may have finished since"))
        } else {
            None
        };
        Ok(Judged { creator: (rule.creator)(&subject), listed, position, ended })
    }

    /// Returns the manifest of an object, and adds its notes.
    pub fn manifest(
        &self,
        listed: &Listed,
        notes: &mut Notes,
    ) -> Result<Result<Object, Unrecoverable>, StateError> {
        let version = listed.version(self.history)?;
        Ok(version.ok_or(Unrecoverable::NoValue).and_then(|version| {
            let manifest = Manifest::of(&Object::of_version(&version, self.keyring)?)?;
            let advice = [doubt(&version), self.definition_advice(listed, &manifest.object)];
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
        let version = object.api_version().rsplit('/').next()?.to_owned();
        let mut crds =
            self.chosen.iter().take_while(|it| it.id.resource.kind == "CustomResourceDefinition");
        if let Some(known) = definition.filter(|known| !known.served.contains(&version)) {
            let served = known.served.join(", ");
            Some(say!(
                "stored as {version}, but the CRD serves only {served}; convert the manifest by hand"
            ))
        } else if crds.any(|crd| crd.id.name == name) {
            Some(say!(
                "the CRD is created too; if kubectl reports `no matches for kind`, apply the file again"
            ))
        } else if definition.is_some_and(|known| !known.exists) {
            Some(say!("the CRD {name} was deleted too; recover it first"))
        } else {
            None
        }
    }
}

impl Judged {
    fn why_not(&self, controllers: &BTreeSet<Name>) -> Option<Phrase> {
        let Listed { cluster, id, .. } = &self.listed;
        let by_creator = match &self.creator {
            Creator::User => None,
            Creator::Cluster => Some(say!("created by the cluster itself")),
            Creator::Controller { kind, name } => {
                // An owner is in the same namespace, or has none.
                let names =
                    [&id.namespace, ""].map(|it| [cluster, it, kind, name].map(String::from));
                names
                    .iter()
                    .any(|it| controllers.contains(it))
                    .then(|| say!("created by a controller"))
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
