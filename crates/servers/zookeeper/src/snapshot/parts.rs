//! Splits a snapshot file into its parts, and names their fields. The parts cover the file even if it is damaged.

use bytes::Bytes;
use files::report::{Field, Piece, excerpt};
use phrase::{Phrase, say};
use simd_adler32::Adler32;

use super::{Compression, END, MAGIC, SnapshotFile};
use crate::acl::Acl;
use crate::jute::{Error, LENGTH_MAX, Reader};
use crate::stat::Stat;

/// The most fields that a part names. A large tree has millions.
const FIELDS_MAX: usize = 512;

type Source<'a> = Reader<&'a [u8]>;

impl SnapshotFile {
    /// Returns the parts in file order, without their bytes, and the position of the znodes if all are readable.
    /// A compressed file is one part.
    pub fn parts(&self) -> (Vec<Piece>, Option<usize>) {
        let bytes = self.file.range(0, self.file.len()).unwrap_or_default();
        let reader = Reader::new(&*bytes, LENGTH_MAX);
        let mut parts =
            Parts { bytes: &bytes, reader, fields: Vec::new(), found: Vec::new(), tree: None };
        if self.compression() != Compression::None {
            parts.close("file", say!("compressed"), self.file.len());
        } else if parts.all().is_err() || parts.start() < self.file.len() {
            parts.tree = None;
            parts.close("rest", say!("not readable"), self.file.len());
            parts
                .found
                .last_mut()
                .into_iter()
                .for_each(|rest| rest.damage = Some(rest.summary.clone()));
        }
        parts.found.retain(|part| part.length > 0);
        (parts.found, parts.tree)
    }
}

struct Parts<'a> {
    bytes: &'a Bytes,
    reader: Source<'a>,
    /// The fields of the part that is being read.
    fields: Vec<Field>,
    found: Vec<Piece>,
    /// The position of the znodes in `found`.
    tree: Option<usize>,
}

impl<'a> Parts<'a> {
    fn all(&mut self) -> Result<(), Error> {
        self.part("header", Parts::header)?;
        self.part("sessions", Parts::sessions)?;
        self.part("ACLs", Parts::acls)?;
        self.part("znodes", Parts::nodes)?;
        self.tree = Some(self.found.len() - 1);
        self.part("seal", Parts::seal)?;
        // Older releases end here, or after the digest.
        if self.has_more() {
            self.part("digest", Parts::digest)?;
        }
        if self.has_more() {
            self.part("zxid", Parts::last_zxid)?;
        }
        Ok(())
    }

    fn has_more(&self) -> bool {
        self.reader.offset() < self.bytes.len() as u64
    }

    fn start(&self) -> u64 {
        self.found.last().map_or(0, |part| part.offset + part.length)
    }

    fn part(
        &mut self,
        kind: &str,
        read: fn(&mut Self) -> Result<Phrase, Error>,
    ) -> Result<(), Error> {
        let summary = read(self)?;
        self.close(kind, summary, self.reader.offset());
        Ok(())
    }

    fn close(&mut self, kind: &str, summary: Phrase, end: u64) {
        let (offset, fields) = (self.start(), std::mem::take(&mut self.fields));
        let wrong = fields.iter().find(|field| field.ok == Some(false));
        let damage = wrong.map(|field| say!("{} does not match", field.name));
        let (kind, length) = (kind.to_owned(), end - offset);
        self.found.push(Piece {
            offset,
            length,
            kind,
            summary,
            damage,
            fields,
            ..Piece::default()
        });
    }

    /// Reads a field. `show` returns its text, and whether its value is right if that can be checked.
    fn field<T>(
        &mut self,
        name: &str,
        read: impl FnOnce(&mut Source<'a>) -> Result<T, Error>,
        show: impl FnOnce(&T) -> (String, Option<bool>),
    ) -> Result<T, Error> {
        let start = self.reader.offset();
        let value = read(&mut self.reader)?;
        if self.fields.len() < FIELDS_MAX {
            let (text, ok) = show(&value);
            self.fields.push(Field {
                text: Some(text),
                ok,
                ..Field::new(name, start..self.reader.offset())
            });
        }
        Ok(value)
    }

    fn int(&mut self, name: &str) -> Result<i32, Error> {
        self.field(name, Reader::int, |number| (number.to_string(), None))
    }

    fn long(&mut self, name: &str) -> Result<i64, Error> {
        self.field(name, Reader::long, |number| (number.to_string(), None))
    }

    fn hex(&mut self, name: &str) -> Result<i64, Error> {
        self.field(name, Reader::long, |number| (format!("{number:#x}"), None))
    }

    fn header(&mut self) -> Result<Phrase, Error> {
        let show = |magic: &i32| (excerpt(&magic.to_be_bytes()), Some(*magic == MAGIC));
        self.field("magic", Reader::int, show)?;
        let version = self.int("version")?;
        self.long("dbid")?;
        Ok(say!("version {version}"))
    }

    fn sessions(&mut self) -> Result<Phrase, Error> {
        let count = self.int("count")?;
        for _ in 0..count {
            self.hex("id")?;
            self.int("timeout")?;
        }
        Ok(count.to_string().into())
    }

    fn acls(&mut self) -> Result<Phrase, Error> {
        let count = self.int("count")?;
        for _ in 0..count {
            self.long("id")?;
            let show = |acls: &Option<Vec<Acl>>| {
                let acls: Vec<String> = acls.iter().flatten().map(Acl::to_string).collect();
                (excerpt(acls.join(" ").as_bytes()), None)
            };
            self.field("acl", |reader| reader.vector(Acl::read), show)?;
        }
        Ok(count.to_string().into())
    }

    fn nodes(&mut self) -> Result<Phrase, Error> {
        let mut count = 0_u64;
        let quoted = |bytes: &[u8]| (format!("\"{}\"", excerpt(bytes)), None);
        while self.field("path", Reader::string, |path| quoted(path.as_bytes()))? != END {
            self.field("data", Reader::buffer, |data| quoted(data.as_deref().unwrap_or_default()))?;
            self.long("acl")?;
            let show = |stat: &Stat| {
                (
                    format!("czxid {}, mzxid {}, version {}", stat.czxid, stat.mzxid, stat.version),
                    None,
                )
            };
            self.field("stat", Stat::read, show)?;
            count += 1;
        }
        Ok(count.to_string().into())
    }

    fn seal(&mut self) -> Result<Phrase, Error> {
        let mut adler = Adler32::new();
        adler.write(&self.bytes[..usize::try_from(self.reader.offset()).unwrap_or(0)]);
        let show = |written: &i64| {
            (format!("{written:#010x}"), Some(*written == i64::from(adler.finish())))
        };
        self.field("checksum", Reader::long, show)?;
        self.field("end", Reader::nullable_string, |end| (end.clone().unwrap_or_default(), None))?;
        Ok(say!("covers all before"))
    }

    fn digest(&mut self) -> Result<Phrase, Error> {
        let zxid = self.hex("zxid")?;
        self.int("version")?;
        self.hex("digest")?;
        self.seal()?;
        Ok(format!("{zxid:#x}").into())
    }

    fn last_zxid(&mut self) -> Result<Phrase, Error> {
        let zxid = self.hex("lastProcessedZxid")?;
        self.seal()?;
        Ok(format!("{zxid:#x}").into())
    }
}
