//! Maps the bytes of a log record to fields, named as in ZooKeeper's classes.

use files::report::Field;

use super::Record;
use crate::jute::{Error, Reader};
use crate::txn::Txn;
use crate::txnlog::FRAME_BYTES;
use crate::{Acl, Acls, Data, Zxid};

/// Bytes before the transaction: checksum and length.
const TXN_OFFSET: u64 = FRAME_BYTES - 1;
/// Bytes of a `TxnHeader`.
const TXN_HEADER_BYTES: u64 = 32;

/// Reads fields in order and records their names and byte ranges.
struct Fields<'a> {
    reader: Reader<&'a [u8]>,
    /// Where the transaction begins in its file.
    start: u64,
    found: Vec<Field>,
}

type Read<'a, T> = fn(&mut Reader<&'a [u8]>) -> Result<T, Error>;

impl<'a> Fields<'a> {
    fn add<T>(
        &mut self,
        name: &'static str,
        read: Read<'a, T>,
        show: fn(T) -> String,
    ) -> Result<(), Error> {
        let start = self.start + self.reader.offset();
        let text = show(read(&mut self.reader)?);
        self.found.push(field(name, start..self.start + self.reader.offset(), text));
        Ok(())
    }

    fn string(&mut self, name: &'static str) -> Result<(), Error> {
        self.add(name, Reader::string, |text| format!("{text:?}"))
    }

    fn int(&mut self, name: &'static str) -> Result<(), Error> {
        self.add(name, Reader::int, |number| number.to_string())
    }

    fn long(&mut self, name: &'static str) -> Result<(), Error> {
        self.add(name, Reader::long, |number| number.to_string())
    }

    fn data(&mut self) -> Result<(), Error> {
        self.add("data", Reader::buffer, |data| Data(data.as_deref()).to_string())
    }

    fn acl(&mut self) -> Result<(), Error> {
        self.add("acl", |reader| reader.vector(Acl::read), |acl| Acls(acl.as_deref()).to_string())
    }

    fn header(&mut self) -> Result<(), Error> {
        self.found.push(Field::new("TxnHeader", self.start..self.start + TXN_HEADER_BYTES));
        self.add("TxnHeader.clientId", Reader::long, |id| format!("{id:#x}"))?;
        self.int("TxnHeader.cxid")?;
        self.add("TxnHeader.zxid", Reader::long, |zxid| Zxid(zxid).to_string())?;
        self.long("TxnHeader.time")?;
        self.int("TxnHeader.type")
    }

    fn record(&mut self, txn: &Txn) -> Result<(), Error> {
        match txn {
            Txn::CreateSession { .. } => self.int("timeOut"),
            Txn::Error { .. } => self.int("err"),
            Txn::Create(_) => {
                self.string("path")?;
                self.data()?;
                self.acl()?;
                match txn.name() {
                    "createContainer" => self.int("parentCVersion"),
                    "createTTL" => {
                        self.int("parentCVersion")?;
                        self.long("ttl")
                    }
                    _ => {
                        self.add("ephemeral", Reader::bool, |is_it| is_it.to_string())?;
                        if self.reader.source().is_empty() {
                            Ok(())
                        } else {
                            self.int("parentCVersion")
                        }
                    }
                }
            }
            Txn::Delete { .. } => self.string("path"),
            Txn::SetData { .. } => {
                self.string("path")?;
                self.data()?;
                self.int("version")
            }
            Txn::SetAcl { .. } => {
                self.string("path")?;
                self.acl()?;
                self.int("version")
            }
            Txn::CloseSession { paths: Some(_) } => {
                let paths: Read<'a, _> = |reader| reader.vector(Reader::string);
                self.add("paths2Delete", paths, |paths| format!("{:?}", paths.unwrap_or_default()))
            }
            Txn::Multi(_) => {
                let operations: Read<'a, _> =
                    |reader| reader.vector(|reader| Ok((reader.int()?, reader.buffer()?)));
                let count = |found: Option<Vec<_>>| {
                    format!("{} operations", found.map_or(0, |all| all.len()))
                };
                self.add("txns", operations, count)
            }
            Txn::CloseSession { paths: None } | Txn::Check { .. } | Txn::Undone { .. } => Ok(()),
        }
    }

    fn digest(&mut self) -> Result<(), Error> {
        if self.reader.source().is_empty() {
            return Ok(());
        }
        self.int("digest version")?;
        self.long("treeDigest")
    }
}

fn field(name: &str, bytes: std::ops::Range<u64>, text: String) -> Field {
    Field { text: Some(text), ..Field::new(name, bytes) }
}

impl Record<'_> {
    /// Returns the record's fields. A damaged record has none.
    pub fn fields(&self) -> Vec<Field> {
        let (Ok(logged), Some(len)) = (&self.what, self.length.checked_sub(FRAME_BYTES)) else {
            return Vec::new();
        };
        let Ok(entry) = self.log.file.range(self.offset, self.length) else { return Vec::new() };
        let mut head = Reader::new(&*entry, i32::MAX);
        let (crc, length) = (head.long().unwrap_or_default(), head.int().unwrap_or_default());
        let txn = usize::try_from(TXN_OFFSET).expect("a small number");
        let (reader, start) =
            (Reader::new(&entry[txn..entry.len() - 1], i32::MAX), self.offset + TXN_OFFSET);
        let head = vec![
            field("crc", self.offset..self.offset + 8, format!("{crc:#010x}")),
            field("length", self.offset + 8..start, length.to_string()),
        ];
        let mut fields = Fields { reader, start, found: head };
        // The transaction was decoded from these bytes.
        let _ = fields
            .header()
            .and_then(|()| fields.record(&logged.txn))
            .and_then(|()| fields.digest());
        let end = self.offset + self.length;
        fields.found.push(field("EOR", start + len..end, "'B'".into()));
        fields.found
    }
}
