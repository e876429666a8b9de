//! Label selectors, as `kubectl get -l` takes them: `app=web,tier!=db,zone in (a,b),canary,!legacy,size>2`.

use std::str::FromStr;

use etcd_datadir::Version;
use phrase::Say;
use serde_json::Value;

use crate::Keyring;
use crate::decode::{DecodeError, decode_metadata};

/// Requirements that must all hold.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LabelSelector(Vec<(String, Test)>);

#[derive(Debug, Clone, PartialEq, Eq)]
enum Test {
    Exists,
    Absent,
    In(Vec<String>),
    NotIn(Vec<String>),
    Above(i64),
    Below(i64),
}

/// A requirement that cannot be parsed.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
#[say(
    "invalid label selector `{0}`: expected KEY, !KEY, KEY=VALUE, KEY!=VALUE, KEY in (A,B) or KEY notin (A,B)"
)]
pub struct SelectorError(String);

impl FromStr for LabelSelector {
    type Err = SelectorError;

    fn from_str(text: &str) -> Result<LabelSelector, SelectorError> {
        let mut is_in_set = false;
        let parts = text.split(|letter| {
            is_in_set = letter == '(' || (is_in_set && letter != ')');
            letter == ',' && !is_in_set
        });
        let parts = parts.map(str::trim).filter(|_| !text.trim().is_empty());
        let parsed = parts.map(|part| requirement(part).ok_or_else(|| SelectorError(part.into())));
        parsed.collect::<Result<_, _>>().map(LabelSelector)
    }
}

impl LabelSelector {
    /// Returns whether a stored value has the labels.
    pub fn selects(&self, version: &Version, keyring: &Keyring) -> Result<bool, DecodeError> {
        let value = keyring.decrypt(&version.key, version.value.as_deref().unwrap_or_default())?;
        Ok(self.matches(&decode_metadata(&value)?.json()["metadata"]["labels"]))
    }

    fn matches(&self, labels: &Value) -> bool {
        self.0.iter().all(|(key, test)| {
            let value = labels[key].as_str();
            let is_among = |set: &[String]| set.iter().any(|it| Some(it.as_str()) == value);
            let number = value.and_then(|value| value.parse::<i64>().ok());
            match test {
                Test::Exists => value.is_some(),
                Test::Absent => value.is_none(),
                Test::In(set) => is_among(set),
                Test::NotIn(set) => !is_among(set),
                Test::Above(bound) => number.is_some_and(|number| number > *bound),
                Test::Below(bound) => number.is_some_and(|number| number < *bound),
            }
        })
    }
}

fn requirement(text: &str) -> Option<(String, Test)> {
    let negated = text.strip_prefix('!').map(str::trim_start);
    let text = negated.unwrap_or(text);
    let (key, rest) =
        text.split_at(text.find(|it| !is_of_name(it) && it != '/').unwrap_or(text.len()));
    let rest = rest.trim_start();
    let (operator, operand) = ["==", "=", "!=", ">", "<", "in", "notin", ""]
        .iter()
        .find_map(|it| Some((*it, rest.strip_prefix(it)?.trim())))?;
    let set = || values(operand.strip_prefix('(')?.strip_suffix(')')?);
    let check = match (negated, operator) {
        (None, "") if operand.is_empty() => Test::Exists,
        (Some(_), "") if operand.is_empty() => Test::Absent,
        (None, "==" | "=") => Test::In(values(operand)?),
        (None, "!=") => Test::NotIn(values(operand)?),
        (None, ">") => Test::Above(operand.parse().ok()?),
        (None, "<") => Test::Below(operand.parse().ok()?),
        (None, "in") => Test::In(set()?),
        (None, "notin") => Test::NotIn(set()?),
        _ => return None,
    };
    (!key.is_empty()).then(|| (key.into(), check))
}

fn values(list: &str) -> Option<Vec<String>> {
    let values = list.split(',').map(str::trim);
    values.map(|value| value.chars().all(is_of_name).then(|| value.into())).collect()
}

fn is_of_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || "-_.".contains(letter)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selects(selector: &str) -> Option<bool> {
        let labels = serde_json::json!({ "app": "web", "a.test/size": "3", "empty": "" });
        Some(selector.parse::<LabelSelector>().ok()?.matches(&labels))
    }

    #[test]
    fn label_selector_has_the_operators_of_kubectl() {
        let true_ones = [
            "",
            "app=web",
            "app == web",
            "tier!=db",
            "app in (db, web),empty",
            "!tier",
            "tier notin (a)",
            "a.test/size>2",
            "empty=",
        ];
        for selector in true_ones {
            assert_eq!(selects(selector), Some(true), "{selector}");
        }
        for selector in [
            "app=db",
            "app!=web",
            "app,tier",
            "!app",
            "app notin(web)",
            "a.test/size<3",
            "app>1",
            "tier=",
        ] {
            assert_eq!(selects(selector), Some(false), "{selector}");
        }
        for selector in [
            "=web",
            "app=a=b",
            "app in web",
            "app in (a",
            "app,",
            "!app=web",
            "app web",
            "a>b",
            "é",
        ] {
            assert_eq!(selects(selector), None, "{selector}");
        }
    }
}
