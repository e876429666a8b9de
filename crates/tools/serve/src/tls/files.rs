//! Reads certificates, keys and revocation lists. Each error message names the flag and the file.

use std::fmt::Display;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::crypto::ring::sign::any_supported_type;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;

use super::x509::{self, Certificate};
use crate::notice::{self, Kind};

const FILE_BYTES_MAX: u64 = 16 << 20;

/// The PEM files with which a server identifies itself.
#[derive(Clone, Debug)]
pub struct KeyFiles {
    /// The server's certificate, followed by any intermediate certificates.
    pub certificate: PathBuf,
    /// The private key, as PKCS #1, PKCS #8 or SEC 1.
    pub key: PathBuf,
}

impl KeyFiles {
    pub(super) fn read(&self) -> Result<CertifiedKey, String> {
        let certificate = File { flag: "cert-file", path: &self.certificate };
        let file = File { flag: "key-file", path: &self.key };
        let chain = certificate.certificates()?;
        // rustls would compare the keys too, but it cannot read a version 1 certificate.
        let leaf = Certificate::parse(&chain[0])
            .ok_or_else(|| certificate.error("malformed certificate"))?;
        let key = PrivateKeyDer::from_pem_slice(&file.read()?)
            .map_err(|_| file.error("expected an unencrypted private key in PEM format"))?;
        let key = any_supported_type(&key).map_err(|_| {
            file.error("expected an RSA key of 2048 to 4096 bits, an ECDSA key on P-256 or P-384, or an Ed25519 key")
        })?;
        if key.public_key().is_some_and(|public| *public != leaf.public_key) {
            let other = self.certificate.display();
            return Err(
                file.error(format_args!("private key does not match public key in {other}"))
            );
        }
        Ok(CertifiedKey::new(chain, key))
    }
}

impl ResolvesServerCert for KeyFiles {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.read().map(Arc::new).map_err(|error| notice::print_limited(Kind::Tls, &error)).ok()
    }
}

/// Returns the serial numbers in a revocation list, which is PEM or DER. Like etcd, ignores its issuer and signature.
pub(super) fn revoked_serials(path: &Path) -> Result<Vec<Vec<u8>>, String> {
    let file = File { flag: "client-crl-file", path };
    let bytes = file.read()?;
    let list = CertificateRevocationListDer::from_pem_slice(&bytes);
    x509::revoked_serials(list.as_deref().unwrap_or(&bytes))
        .ok_or_else(|| file.error("expected a certificate revocation list in PEM or DER format"))
}

/// The file that a flag names.
pub(super) struct File<'a> {
    pub(super) flag: &'static str,
    pub(super) path: &'a Path,
}

impl File<'_> {
    /// Returns at least one certificate.
    pub(super) fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, String> {
        let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&self.read()?).collect();
        all.ok()
            .filter(|all| !all.is_empty())
            .ok_or_else(|| self.error("expected certificates in PEM format"))
    }

    pub(super) fn error(&self, problem: impl Display) -> String {
        format!("--{} {}: {problem}", self.flag, self.path.display())
    }

    fn read(&self) -> Result<Vec<u8>, String> {
        let metadata = fs::metadata(self.path).map_err(|error| self.error(error))?;
        // A pipe could block, and cannot be read again for each connection.
        if !metadata.is_file() || metadata.len() > FILE_BYTES_MAX {
            let limit = FILE_BYTES_MAX >> 20;
            return Err(self.error(format_args!("expected a regular file of at most {limit} MiB")));
        }
        fs::read(self.path).map_err(|error| self.error(error))
    }
}
