//! The password that a client needs to resume its session.

use crate::random::Random;

/// Bytes of a password.
pub const PASSWORD_BYTES: usize = 16;

/// A session password. It is derived from the session ID, so every ensemble member can check it.
pub type Password = [u8; PASSWORD_BYTES];

/// The constant that all servers share, published in ZooKeeper's source.
const SECRET: i64 = 0xb341_5c00;

/// The password of a session.
pub fn of(session: i64) -> Password {
    let mut password = [0; PASSWORD_BYTES];
    Random::new(session ^ SECRET).fill(&mut password);
    password
}

/// Whether a client knows the password of a session.
pub(crate) fn is_right(session: i64, password: &[u8]) -> bool {
    session != 0 && password == of(session)
}
