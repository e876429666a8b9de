//! Checks that `export` and `repair` detect output that differs from what they meant to write.

use bolt::{PageSource, PageStore};
use etcd::request::{LeaseGrant, Request};
use etcd_datadir::{Export, ExportAs};
use phrase::Phrase;

use crate::machine::{Machine, directory};

/// Changes the last byte of each occurrence of some bytes in what is written.
struct Faulty(Vec<u8>, &'static [u8]);

impl PageSource for Faulty {
    fn len(&self) -> u64 {
        PageSource::len(&self.0)
    }

    fn read_at(&mut self, offset: u64, into: &mut [u8]) -> Result<(), String> {
        self.0.read_at(offset, into)
    }
}

impl PageStore for Faulty {
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> Result<(), Phrase> {
        let mut changed = bytes.to_vec();
        for at in memchr::memmem::find_iter(bytes, self.1) {
            changed[at + self.1.len() - 1] ^= 1;
        }
        self.0.write_at(offset, &changed)
    }
}

#[test]
fn a_wrong_byte_in_a_new_database_is_an_error() {
    let mut machine = Machine::boot(&[]);
    machine.put("key", "older value");
    machine.put("key", "newer value");
    machine.call(Request::LeaseGrant(LeaseGrant { ttl: 0x7777, id: 1 })).unwrap();
    let source = directory(machine.files());
    let ttl = b"\x10\xf7\xee";
    for (bytes, why) in [
        (&b"newer value"[..], "keys or their history differ"),
        (b"older value", "keys or their history differ"),
        (ttl, "leases, alarms, users or roles differ"),
    ] {
        let faulty = || Faulty(Vec::new(), bytes);
        let errors = [
            source.export(ExportAs::Directory, faulty()).unwrap_err().to_string(),
            source
                .export(Export { bump_revision: 5, ..ExportAs::Snapshot.into() }, faulty())
                .unwrap_err()
                .to_string(),
            source.repair(None, 5, faulty()).unwrap_err().to_string(),
        ];
        assert_eq!(
            errors,
            [(); 3].map(|()| format!(
                "the new files failed the read-back check and were discarded: {why}"
            ))
        );
    }
}
