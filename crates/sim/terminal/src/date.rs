//! The program `date`, which prints the simulated time in UTC, as the servers' logs do.

use etcd_output::log::timestamp;
use shell::{Call, Output, unavailable};
use sim::scenario::SECOND_NS;

use crate::host::{Failure, Host};

/// The Unix time of Thursday, 1 January 2026, when every run begins.
const FIRST_SECOND: u64 = 1_767_225_600;
const WEEKDAYS: [&str; 7] = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"];

pub(crate) fn date(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let lacks = |what: &str| Failure::Lacks(unavailable(&format!("date {what}")));
    let words: Vec<&str> =
        call.arguments.iter().map(String::as_str).filter(|word| *word != "-u").collect();
    let format = match words[..] {
        [] => "%a %b %e %T %Z %Y",
        [format] if format.starts_with('+') => &format[1..],
        _ => return Err(lacks(&words.join(" "))),
    };
    let (mut text, mut letters) = (String::new(), format.chars());
    while let Some(letter) = letters.next() {
        match (letter == '%').then(|| letters.next().unwrap_or('%')) {
            Some(letter) => {
                text +=
                    &field(letter, host.now_ns()).ok_or_else(|| lacks(&format!("%{letter}")))?;
            }
            None => text.push(letter),
        }
    }
    output.line(&text);
    Ok(())
}

fn field(letter: char, now_ns: u64) -> Option<String> {
    // `2026-01-01T00:00:00.000000Z`
    let (stamp, days) = (timestamp(now_ns), now_ns / SECOND_NS / 86_400);
    let range = match letter {
        'F' => 0..10,
        'Y' => 0..4,
        'm' => 5..7,
        'd' => 8..10,
        'T' => 11..19,
        'H' => 11..13,
        'M' => 14..16,
        'S' => 17..19,
        'a' => return Some(WEEKDAYS[usize::try_from(days % 7).ok()?].to_owned()),
        'b' => return Some("Jan".to_owned()),
        'e' => return Some(format!("{:2}", days + 1)),
        's' => return Some((FIRST_SECOND + now_ns / SECOND_NS).to_string()),
        'N' => return Some(format!("{:09}", now_ns % SECOND_NS)),
        'Z' => return Some("UTC".to_owned()),
        '%' => return Some("%".to_owned()),
        _ => return None,
    };
    Some(stamp[range].to_owned())
}
