//! The challenges and exercises of the course, which the program contains.

/// Lists the scenarios of a folder, each with its name.
macro_rules! scenarios {
    ($folder:literal: $($name:literal),*) => {
        &[$(($name, include_str!(concat!("../../../www/scenarios/", $folder, "/", $name, ".scn")))),*]
    };
}

pub(crate) const EXERCISES: &[(&str, &str)] = scenarios!("exercise":
    "member-down",
    "will-not-start",
    "writes-refused",
    "slow-writes",
    "no-leader",
    "nothing-answers",
    "missing-keys",
    "two-answers"
);

const CHALLENGES: &[(&str, &str)] = scenarios!("challenge":
    "take-the-lead",
    "timed-out",
    "two-of-five",
    "ok-means-ok",
    "one-new-disk",
    "no-appends",
    "the-watcher",
    "old-news",
    "two-leaders",
    "figure-8",
    "two-owners",
    "dead-owner"
);

/// Returns the text of a challenge or exercise. Its name may start as its address does, with `challenge/` or `exercise/`.
pub(crate) fn named(name: &str) -> Option<&'static str> {
    let within = |folder: &str, all: &[(&str, &'static str)]| {
        let name = name.strip_prefix(folder).unwrap_or(name);
        all.iter().find(|(own, _)| *own == name).map(|(_, text)| *text)
    };
    within("challenge/", CHALLENGES).or_else(|| within("exercise/", EXERCISES))
}

#[cfg(test)]
mod tests {
    #[test]
    fn course_has_every_challenge_and_exercise_of_its_chapters() {
        let gallery = include_str!("../../../www/gallery.txt");
        let chapters = gallery.split("\n= ").next().unwrap();
        let names = chapters.lines().filter_map(|line| line.split(' ').next());
        let names: Vec<&str> = names.filter(|name| name.contains('/')).collect();
        assert_eq!(names.len(), super::CHALLENGES.len() + super::EXERCISES.len());
        for name in names {
            let text = super::named(name).unwrap_or_else(|| panic!("{name}"));
            assert!(sim::Scenario::parse(text).unwrap().challenge.is_some(), "{name}");
        }
    }
}
