//! The list of this browser's sessions, with metadata that is available without opening them.
//!
//! Each session has its own database and lock. Session 1 uses the database `quorarium`, where releases up to 0.4 stored
//! their only session. Session N uses `quorarium-N`. The database [`LIST`] stores the sessions' names and last use. A
//! missing entry is recreated when its session is opened. A deleted session leaves an empty entry, so that its number is
//! never used again.
//!
//! Opening another session deletes nothing, and the previous session closes only after the next one has opened.

pub use web_protocol::Entry;

/// The name of the session list's database.
pub const LIST: &str = "quorarium-list";

/// Returns the name of a session's database.
pub fn database(number: u32) -> String {
    named("quorarium", number)
}

/// Returns the name of a session's lock.
pub fn lock(number: u32) -> String {
    named("quorarium-session", number)
}

fn named(first: &str, number: u32) -> String {
    if number == 1 { first.to_owned() } else { format!("{first}-{number}") }
}

/// Returns the session number for a database name, if the database is a session's.
pub fn number(database: &str) -> Option<u32> {
    let rest = database.strip_prefix("quorarium")?;
    let number = if rest.is_empty() { 1 } else { rest.strip_prefix('-')?.parse().ok()? };
    (number > 0 && self::database(number) == database).then_some(number)
}

/// Reconciles the list with the existing databases, and sorts it by most recent use. `databases` is `None` if the
/// browser cannot list them.
pub fn reconciled(mut entries: Vec<Entry>, databases: Option<&[String]>) -> Vec<Entry> {
    entries.retain(|entry| entry.opened_ms > 0 || !entry.name.is_empty());
    if let Some(databases) = databases {
        let numbers: Vec<u32> = databases.iter().filter_map(|name| number(name)).collect();
        entries.retain(|entry| numbers.contains(&entry.number));
        for number in numbers {
            if entries.iter().all(|entry| entry.number != number) {
                entries.push(Entry { number, ..Entry::default() });
            }
        }
    }
    ordered::sort_by_key(&mut entries, |entry| (std::cmp::Reverse(entry.opened_ms), entry.number));
    entries
}

/// Returns a number above those of all entries, also of deleted sessions, and of all databases.
pub fn next_number(entries: impl Iterator<Item = u32>, databases: &[String]) -> u32 {
    let databases = databases.iter().filter_map(|name| number(name));
    entries.chain(databases).max().map_or(1, |last| last.saturating_add(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(number: u32, opened_ms: u64) -> Entry {
        Entry { number, opened_ms, ..Entry::default() }
    }

    #[test]
    fn the_first_session_has_the_database_of_earlier_releases() {
        assert_eq!((database(1).as_str(), lock(1).as_str()), ("quorarium", "quorarium-session"));
        for number in [1, 2, 17] {
            assert_eq!(self::number(&database(number)), Some(number));
        }
        for other in [LIST, "quorarium-1", "quorarium-02", "quorarium-0", "quorariums", "q"] {
            assert_eq!(number(other), None, "{other}");
        }
    }

    #[test]
    fn the_list_is_what_is_there_and_the_last_used_comes_first() {
        let names = ["quorarium", LIST, "quorarium-3", "quorarium-5"].map(str::to_owned);
        let listed = |databases| {
            let entries = vec![entry(2, 90), entry(3, 10), entry(5, 20), entry(6, 0)];
            reconciled(entries, databases).into_iter().map(|it| it.number).collect::<Vec<_>>()
        };
        assert_eq!(listed(Some(&names[..])), [5, 3, 1], "2 was deleted, 1 was never listed");
        assert_eq!(listed(None), [2, 5, 3], "all that this browser tells");
    }

    #[test]
    fn a_new_session_fills_no_gap() {
        assert_eq!(next_number([].into_iter(), &[LIST.to_owned()]), 1);
        assert_eq!(next_number([1, 4].into_iter(), &[database(1)]), 5);
        assert_eq!(next_number([1].into_iter(), &[database(7)]), 8);
    }
}
