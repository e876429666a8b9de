//! Runs the same cases on `Store` and on redb. Each commit is durable, on storage in memory.

use std::sync::Arc;

use quorarium_core::{Change, Disk, Store};
use redb::backends::InMemoryBackend;
use redb::{
    BackendError, Database, ReadableDatabase as _, ReadableTable as _, StorageBackend,
    TableDefinition,
};

use crate::workload::{Pair, Workload};
use crate::{ROUNDS, median, timed};

const CASES: [&str; 10] = [
    "Load in batches of 1,000, per key",
    "Put one of 100 hot keys",
    "Get",
    "Scan 1,000 keys",
    "Scan 1,000 keys without values",
    "The last ten keys",
    "Compact 3,000 updates",
    "Compact one update",
    "Open",
    "First get of each key after opening",
];
const COLUMNS: [(Workload, usize); 4] = [
    (Workload::Mixed, 20_000),
    (Workload::Mixed, 200_000),
    (Workload::Small, 10_000),
    (Workload::Small, 1_000_000),
];
const GETS: usize = 100_000;
const SCANS: usize = 100;
const SCAN_KEYS: usize = 1_000;
const RANGES: usize = 10_000;
const PUTS: usize = 3_000;

/// Each read returns a total length. redb reads in one transaction, which is its fastest way.
trait Contender: Sized {
    fn new() -> Self;
    /// Commits the pairs as one transaction.
    fn write(&mut self, pairs: &[Pair]);
    fn get(&self, pairs: &[Pair]) -> usize;
    /// Reads the values from each of these keys on.
    fn scan(&self, starts: &[Pair]) -> usize;
    fn scan_keys(&self, starts: &[Pair]) -> usize;
    fn last_ten(&self) -> usize;
    /// Returns the nanoseconds, or NaN for a store without a history.
    fn compact(&mut self) -> f64;
    /// Closes the database, and opens it again. Returns the nanoseconds of the opening too.
    fn reopen(self) -> (Self, f64);
}

pub(crate) fn print() {
    let columns = COLUMNS.map(|(workload, size)| {
        let rounds = [(); ROUNDS].map(|()| {
            let (ours, our_lengths) = measure::<(Disk, Store)>(workload, size);
            let (theirs, their_lengths) = measure::<Redb>(workload, size);
            assert_eq!(our_lengths, their_lengths, "both have read the same");
            [ours, theirs]
        });
        std::array::from_fn::<_, { CASES.len() }, _>(|case| {
            let time = duration(median(rounds.iter().map(|[ours, _]| ours[case])));
            let ratio = median(rounds.iter().map(|[ours, theirs]| ours[case] / theirs[case]));
            if ratio.is_nan() { time } else { format!("{time}, {ratio:.2}") }
        })
    });
    let heads = COLUMNS.map(|(workload, size)| format!("{size} {}", workload.name()));
    println!("| Our time, and its ratio to redb's | {} |", heads.join(" | "));
    println!("|---|{}", "---:|".repeat(COLUMNS.len()));
    for (at, case) in CASES.iter().enumerate() {
        println!("| {case} | {} |", columns.each_ref().map(|cells| &*cells[at]).join(" | "));
    }
}

fn duration(ns: f64) -> String {
    if ns < 1e6 { format!("{:.2} µs", ns / 1e3) } else { format!("{:.1} ms", ns / 1e6) }
}

/// Returns the nanoseconds of one operation in each case, and the lengths that the reads have returned.
fn measure<C: Contender>(workload: Workload, size: usize) -> ([f64; CASES.len()], Vec<usize>) {
    let pairs: Vec<Pair> = (0..size).map(|at| workload.pair(at)).collect();
    // A prime step visits each key once before any repeats.
    let wanted: Vec<Pair> = (0..GETS).map(|at| workload.pair(at * 7919 % size)).collect();
    let mut lengths = Vec::new();
    let mut read = |count: usize, work: &dyn Fn() -> usize| {
        let (length, time) = timed(work);
        lengths.push(length);
        time / count as f64
    };

    let mut store = C::new();
    let (_, load) = timed(|| {
        pairs.chunks(1_000).for_each(|batch| store.write(batch));
        // glibc merges freed memory at the next large allocation, which belongs to the load too.
        Vec::<u8>::with_capacity(4096)
    });
    let get = read(GETS, &|| store.get(&wanted));
    let scan = read(SCANS, &|| store.scan(&wanted[..SCANS]));
    let scan_keys = read(SCANS, &|| store.scan_keys(&wanted[SCANS..2 * SCANS]));
    let last_ten = read(RANGES, &|| store.last_ten());

    let ((), puts) =
        timed(|| wanted[..100].chunks(1).cycle().take(PUTS).for_each(|it| store.write(it)));
    let compact_many = store.compact();
    let compact_one = median(wanted[..9].chunks(1).map(|pair| {
        store.write(pair);
        store.compact()
    }));

    let (store, open) = store.reopen();
    let once = &wanted[..size.min(GETS)];
    let first_get = read(once.len(), &|| store.get(once));
    let times = [
        load / size as f64,
        puts / PUTS as f64,
        get,
        scan,
        scan_keys,
        last_ten,
        compact_many,
        compact_one,
        open,
        first_get,
    ];
    (times, lengths)
}

impl Contender for (Disk, Store) {
    fn new() -> Self {
        let mut disk = Disk::new();
        let store = Store::open(&mut disk, "/db").unwrap();
        (disk, store)
    }

    fn write(&mut self, pairs: &[Pair]) {
        let changes: Vec<_> = pairs.iter().map(|(key, value)| Change::put(key, value)).collect();
        self.1.write(&mut self.0, &changes).unwrap();
    }

    fn get(&self, pairs: &[Pair]) -> usize {
        pairs.iter().map(|(key, _)| self.1.get(key).unwrap().value.len()).sum()
    }

    fn scan(&self, starts: &[Pair]) -> usize {
        let found = starts.iter().flat_map(|(key, _)| self.1.range(key..).take(SCAN_KEYS));
        found.map(|found| found.value.len()).sum()
    }

    fn scan_keys(&self, starts: &[Pair]) -> usize {
        let found = starts.iter().flat_map(|(key, _)| self.1.keys(key..).take(SCAN_KEYS));
        found.map(|key| key.len()).sum()
    }

    fn last_ten(&self) -> usize {
        let found = (0..RANGES).flat_map(|_| self.1.range(..).rev().take(10));
        found.map(|found| found.value.len()).sum()
    }

    fn compact(&mut self) -> f64 {
        let (disk, store) = self;
        timed(|| store.compact(disk, store.revision()).unwrap()).1
    }

    fn reopen(self) -> (Self, f64) {
        let (mut disk, store) = self;
        drop(store);
        // Without this, the opening would pay for merging the memory that the old store has freed.
        std::hint::black_box(Vec::<u8>::with_capacity(4096));
        let (store, time) = timed(|| Store::open(&mut disk, "/db").unwrap());
        ((disk, store), time)
    }
}

struct Redb(Database, Memory);

const TABLE: TableDefinition<'_, &[u8], &[u8]> = TableDefinition::new("keys");

impl Redb {
    fn table(&self) -> redb::ReadOnlyTable<&'static [u8], &'static [u8]> {
        self.0.begin_read().unwrap().open_table(TABLE).unwrap()
    }

    fn sum_scans(&self, starts: &[Pair], length: impl Fn(&[u8], &[u8]) -> usize) -> usize {
        let table = self.table();
        let scan = |(key, _): &Pair| table.range(key.as_bytes()..).unwrap().take(SCAN_KEYS);
        let found = starts.iter().flat_map(scan).map(Result::unwrap);
        found.map(|(key, value)| length(key.value(), value.value())).sum()
    }
}

impl Contender for Redb {
    fn new() -> Self {
        let memory = Memory::default();
        Redb(Database::builder().create_with_backend(memory.clone()).unwrap(), memory)
    }

    fn write(&mut self, pairs: &[Pair]) {
        let txn = self.0.begin_write().unwrap();
        let mut table = txn.open_table(TABLE).unwrap();
        for (key, value) in pairs {
            table.insert(key.as_bytes(), value).unwrap();
        }
        drop(table);
        txn.commit().unwrap();
    }

    fn get(&self, pairs: &[Pair]) -> usize {
        let table = self.table();
        pairs.iter().map(|(key, _)| table.get(key.as_bytes()).unwrap().unwrap().value().len()).sum()
    }

    fn scan(&self, starts: &[Pair]) -> usize {
        self.sum_scans(starts, |_, value| value.len())
    }

    fn scan_keys(&self, starts: &[Pair]) -> usize {
        self.sum_scans(starts, |key, _| key.len())
    }

    fn last_ten(&self) -> usize {
        let table = self.table();
        let found = (0..RANGES).flat_map(|_| table.iter().unwrap().rev().take(10));
        found.map(|found| found.unwrap().1.value().len()).sum()
    }

    fn compact(&mut self) -> f64 {
        f64::NAN
    }

    fn reopen(self) -> (Self, f64) {
        let Redb(database, memory) = self;
        drop(database);
        let (database, time) =
            timed(|| Database::builder().create_with_backend(memory.clone()).unwrap());
        (Redb(database, memory), time)
    }
}

/// redb's backend in memory, shared so that it outlives its database.
#[derive(Debug, Clone, Default)]
struct Memory(Arc<InMemoryBackend>);

impl StorageBackend for Memory {
    fn len(&self) -> Result<u64, BackendError> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.0.read(offset, out)
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.0.set_len(len)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.0.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.0.write(offset, data)
    }
}
