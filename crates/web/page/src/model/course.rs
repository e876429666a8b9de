//! The course: its chapters, the order of its lessons and challenges, and which of them the user has finished.

use ordered::Set;

use super::scenarios::{Listing, Scenario};

/// The names of the finished lessons and challenges.
pub(crate) type Finished = Set<String>;

/// Returns the lessons and challenges of each chapter.
pub(crate) fn chapters(all: &[Scenario]) -> impl Iterator<Item = &[Scenario]> {
    let groups = all.chunk_by(|one, next| one.group == next.group);
    groups.filter(|group| group[0].listing == Listing::Course)
}

/// Returns each lesson with its number, such as `1.3`.
pub(crate) fn lessons(all: &[Scenario]) -> impl Iterator<Item = (String, &Scenario)> {
    (1..).zip(chapters(all)).flat_map(|(chapter, items): (u32, _)| {
        let lessons = (1_u32..).zip(items.iter().filter(|one| !one.is_challenge()));
        lessons.map(move |(number, lesson)| (format!("{chapter}.{number}"), lesson))
    })
}

/// Returns what *Continue* opens: the first unfinished lesson, or else the first unfinished challenge.
pub(crate) fn unfinished<'a>(all: &'a [Scenario], finished: &Finished) -> Option<&'a Scenario> {
    let open = chapters(all).flatten().filter(|one| !finished.contains(&one.name));
    open.min_by_key(|one| one.is_challenge())
}

/// Returns what follows a lesson, a challenge or a story of the library: the next of its kind. A chapter leads back to
/// the course map, which shows its challenges.
pub(crate) fn sequel<'a>(all: &'a [Scenario], current: &Scenario) -> Option<&'a Scenario> {
    let kind = |one: &Scenario| (one.listing, one.is_challenge());
    let mut later = all.iter().skip_while(|one| one.name != current.name).skip(1);
    let next = later.find(|one| one.minutes > 0 && kind(one) == kind(current))?;
    (next.listing != Listing::Course || next.group == current.group).then_some(next)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::scenarios::parse;

    const SITE: &str = "== + One\n=== a 1\n#\n=== challenge/x 5\n#\n== + Two\n=== b 1\n#\n=== c 1\n#\n\
                        == = Other\n=== d 1\n#\n=== e\n#\n";

    #[test]
    fn course_numbers_its_lessons_and_not_its_challenges() {
        let all = parse(SITE);
        let numbered: Vec<String> =
            lessons(&all).map(|(at, one)| format!("{at} {}", one.name)).collect();
        assert_eq!(numbered, ["1.1 a", "2.1 b", "2.2 c"]);
        let next = |at: usize| sequel(&all, &all[at]).map(|one| one.name.as_str());
        assert_eq!([0, 1, 2, 3, 4].map(next), [None, None, Some("c"), None, None]);
    }

    #[test]
    fn course_continues_with_lessons_before_challenges() {
        let all = parse(SITE);
        let after = |names: &[&str]| {
            let finished = names.iter().map(|name| (*name).to_owned()).collect();
            unfinished(&all, &finished).map_or_default(|one| one.name.clone())
        };
        assert_eq!([after(&[]), after(&["a", "c"])], ["a", "b"]);
        assert_eq!(
            [after(&["a", "b", "c"]), after(&["a", "b", "c", "challenge/x"])],
            ["challenge/x", ""]
        );
    }
}
