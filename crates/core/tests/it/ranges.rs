//! Ranges, transactions and changes, compared with a `BTreeMap` for each revision.

use std::collections::BTreeMap;
use std::ops::{Bound, RangeBounds as _};

use quorarium_core::raft::Randomness as _;
use quorarium_core::{
    Bolt, Bytes, Change, Disk, ElectionTimeouts, Error, KeyValue, Keys, Store, Unsynced,
};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

type Model = BTreeMap<Vec<u8>, Vec<u8>>;
type Bounds = (Bound<Vec<u8>>, Bound<Vec<u8>>);

struct Dice(ElectionTimeouts);

impl Dice {
    /// There are enough keys for several chunks of the index, and many are prefixes of others.
    fn key(&mut self) -> Vec<u8> {
        (0..=self.0.below(5)).map(|_| [0, 1, b'a', 0xfe, 0xff][self.0.below(5) as usize]).collect()
    }

    fn bounds(&mut self) -> Bounds {
        [(); 2]
            .map(|()| match self.0.below(5) {
                0 => Bound::Unbounded,
                1 | 2 => Bound::Included(self.key()),
                _ => Bound::Excluded(self.key()),
            })
            .into()
    }

    /// Takes the items from random ends.
    fn drain(
        &mut self,
        mut items: impl DoubleEndedIterator<Item = KeyValue>,
    ) -> Vec<(Vec<u8>, Vec<u8>)> {
        let (mut front, mut back) = (Vec::new(), Vec::new());
        loop {
            let is_front = self.0.below(2) == 0;
            let Some(item) = (if is_front { items.next() } else { items.next_back() }) else {
                break;
            };
            if is_front { &mut front } else { &mut back }
                .push((item.key.to_vec(), item.value.to_vec()));
        }
        front.into_iter().chain(back.into_iter().rev()).collect()
    }
}

fn within(model: &Model, bounds: &Bounds) -> Vec<(Vec<u8>, Vec<u8>)> {
    model.clone().into_iter().filter(|(key, _)| bounds.contains(key)).collect()
}

/// Runs one random transaction, and returns the keys after it.
fn transact(dice: &mut Dice, store: &mut Store, disk: &mut Disk, before: &Model) -> Model {
    let (mut txn, mut model) = (store.transaction(), before.clone());
    for number in 0..60_u8 {
        let key = dice.key();
        match dice.0.below(200) {
            0 => {
                txn.delete_range(Keys::prefix(&key));
                model.retain(|other, _| !other.starts_with(&key));
            }
            1..=40 => {
                txn.delete(&key);
                model.remove(&key);
            }
            _ => {
                txn.put(&key, [number]);
                model.insert(key.clone(), vec![number]);
            }
        }
        assert_eq!(txn.get(&key).map(|it| it.value.to_vec()).as_ref(), model.get(&key));
    }
    let bounds = dice.bounds();
    assert_eq!(dice.drain(txn.range(bounds.clone())), within(&model, &bounds));
    if dice.0.below(5) == 0 {
        return before.clone();
    }
    let predicted: Vec<_> = txn.range(..).collect();
    txn.commit(disk).unwrap();
    assert_eq!(store.list(""), predicted, "the revisions and versions too");
    model
}

#[test]
fn each_revision_reads_like_a_sorted_map() -> Result<(), Error> {
    let (dice, disk) = (&mut Dice(ElectionTimeouts::new(1)), &mut Disk::new());
    let mut store = Store::open(disk, "/db")?;
    let mut models = BTreeMap::from([(1, Model::new())]);
    for round in 0..60 {
        let before = &models[&store.revision()];
        let mut model = transact(dice, &mut store, disk, before);
        models.insert(store.revision(), model.clone());
        if round % 20 == 19 {
            let bounds = dice.bounds();
            model.retain(|key, _| !bounds.contains(key));
            models.insert(store.delete_range(disk, bounds)?, model);
            store.compact(disk, store.revision() - 8)?;
            disk.crash(Unsynced::Lost);
            store = Store::open(disk, "/db")?;
        }
    }
    assert!(models.values().any(|model| model.len() > 400));
    for (revision, model) in &models {
        if *revision < store.oldest_revision() {
            assert_eq!(store.range_at(.., *revision).err(), Some(Error::Compacted));
            assert_eq!(store.changes_since(*revision).err(), Some(Error::Compacted));
            continue;
        }
        for bounds in [(); 30].map(|()| dice.bounds()) {
            assert_eq!(
                dice.drain(store.range_at(bounds.clone(), *revision)?),
                within(model, &bounds)
            );
        }
        let mut replayed = model.clone();
        for (_, change) in store.changes_since(*revision)? {
            match change.value() {
                Some(value) => replayed.insert(change.key().to_vec(), value.to_vec()),
                None => replayed.remove(change.key()),
            };
        }
        assert_eq!(replayed, models[&store.revision()]);
    }
    assert_eq!(store.changes_since(store.revision() + 1).err(), Some(Error::FutureRevision));
    Ok(())
}

#[test]
fn each_kind_of_range_has_its_ends() -> Result<(), Error> {
    let disk = &mut Disk::new();
    let mut store = Store::open(disk, "/db")?;
    store.write(disk, &["a", "b", "c"].map(|key| Change::put(key, "")))?;
    let keys = |keys: Keys| store.range(keys).map(|it| it.key).collect::<Vec<Bytes>>().concat();
    let ranges = [
        (..).into(),
        ("b"..).into(),
        (.."b").into(),
        (..="b").into(),
        ("b"..="c").into(),
        ("c".."a").into(),
        (.."").into(),
    ];
    assert_eq!(ranges.map(keys), ["abc", "bc", "a", "ab", "bc", "", ""].map(str::as_bytes));
    Ok(())
}

#[test]
fn failed_write_is_invisible_to_every_read() -> Result<(), Error> {
    let reads = |store: &Store| {
        let changes: Vec<_> = store.changes_since(1).unwrap().collect();
        (store.revision(), store.applied_index(), store.list(""), changes, store.snapshot())
    };
    let mut failures = 0;
    for operations in 0.. {
        let disk = &mut Disk::new();
        let mut store = Store::open(disk, "/db")?;
        store.apply(disk, 1, &[Change::put("a", [1; 3000]), Change::put("b", "1")])?;
        let before = reads(&store);
        disk.lose_power_after(operations);
        let changes = [Change::delete("a"), Change::put("b", [2; 9000]), Change::put("c", "2")];
        if store.apply(disk, 2, &changes).is_ok() {
            break;
        }
        assert_eq!(store.get_at("c", 3), Err(Error::FutureRevision));
        assert!(store.put(disk, "c", "3").is_err() && store.compact(disk, 2).is_err());
        assert_eq!(reads(&store), before);
        failures += 1;
    }
    assert!(failures > 4);
    Ok(())
}

/// `etcdutl snapshot restore --bump-revision` writes such a row.
#[test]
fn empty_row_of_a_revision_bump_is_not_a_key() -> Result<(), Error> {
    let disk = &mut Disk::new();
    Store::open(disk, "/db")?.put(disk, "a", "1")?;
    let bumped = [&1000_u64.to_be_bytes()[..], b"_", &[0; 8]].concat();
    Bolt::open(disk, "/db")?.write(disk, &[("key", Change::put(bumped, ""))])?;

    let mut store = Store::open(disk, "/db")?;
    assert_eq!(store.revision(), 1000);
    assert_eq!(store.keys(..).collect::<Vec<_>>(), [b"a"]);
    assert_eq!((store.list("").len(), store.get(""), store.history("").count()), (1, None, 0));
    assert_eq!(store.changes_since(1)?.count(), 1);
    store.compact(disk, 1000)?;
    assert_eq!(Store::open(disk, "/db")?.put(disk, "b", "1")?, 1001);
    Ok(())
}
