//! Tab completion for the console prompt: commands, servers, flags and keys.

use sim_view::Node;

use web_protocol::Usage;

/// Maximum number of suggestions.
pub(crate) const OFFERS_MAX: usize = 6;

/// Returns the completions of the last word of `draft`, as whole words.
pub(crate) fn offers(
    draft: &str,
    verbs: &[Usage],
    servers: &[Node],
    keys: &[String],
) -> Vec<String> {
    let mut found = all_offers(draft, verbs, servers, keys);
    found.truncate(OFFERS_MAX);
    found
}

fn all_offers(draft: &str, verbs: &[Usage], servers: &[Node], keys: &[String]) -> Vec<String> {
    let (before, word) = split(draft);
    let mut found = candidates(before, verbs, servers, keys);
    found.retain(|candidate| candidate.starts_with(word) && candidate != word);
    found.dedup();
    found
}

/// Returns the programs of a terminal, whose operands are completed like keys: with its files and variables.
pub(crate) fn with_names(programs: &[Usage]) -> Vec<Usage> {
    let with_names = |Usage { name, usage }: &Usage| Usage {
        name: name.clone(),
        usage: usage.replace(" · ", " KEY · ") + " KEY",
    };
    programs.iter().map(with_names).collect()
}

/// Replaces the draft's last word with a completion and a trailing space.
pub(crate) fn complete(draft: &str, offer: &str) -> String {
    let (before, _) = split(draft);
    format!("{before}{offer} ")
}

/// Applies Tab: inserts the only completion, or the longest common prefix.
pub(crate) fn tab(
    draft: &str,
    verbs: &[Usage],
    servers: &[Node],
    keys: &[String],
) -> Option<String> {
    let offers = all_offers(draft, verbs, servers, keys);
    if let [only] = offers.as_slice() {
        return Some(complete(draft, only));
    }
    let (before, word) = split(draft);
    let shared = offers.iter().skip(1).fold(offers.first()?.as_str(), |shared, offer| {
        let same = shared.chars().zip(offer.chars()).take_while(|(a, b)| a == b);
        &shared[..same.map(|(a, _)| a.len_utf8()).sum()]
    });
    (shared.len() > word.len()).then(|| format!("{before}{shared}"))
}

fn split(draft: &str) -> (&str, &str) {
    draft.split_at(draft.rfind(char::is_whitespace).map_or(0, |space| space + 1))
}

fn candidates(before: &str, verbs: &[Usage], servers: &[Node], keys: &[String]) -> Vec<String> {
    let names = || verbs.iter().map(|verb| verb.name.clone()).collect();
    // In a shell line, a command also starts after these, and options may precede its name.
    let is_partition = before.trim_start().starts_with("partition");
    let command =
        before.rsplit(|sign| "|;(&".contains(sign) && !is_partition).next().unwrap_or_default();
    let mut words = command.split_whitespace().filter(|word| !word.starts_with('-'));
    let Some(mut verb) = words.next() else { return names() };
    // Skip the prefixes `on SERVER` and `as CLIENT`.
    while ["on", "as"].contains(&verb) && words.next().is_some() {
        match words.next() {
            None => return names(),
            Some(next) => verb = next,
        }
    }
    let mut offered = Vec::new();
    for usage in
        verbs.iter().filter(|known| known.name == verb).flat_map(|known| known.usage.split(" · "))
    {
        let mut form = usage.split_whitespace();
        let mut fixed = || form.next().filter(|word| is_plain(word));
        fixed();
        if words.clone().all(|typed| fixed().is_none_or(|fixed| fixed == typed)) {
            match fixed() {
                Some(fixed) => offered.push(fixed.to_owned()),
                None => after(usage, servers, keys, &mut offered),
            }
        }
    }
    offered
}

/// Returns the words that can come next in any form of a command.
fn after(usage: &str, servers: &[Node], keys: &[String], offered: &mut Vec<String>) {
    if usage.contains("SERVER") {
        offered.extend(servers.iter().map(ToString::to_string));
        offered.extend(named(usage, &["leader", "all", "existing"]));
    }
    // `PATH` can also mean a file on a server's disk.
    if usage.contains("KEY") || usage.contains("PATH") && !usage.contains("SERVER") {
        offered.extend(keys.iter().cloned());
    }
    offered.extend(flags(usage));
}

fn named(usage: &str, words: &[&str]) -> Vec<String> {
    let has = |word: &&&str| usage.split(['|', ' ', '[', ']']).any(|part| part == **word);
    words.iter().filter(has).map(ToString::to_string).collect()
}

fn flags(usage: &str) -> impl Iterator<Item = String> {
    let parts = usage.split(['[', ']', ' ', '|']);
    let is_flag = |part: &&str| part.starts_with("--") || part.starts_with('-') && part.len() == 2;
    parts.filter(is_flag).map(|flag| match flag.split_once('=') {
        Some((name, _)) => format!("{name}="),
        None => flag.to_owned(),
    })
}

fn is_plain(word: &str) -> bool {
    !word.starts_with('-')
        && word.chars().all(|letter| letter.is_ascii_lowercase() || letter == '-')
}

#[cfg(test)]
mod tests {
    use sim::engine::ENGINES;

    use super::*;

    fn servers() -> Vec<Node> {
        vec![Node(1), Node(2), Node(3)]
    }

    fn usages() -> Vec<Usage> {
        web_worker::usages(ENGINES[0])
    }

    #[test]
    fn each_engine_has_its_own_commands() {
        let verbs = web_worker::usages(ENGINES[1]);
        let paths = ["/config".to_owned()];
        assert_eq!(offers("as worker cre", &verbs, &servers(), &[]), ["create"]);
        assert_eq!(tab("get -s /co", &verbs, &servers(), &paths), Some("get -s /config ".into()));
        assert_eq!(offers("setquota -", &verbs, &servers(), &[]), ["-n", "-b", "-N", "-B"]);
    }

    #[test]
    fn the_first_word_is_a_verb() {
        assert_eq!(offers("cr", &usages(), &servers(), &[]), ["crash"]);
        assert_eq!(tab("cr", &usages(), &servers(), &[]), Some("crash ".into()));
    }

    #[test]
    fn a_server_follows_where_the_grammar_wants_one() {
        assert!(offers("crash ", &usages(), &servers(), &[]).contains(&"n2".to_owned()));
        assert!(offers("crash l", &usages(), &servers(), &[]).contains(&"leader".to_owned()));
        assert_eq!(offers("on n2 ge", &usages(), &servers(), &[]), ["get"]);
    }

    #[test]
    fn keys_and_flags_follow_a_read() {
        let keys = ["greeting".to_owned()];
        assert_eq!(tab("get gr", &usages(), &servers(), &keys), Some("get greeting ".into()));
        assert_eq!(offers("get greeting --re", &usages(), &servers(), &keys), ["--rev"]);
    }

    #[test]
    fn forms_of_a_command_are_offered_first_and_then_what_follows_in_that_form() {
        let first = offers("member ", &usages(), &servers(), &[]);
        assert!(
            ["list", "add", "remove"].iter().all(|form| first.contains(&(*form).to_owned())),
            "{first:?}"
        );
        assert_eq!(offers("member list ", &usages(), &servers(), &[]), Vec::<String>::new());
        assert!(
            offers("member add n3 ", &usages(), &servers(), &[]).contains(&"--learner".to_owned())
        );
        assert_eq!(offers("expect wa", &usages(), &servers(), &[]), ["watch", "waiting"]);
        let received = offers("expect watch ", &usages(), &servers(), &[]);
        assert_eq!(received, ["put", "del", "revision", "compacted", "complete"]);
        assert_eq!(offers("restart n2 e", &usages(), &servers(), &[]), ["existing"]);
    }

    #[test]
    fn tab_goes_as_far_as_all_offers_agree() {
        let keys = ["user/1".to_owned(), "user/2".to_owned()];
        assert_eq!(tab("get u", &usages(), &servers(), &keys), Some("get user/".into()));
        assert_eq!(tab("get user/", &usages(), &servers(), &keys), None);
    }
}
