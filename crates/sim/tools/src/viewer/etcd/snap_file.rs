//! Splits a `.snap` file into its checksum, its v2 store and its metadata.

use files::DataFile;
use files::report::{Field, Piece};
use phrase::{Phrase, say};

use crate::viewer::snapshot_file::Split;

const STORE: &str = "data.data";
const METADATA: &str = "data.metadata";

pub(super) fn split(file: &DataFile) -> Split {
    let Piece { fields, damage, length, .. } = etcd_fields::snap_piece(file);
    let field = |name: &str| fields.iter().find(|field| field.name == name);
    let part = |kind: &str, (offset, end): (u64, u64), summary: Phrase| {
        // A field around other fields would hide them in the table.
        let is_own = |field: &&Field| {
            (offset..end).contains(&field.start)
                && !["data", METADATA, "data.metadata.conf_state"].contains(&&*field.name)
        };
        let fields: Vec<Field> = fields.iter().filter(is_own).cloned().collect();
        let damage = damage.clone().filter(|_| fields.iter().any(|field| field.ok == Some(false)));
        let (kind, length) = (kind.to_owned(), end - offset);
        Piece { offset, length, kind, summary, damage, fields, ..Piece::default() }
    };
    let Some(store) = field(STORE).filter(|store| store.start > 0 && store.end < length) else {
        return Split {
            parts: vec![part("file", (0, length), say!("not readable"))],
            main: 0,
            damage,
        };
    };
    let [index, term] = ["index", "term"].map(|name| field(&format!("{METADATA}.{name}"))?.value);
    let position = match index.zip(term) {
        Some((index, term)) => say!("up to entry {index}, term {term}"),
        None => say!("not readable"),
    };
    let parts = vec![
        part("crc", (0, store.start), say!("covers the rest")),
        part("data", (store.start, store.end), say!("the v2 store, with the members")),
        part("metadata", (store.end, length), position),
    ];
    Split { parts, main: 2, damage }
}
