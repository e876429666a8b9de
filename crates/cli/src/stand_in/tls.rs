//! Turns etcd's TLS flags into a TLS configuration.

use std::path::PathBuf;

use ::serve::terminal::warn;
use ::serve::{KeyFiles, Tls, TlsOptions};

use super::data_dir::Owner;
use super::flags::Flags;
use super::urls;

const TLS12: &str = "TLS1.2";
const TLS13: &str = "TLS1.3";
/// The folder in the data directory for the files of `--auto-tls`.
const FIXTURES: &str = "fixtures/client";

/// Returns the configuration, or `None` if no client URL needs one. Like etcd, this then reads no file.
pub(super) fn configure(flags: &Flags) -> Result<Option<Tls>, String> {
    let (allows_tls12, allows_tls13) = versions(flags)?;
    let (certificate, key) = (path(flags, "cert-file"), path(flags, "key-file"));
    let Some(url) = urls::first_with_tls(flags) else {
        if certificate.is_some() || key.is_some() || flags.is_true("client-cert-auth") {
            warn("ignoring the TLS flags, because no client URL has the scheme https or unixs");
        }
        return Ok(None);
    };
    let (mut trusted_ca_file, mut names_users) =
        (path(flags, "trusted-ca-file"), flags.is_true("client-cert-auth"));
    let key_files = match (certificate, key) {
        (Some(certificate), Some(key)) => KeyFiles { certificate, key },
        (None, None) if flags.is_true("auto-tls") => {
            if trusted_ca_file.take().is_some() | std::mem::take(&mut names_users) {
                warn("as in etcd, --auto-tls ignores --trusted-ca-file and --client-cert-auth");
            }
            self_signed(flags)?
        }
        _ => {
            return Err(format!(
                "TLS key/cert (--cert-file, --key-file) must be provided for client url {url}"
            ));
        }
    };
    if names_users && trusted_ca_file.is_none() {
        return Err("--client-cert-auth needs --trusted-ca-file: the stand-in does not use the system's CAs".to_owned());
    }
    let options = TlsOptions {
        key_files,
        trusted_ca_file,
        names_users,
        crl_file: path(flags, "client-crl-file"),
        allowed_hostnames: flags.list("client-cert-allowed-hostname"),
        allows_tls12,
        allows_tls13,
        cipher_suites: flags.list("cipher-suites"),
    };
    Tls::new(options).map(Some)
}

/// Returns whether TLS 1.2 and TLS 1.3 are allowed.
fn versions(flags: &Flags) -> Result<(bool, bool), String> {
    let version = |name, default| match flags.text(name).as_str() {
        "" => Ok(default),
        TLS12 => Ok(TLS12),
        TLS13 => Ok(TLS13),
        other => Err(format!(
            "--{name}: unexpected TLS version {other:?} (must be one of: {TLS12}, {TLS13})"
        )),
    };
    match (version("tls-min-version", TLS12)?, version("tls-max-version", TLS13)?) {
        (TLS13, TLS12) => {
            Err(format!("min version ({TLS13}) is greater than max version ({TLS12})"))
        }
        (TLS13, _) if !flags.list("cipher-suites").is_empty() => {
            Err(format!("cipher suites cannot be configured when only {TLS13} is enabled"))
        }
        (min, max) => Ok((min == TLS12, max == TLS13)),
    }
}

fn self_signed(flags: &Flags) -> Result<KeyFiles, String> {
    let years = flags.nonzero("self-signed-cert-validity").and_then(|years| years.try_into().ok());
    let years = years.ok_or("--self-signed-cert-validity: expected 1 to 255 years")?;
    let root = std::path::PathBuf::from(flags.data_dir());
    let owner =
        Owner::of(&root).map_err(|error| format!("--auto-tls: {}: {error}", root.display()))?;
    let paths = ["fixtures", FIXTURES, "fixtures/client/cert.pem", "fixtures/client/key.pem"];
    let new: Vec<PathBuf> =
        paths.iter().map(|path| root.join(path)).filter(|path| !path.exists()).collect();
    let files = KeyFiles::self_signed(&root.join(FIXTURES), urls::listening_hosts(flags), years)?;
    for path in &new {
        owner.give(path);
    }
    Ok(files)
}

fn path(flags: &Flags, name: &str) -> Option<PathBuf> {
    flags.given(name).filter(|path| !path.is_empty()).map(PathBuf::from)
}
