//! Where a store and the log beside it begin to tell two histories: at a revision that no damage made of what
//! the log has, whole by itself and of another put or deletion.
//!
//! That is in a log that was cut and went on. A server does so in a new term, whose first entries it takes for
//! applied: other revisions than they make may be there, even if a bit is all that tells them apart. A single
//! value may also have been written over by others of the same length. Several in a row were put so. Once a term
//! was surely applied, and in the first one always, whatever differs is damage.

use bytes::Bytes;
use prost::Message as _;

use crate::datadir::State;
use crate::datadir::alignment::main_of;
use crate::mvcc::{Backend as _, Bucket, FileBackend, Revision, Store};
use crate::proto::mvccpb::KeyValue;

/// What a revision is beside what the log makes of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::datadir) enum Beside {
    Same,
    Damaged,
    /// Whole by itself: it may as well be the log that tells of a put which was taken back.
    Another,
}

/// Revisions that a store has as a term of the log makes them, and not by chance: then it has applied that
/// term, and all that differs there is damage.
const SURE: usize = 4;

/// Takes the revisions of a store in their order, each with what the log makes of it.
pub(in crate::datadir) struct Parting<'a> {
    made: &'a State,
    /// The last revision that is as the log makes it.
    agreed: i64,
    /// How many are, in the term of that one.
    agreed_in_term: usize,
    /// The first one that may be another put or damage.
    doubtful: Option<i64>,
    /// The first one that is another put, or the second that may be.
    first: Option<i64>,
    /// The last one that was taken, or up to which the store is compacted, if none can be missing behind that.
    before: Option<i64>,
    /// Whether a put was seen that neither damage nor a cut log explains.
    has_foreign_put: bool,
    /// How many puts in a row differ from the log, up to the last one that was seen.
    differing: usize,
}

impl<'a> Parting<'a> {
    /// No page of the store is lost if its compact revision is given: the revisions behind that follow one
    /// another.
    pub(in crate::datadir) fn new(made: &'a State, compact: Option<i64>) -> Parting<'a> {
        // The first revision is 2.
        let before = compact.map(|compact| compact.max(1));
        Parting {
            made,
            agreed: 0,
            agreed_in_term: 0,
            doubtful: None,
            first: None,
            before,
            has_foreign_put: false,
            differing: 0,
        }
    }

    /// Takes the next revision and what the log makes of it.
    pub(in crate::datadir) fn take(
        &mut self,
        key: &[u8],
        value: &[u8],
        made: Option<&Bytes>,
    ) -> Beside {
        let revision = main_of(key);
        let is_whole = is_whole(key, value) && !self.is_stray(key);
        if is_whole {
            self.before = self.before.map(|before| before.max(revision));
        }
        if made.is_some_and(|made| made == value || self.is_of_older_key(value, made)) {
            let is_new_term = self.made.term_of(revision).1 >= self.agreed;
            self.agreed_in_term = if is_new_term { 1 } else { self.agreed_in_term + 1 };
            self.agreed = revision;
            return Beside::Same;
        }
        let is_flipped = made.is_some_and(|made| is_a_bit_away(value, made));
        let enough = if is_flipped { 1 } else { SURE };
        // Of two histories that tell the same throughout, one may tell more.
        let is_told = revision <= self.made.store().revision();
        if !is_whole || (is_told && self.has_agreed(revision, enough)) {
            return Beside::Damaged;
        }
        let is_doubtful = is_flipped || made.is_some_and(|made| has_another_value(value, made));
        if is_doubtful && self.doubtful.is_none() {
            self.doubtful = Some(revision);
        } else {
            self.first.get_or_insert(revision);
        }
        Beside::Another
    }

    /// Looks at the next revision, before [`Parting::take`], for signs of a database that was restored and copied here.
    /// `is_all`: the log has all entries that the store has applied.
    pub(super) fn look_for_other_store(
        &mut self,
        key: &[u8],
        value: &[u8],
        made: Option<&Bytes>,
        is_all: bool,
    ) {
        if made.is_some_and(|made| made == value) {
            self.differing = 0;
            return;
        }
        let revision = main_of(key);
        let is_beyond = is_all && revision > self.made.store().revision();
        let is_put = Revision::from_bytes(key).is_some_and(|stored| !stored.tombstone);
        if !(is_put
            && (is_beyond || made.is_some())
            && is_whole(key, value)
            && self.has_agreed(revision, SURE))
        {
            return;
        }
        // A damaged length cuts a row short or extends it. Other damage leaves the length.
        let is_other = |made: &Bytes| {
            made.len() != value.len() && !made.starts_with(value) && !value.starts_with(made)
        };
        let made = made.filter(|made| !self.is_of_older_key(value, made));
        self.has_foreign_put |= is_beyond || made.is_some_and(is_other);
        self.differing +=
            usize::from(made.is_some_and(|made| !is_all || !has_another_value(value, made)));
    }

    /// Whether the log did not produce the store: it has other puts in a term that it has surely applied, or in
    /// place of the log's last puts. Where it ends with the log, other values alone count as damage.
    pub(super) fn is_other_store(&self) -> bool {
        self.has_foreign_put || self.differing > 1
    }

    /// Whether a deletion, whose row does not say its revision, is further on than there can be one.
    fn is_stray(&self, key: &[u8]) -> bool {
        let is_behind = |before: i64| main_of(key) > before.saturating_add(1);
        let is_deletion = Revision::from_bytes(key).is_some_and(|stored| stored.tombstone);
        is_deletion && self.before.is_some_and(is_behind)
    }

    /// Whether a row is the same but for what it counts on from: if a key is older than the entries, that may be
    /// damaged in the store.
    fn is_of_older_key(&self, value: &[u8], made: &[u8]) -> bool {
        let (Ok(kv), Ok(made)) = (KeyValue::decode(value), KeyValue::decode(made)) else {
            return false;
        };
        let KeyValue { create_revision, version, .. } = made;
        (1..=self.made.begins_after()).contains(&create_revision)
            && made == KeyValue { create_revision, version, ..kv }
    }

    /// Whether the store has applied the term of the log that made a revision, by those that were taken; where a
    /// part of the revision is there, of another put perhaps, more of them must tell.
    pub(in crate::datadir) fn is_applied(&self, revision: i64, is_part_there: bool) -> bool {
        self.has_agreed(revision, if is_part_there { SURE } else { 1 })
    }

    /// The same where so many revisions are enough.
    fn has_agreed(&self, revision: i64, enough: usize) -> bool {
        let before = self.made.term_of(revision).1;
        // The first term is one that it has, or nobody would compare them.
        before <= self.made.begins_after()
            || (self.agreed > before && self.agreed_in_term >= enough)
    }

    /// Whether one revision may be another put or damage.
    pub(super) fn is_doubtful(&self) -> bool {
        self.doubtful.is_some()
    }

    /// The revision from which on there are two histories.
    pub(super) fn since(&self) -> Option<i64> {
        self.first.map(|first| self.doubtful.map_or(first, |doubtful| doubtful.min(first)))
    }

    /// The last revision that is surely from before that: it may be hidden where both have put the same.
    pub(super) fn after(&self) -> Option<i64> {
        self.since().map(|since| self.made.term_of(since).1)
    }
}

/// Whether a row is one by itself.
fn is_whole(key: &[u8], value: &[u8]) -> bool {
    Revision::from_bytes(key).is_some_and(|stored| {
        let is_its_own = |kv: KeyValue| stored.tombstone || kv.mod_revision == stored.revision.main;
        KeyValue::decode(value).is_ok_and(is_its_own)
    })
}

pub(in crate::datadir) fn is_a_bit_away(one: &[u8], other: &[u8]) -> bool {
    let bits = |(one, other): (&u8, &u8)| (one ^ other).count_ones();
    one.len() == other.len() && one.iter().zip(other).map(bits).sum::<u32>() == 1
}

/// Whether two rows of the same length are the same but for the value.
fn has_another_value(one: &[u8], other: &[u8]) -> bool {
    let (Ok(one), Ok(other)) = (KeyValue::decode(one), KeyValue::decode(other)) else {
        return false;
    };
    one.value.len() == other.value.len() && KeyValue { value: other.value.clone(), ..one } == other
}

/// The last revision of which a store and what a log made both tell, `i64::MAX` if they tell one history.
/// `is_all`: the store has applied no entry behind the log's last one.
pub(in crate::datadir) fn last_told(
    made: &State,
    store: &Store<FileBackend>,
    is_all: bool,
    are_pages_lost: bool,
) -> i64 {
    let log = made.store();
    let last = if is_all { i64::MAX } else { log.revision() };
    let compact = log.compact_revision().max(store.compact_revision()).max(made.begins_after());
    let mut parting = Parting::new(made, (!are_pages_lost).then_some(compact));
    store.backend().each(Bucket::Key, &mut |key, value| {
        if (compact + 1..=last).contains(&main_of(key)) {
            parting.take(key, value, log.backend().get(Bucket::Key, key).as_ref());
        }
    });
    parting.after().unwrap_or(i64::MAX)
}
