//! Converts one JSON token to a scalar as Go's `protojson` does.

use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use base64::{Engine as _, alphabet};
use prost_reflect::{FieldDescriptor, Kind, Value};

use super::tokens::Token;

/// The digits of `u64::MAX`. Go rejects an exponent that gives more, even if the first digits are zeros.
const DIGITS_MAX: usize = 20;

/// Reads the value of a field, except for a message or the name of an enum value.
#[expect(clippy::wildcard_enum_match_arm, reason = "requests have no fields of other types")]
pub(super) fn read(field: &FieldDescriptor, token: &Token<'_>) -> Result<Value, String> {
    let string = token.string.as_deref();
    let number = string.unwrap_or(token.text);
    let (name, value) = match field.kind() {
        Kind::Bool => ("bool", token.text.parse().ok().map(Value::Bool)),
        Kind::Int64 => ("int64", integer(number).map(Value::I64)),
        Kind::Uint64 => ("uint64", integer(number).map(Value::U64)),
        Kind::Enum(_) => ("enum", integer(token.text).map(Value::EnumNumber)),
        Kind::String => ("string", token.string.clone().map(Value::String)),
        Kind::Bytes => ("bytes", string.and_then(bytes).map(|bytes| Value::Bytes(bytes.into()))),
        other => unreachable!("no request has a field of type {other:?}"),
    };
    let (field, text) = (field.json_name(), token.text);
    value.ok_or_else(|| token.error(&format!("invalid value for {name} field {field}: {text}")))
}

/// The length decides whether padding is required or forbidden. Line breaks count in it, and are then ignored.
fn bytes(text: &str) -> Option<Vec<u8>> {
    let alphabet = if text.contains(['-', '_']) { alphabet::URL_SAFE } else { alphabet::STANDARD };
    let padding = if text.len().is_multiple_of(4) {
        DecodePaddingMode::RequireCanonical
    } else {
        DecodePaddingMode::RequireNone
    };
    let config = GeneralPurposeConfig::new()
        .with_decode_allow_trailing_bits(true)
        .with_decode_padding_mode(padding);
    GeneralPurpose::new(&alphabet, config).decode(text.replace(['\r', '\n'], "")).ok()
}

/// Reads a JSON number whose value is an integer. It uses no floats, which would round an ID.
fn integer<T: TryFrom<i128>>(text: &str) -> Option<T> {
    let (sign, unsigned) = text.strip_prefix('-').map_or((1, text), |rest| (-1, rest));
    let (mantissa, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, "0"));
    let exponent_digits = exponent.strip_prefix(['+', '-']).unwrap_or(exponent);
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|one| one.is_ascii_digit());
    let has_leading_zero = whole.len() > 1 && whole.starts_with('0');
    if has_leading_zero || ![whole, fraction, exponent_digits].into_iter().all(is_digits) {
        return None;
    }
    let magnitude = match (whole.trim_start_matches('0'), fraction.trim_end_matches('0')) {
        ("", "") => 0,
        (whole, fraction) => shifted(whole, fraction, exponent.parse().ok()?)?,
    };
    T::try_from(sign * magnitude).ok()
}

/// Moves the decimal point by `exponent` digits. Returns `None` if a fraction remains.
fn shifted(whole: &str, fraction: &str, exponent: isize) -> Option<i128> {
    let point = whole.len().checked_add_signed(exponent).filter(|point| *point <= DIGITS_MAX)?;
    let digits = format!("{:0<point$}", [whole, fraction].concat());
    let (integer, rest) = digits.split_at(point);
    integer.parse().ok().filter(|_| rest.bytes().all(|digit| digit == b'0'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn integers_may_have_a_fraction_or_an_exponent() {
        for text in ["10", "10.0", "1e1", "1E+1", "1e01", "0.1e2", "100e-1", "10.00e0"] {
            assert_eq!(integer(text), Some(10_i64), "{text}");
        }
        for text in ["0", "-0", "0.0", "-0.0e-5", "0e99999999999999999999"] {
            assert_eq!(integer(text), Some(0_u64), "{text}");
        }
    }

    #[test]
    fn integers_have_the_syntax_of_json() {
        let texts = ["", "-", "+1", "01", "-01", " 1", "1 ", "1.", ".5e1", "1e", "1e+", "1e+-1"];
        for text in texts.into_iter().chain(["--1", "0x1", "1_0", "1,0", "NaN", "true", "１"]) {
            assert_eq!(integer::<i64>(text), None, "{text}");
        }
    }

    #[test]
    fn integers_are_exact() {
        assert_eq!(integer("9007199254740993.0"), Some(9_007_199_254_740_993_i64));
        assert_eq!(integer("-9.223372036854775808e18"), Some(i64::MIN));
        assert_eq!(integer("1.8446744073709551615e19"), Some(u64::MAX));
        let outside = ["9223372036854775808.0", "-9223372036854775809", "1e19", "1e999999999"];
        for text in outside.into_iter().chain(["1.5", "1e-1", "1e-9", "1.00000000000000000001"]) {
            assert_eq!(integer::<i64>(text), None, "{text}");
        }
    }
}
