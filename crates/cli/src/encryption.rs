//! The option `--encryption-config` of the commands that decode Kubernetes objects.

use std::fs::File;
use std::io::Read as _;
use std::path::PathBuf;

use kubernetes::Keyring;
use kubernetes::decode::{CONFIGURATION_BYTES_MAX, DecodeError};

use crate::failure::Failure;

#[derive(Debug, clap::Args)]
#[group(skip)]
pub(crate) struct Arguments {
    /// Decrypt Kubernetes objects with the keys in the API server's --encryption-provider-config file.
    #[arg(long, value_name = "FILE")]
    encryption_config: Option<PathBuf>,
}

impl Arguments {
    pub(crate) fn is_given(&self) -> bool {
        self.encryption_config.is_some()
    }

    /// Reads the keys. Without the option there are none.
    pub(crate) fn keyring(&self) -> Result<Keyring, Failure> {
        let Some(path) = &self.encryption_config else { return Ok(Keyring::default()) };
        let mut bytes = Vec::new();
        File::open(path)
            .and_then(|file| file.take(CONFIGURATION_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
            .map_err(|error| Failure::Read { path: path.clone(), error })?;
        Keyring::parse(&bytes).map_err(|error| Failure::state(path.display().to_string(), &error))
    }
}

/// Describes a value that was not decoded, for a cell of a table.
pub(crate) fn summary(error: &DecodeError) -> String {
    match (error, error.encryption()) {
        (DecodeError::NotDecrypted(encryption, problem), _) => {
            format!("encrypted with {encryption}: {problem}")
        }
        (_, Some(encryption)) => format!("encrypted with {encryption}"),
        (_, None) => format!("cannot be decoded: {error}"),
    }
}

/// Describes a value that was not decoded, and names the option that would help.
pub(crate) fn explain(error: &DecodeError) -> String {
    let helps = matches!(error, DecodeError::Encrypted(it) if !it.is_kms());
    if helps { format!("{error}; pass --encryption-config") } else { error.to_string() }
}
