//! Decrypts values with the keys of an `EncryptionConfiguration`.
//!
//! | provider | after the prefix |
//! |---|---|
//! | `aescbc` | IV of 16 bytes, AES-CBC with PKCS#7 padding |
//! | `aesgcm` | nonce of 12 bytes, AES-GCM; the etcd key is the additional data |
//! | `secretbox` | nonce of 24 bytes, XSalsa20-Poly1305 |
//!
//! A value's prefix selects the key, whatever `resources` lists. No error and no `Debug` output includes a key.

use std::borrow::Cow;
use std::fmt;

use aes::cipher::block_padding::Pkcs7;
use aes::cipher::consts::{U12, U16};
use aes::cipher::{BlockCipherDecrypt, BlockCipherEncrypt, BlockModeDecrypt as _};
use aes::cipher::{BlockSizeUser, KeyInit, KeyIvInit as _};
use aes::{Aes128, Aes192, Aes256};
use aes_gcm::AesGcm;
use aes_gcm::aead::{Aead as _, Payload};
use base64::Engine as _;
use base64::engine::general_purpose::{GeneralPurpose, PAD};
use crypto_secretbox::XSalsa20Poly1305;
use phrase::{Phrase, Say};
use serde_json::Value;

use super::{DecodeError, Encryption, may_be_object};
use crate::object::items;

/// The largest `EncryptionConfiguration` that is read.
pub const CONFIGURATION_BYTES_MAX: usize = 1 << 20;

const PROVIDERS: [&str; 3] = ["aescbc", "aesgcm", "secretbox"];

/// Go ignores the unused bits of the last character, which a typed key may have set.
const BASE64: GeneralPurpose =
    GeneralPurpose::new(&base64::alphabet::STANDARD, PAD.with_decode_allow_trailing_bits(true));

/// The user's keys. The default has none, and leaves values encrypted.
#[derive(Clone, Default)]
pub struct Keyring {
    /// `None` without a configuration.
    keys: Option<Vec<Key>>,
}

#[derive(Clone)]
struct Key {
    provider: &'static str,
    /// How the values that it encrypts start.
    prefix: String,
    secret: Vec<u8>,
}

/// Why a configuration did not decrypt a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Say)]
pub enum KeyProblem {
    /// No key has the provider and name.
    #[say("the EncryptionConfiguration has no such key")]
    Missing,
    /// The key has the name, but does not fit.
    #[say("the key of that name in the EncryptionConfiguration is wrong, or the value is damaged")]
    Wrong,
    /// The key is outside the configuration.
    #[say("only the KMS can decrypt it")]
    Kms,
}

/// Why a file is not a usable `EncryptionConfiguration`.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum ConfigurationError {
    /// The file exceeds [`CONFIGURATION_BYTES_MAX`].
    #[say("the file is larger than 1 MiB, so it is not an EncryptionConfiguration")]
    TooLarge,
    /// The file is not text.
    #[say("{0}")]
    Encoding(Phrase),
    /// The parser failed in this line. Its message could quote a key.
    #[say("line {0}: invalid YAML or JSON")]
    Syntax(u64),
    /// The file is another document.
    #[say("not an EncryptionConfiguration: expected `resources` with `providers`")]
    Kind,
    /// A key lacks its name, or its secret is unusable.
    #[say("key {position} of {provider}: expected a name, and a secret of {sizes} bytes in base64")]
    Key {
        /// The provider.
        provider: &'static str,
        /// Counted from 1.
        position: usize,
        /// The sizes that the provider accepts.
        sizes: &'static str,
    },
}

impl Keyring {
    /// Reads a configuration in YAML or JSON.
    pub fn parse(file: &[u8]) -> Result<Keyring, ConfigurationError> {
        if file.len() > CONFIGURATION_BYTES_MAX {
            return Err(ConfigurationError::TooLarge);
        }
        let document = document(&files::decode_text(file).map_err(ConfigurationError::Encoding)?)?;
        let resources = items(&document["resources"]);
        let entries: Vec<&Value> = resources.flat_map(|it| items(&it["providers"])).collect();
        if entries.is_empty() {
            return Err(ConfigurationError::Kind);
        }
        let mut keys = Vec::new();
        for (entry, provider) in entries.iter().flat_map(|it| PROVIDERS.map(|name| (it, name))) {
            for (key, position) in items(&entry[provider]["keys"]).zip(1..) {
                let sizes = if provider == "secretbox" { "32" } else { "16/24/32" };
                let invalid = ConfigurationError::Key { provider, position, sizes };
                keys.push(Key::read(provider, key).ok_or(invalid)?);
            }
        }
        Ok(Keyring { keys: Some(keys) })
    }

    /// Returns whether a configuration was read.
    pub fn is_configured(&self) -> bool {
        self.keys.is_some()
    }

    /// Returns the clear text of the value that is stored under an etcd key.
    pub fn decrypt<'a>(&self, key: &[u8], value: &'a [u8]) -> Result<Cow<'a, [u8]>, DecodeError> {
        let Some(encryption) = Encryption::of(value) else { return Ok(value.into()) };
        let Some(keys) = &self.keys else { return Err(DecodeError::Encrypted(encryption)) };
        let mut problem = if encryption.is_kms() { KeyProblem::Kms } else { KeyProblem::Missing };
        for one in keys {
            let Some(payload) = value.strip_prefix(one.prefix.as_bytes()) else { continue };
            // CBC has no authentication: one wrong key in 256 gives valid padding.
            match one.decrypt(key, payload).filter(|clear| may_be_object(clear)) {
                Some(clear) => return Ok(clear.into()),
                None => problem = KeyProblem::Wrong,
            }
        }
        Err(DecodeError::NotDecrypted(encryption, problem))
    }
}

impl fmt::Debug for Keyring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Keyring").finish_non_exhaustive()
    }
}

/// Returns the first document, which is all that the API server reads.
fn document(text: &str) -> Result<Value, ConfigurationError> {
    // YAML does not allow the tabs that JSON may have.
    serde_json::from_str(text).or_else(|_| match serde_saphyr::from_multiple(text) {
        Ok(documents) => Ok(documents.into_iter().next().unwrap_or_default()),
        Err(error) => Err(ConfigurationError::Syntax(error.location().map_or(1, |at| at.line()))),
    })
}

impl Key {
    fn read(provider: &'static str, key: &Value) -> Option<Key> {
        let name = key["name"].as_str()?;
        // Like the API server, accept the line breaks of `base64`.
        let secret = BASE64.decode(key["secret"].as_str()?.replace(['\r', '\n'], "")).ok()?;
        let fits =
            secret.len() == 32 || (provider != "secretbox" && matches!(secret.len(), 16 | 24));
        fits.then(|| Key { provider, prefix: format!("k8s:enc:{provider}:v1:{name}:"), secret })
    }

    fn decrypt(&self, etcd_key: &[u8], payload: &[u8]) -> Option<Vec<u8>> {
        match (self.provider, self.secret.len()) {
            ("secretbox", _) => self.secretbox(payload),
            (_, 16) => self.aes::<Aes128>(etcd_key, payload),
            (_, 24) => self.aes::<Aes192>(etcd_key, payload),
            _ => self.aes::<Aes256>(etcd_key, payload),
        }
    }

    fn aes<Aes>(&self, etcd_key: &[u8], payload: &[u8]) -> Option<Vec<u8>>
    where
        Aes: BlockSizeUser<BlockSize = U16> + BlockCipherEncrypt + BlockCipherDecrypt + KeyInit,
    {
        if self.provider == "aescbc" {
            let (iv, blocks) = payload.split_at_checked(16)?;
            let cipher = cbc::Decryptor::<Aes>::new_from_slices(&self.secret, iv).ok()?;
            return cipher.decrypt_padded_vec::<Pkcs7>(blocks).ok();
        }
        let (nonce, msg) = payload.split_first_chunk::<12>()?;
        let cipher = AesGcm::<Aes, U12>::new_from_slice(&self.secret).ok()?;
        cipher.decrypt(nonce.into(), Payload { msg, aad: etcd_key }).ok()
    }

    fn secretbox(&self, payload: &[u8]) -> Option<Vec<u8>> {
        use crypto_secretbox::aead::{Aead as _, KeyInit as _};
        let (nonce, sealed) = payload.split_first_chunk::<24>()?;
        XSalsa20Poly1305::new_from_slice(&self.secret).ok()?.decrypt(nonce.into(), sealed).ok()
    }
}
