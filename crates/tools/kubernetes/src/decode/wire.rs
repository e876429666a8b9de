//! Splits a protobuf message into its fields, without a schema and without copying.

/// The wire type of integers and booleans.
pub(super) const VARINT: u8 = 0;
/// The wire type of strings, bytes and messages.
pub(super) const DELIMITED: u8 = 2;

/// The bytes are not a protobuf message.
#[derive(Debug, Clone, Copy)]
pub(super) struct Invalid;

/// The content of one field.
#[derive(Debug, Clone, Copy)]
pub(super) enum Content<'a> {
    Varint(u64),
    Delimited(&'a [u8]),
    /// Four or eight bytes. No Kubernetes type has such a field.
    Fixed(&'a [u8]),
}

impl Content<'_> {
    pub(super) fn wire_type(self) -> u8 {
        match self {
            Content::Varint(_) => VARINT,
            Content::Delimited(_) => DELIMITED,
            Content::Fixed([_, _, _, _]) => 5,
            Content::Fixed(_) => 1,
        }
    }
}

/// Yields the number and content of each field. It ends after the first error.
pub(super) fn fields(mut rest: &[u8]) -> impl Iterator<Item = Result<(u32, Content<'_>), Invalid>> {
    std::iter::from_fn(move || {
        let next = (!rest.is_empty()).then(|| field(&mut rest).ok_or(Invalid))?;
        if next.is_err() {
            rest = &[];
        }
        Some(next)
    })
}

fn field<'a>(rest: &mut &'a [u8]) -> Option<(u32, Content<'a>)> {
    let tag = varint(rest)?;
    let number = u32::try_from(tag >> 3).ok().filter(|number| *number > 0)?;
    let content = match tag & 7 {
        0 => Content::Varint(varint(rest)?),
        1 => Content::Fixed(rest.split_off(..8)?),
        2 => {
            let len = usize::try_from(varint(rest)?).ok()?;
            Content::Delimited(rest.split_off(..len)?)
        }
        5 => Content::Fixed(rest.split_off(..4)?),
        _ => return None,
    };
    Some((number, content))
}

/// Takes one varint from the start of `rest`.
pub(super) fn varint(rest: &mut &[u8]) -> Option<u64> {
    let mut number = 0;
    for shift in (0..64).step_by(7) {
        let byte = *rest.split_off_first()?;
        number |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(number);
        }
    }
    None
}
