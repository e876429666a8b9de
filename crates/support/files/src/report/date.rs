//! Converts day numbers to calendar dates without using a clock.

use std::fmt;

/// Converts days since 1970-01-01 to a Gregorian (year, month, day). The calculation uses 400-year eras that start on
/// March 1, so that a leap day is the last day of its year.
pub fn date(days: i64) -> (i64, i64, i64) {
    let days = days + 719_468;
    let (era, day) = (days.div_euclid(146_097), days.rem_euclid(146_097));
    let year = (day - day / 1460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (365 * year + year / 4 - year / 100);
    let month = (5 * day + 2) / 153;
    let date = day - (153 * month + 2) / 5 + 1;
    let (month, next) = if month < 10 { (month + 3, 0) } else { (month - 9, 1) };
    (era * 400 + year + next, month, date)
}

/// Milliseconds since 1970, as Java prints a date: `Mon Jan 01 00:00:10 UTC 2024`.
#[derive(Debug, Clone, Copy)]
pub struct JavaDate(pub i64);

const DAYS: [&str; 7] = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"];
const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

impl fmt::Display for JavaDate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.0.div_euclid(1000);
        let (days, second) = (seconds.div_euclid(86_400), seconds.rem_euclid(86_400));
        let (year, month, day) = date(days);
        let of = |names: &[&'static str], at: i64| names[usize::try_from(at).unwrap_or(0)];
        let (week_day, month) = (of(&DAYS, days.rem_euclid(7)), of(&MONTHS, month - 1));
        let (hour, minute, second) = (second / 3600, second / 60 % 60, second % 60);
        write!(f, "{week_day} {month} {day:02} {hour:02}:{minute:02}:{second:02} UTC {year}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_print_as_in_java() {
        assert_eq!(JavaDate(1_704_067_210_999).to_string(), "Mon Jan 01 00:00:10 UTC 2024");
        assert_eq!(JavaDate(-1).to_string(), "Wed Dec 31 23:59:59 UTC 1969");
    }
}
