//! TLS for the listeners of a stand-in, under the rules of etcd's flags.
//!
//! The files are checked at startup. As in etcd, the certificate, its key and the revocation list are read again for
//! each connection, so they can be replaced while the server runs.
//!
//! Source: etcd release-3.5, `client/pkg/transport/{listener,listener_tls}.go`.

mod cipher_suites;
mod client_certificates;
mod files;
mod self_signed;
mod x509;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use rustls::crypto::ring;
use rustls::pki_types::CertificateDer;
use rustls::server::WebPkiClientVerifier;
use rustls::version::{TLS12, TLS13};
use rustls::{AlertDescription, CertificateError, ServerConfig};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use client_certificates::Verifier;
pub use files::KeyFiles;
use x509::Certificate;

/// The values of etcd's TLS flags.
#[derive(Clone, Debug)]
pub struct TlsOptions {
    /// `--cert-file` and `--key-file`.
    pub key_files: KeyFiles,
    /// `--trusted-ca-file`. If it is set, every client needs a certificate.
    pub trusted_ca_file: Option<PathBuf>,
    /// `--client-cert-auth`: whether the Common Name of a client's certificate names its user.
    pub names_users: bool,
    /// `--client-crl-file`.
    pub crl_file: Option<PathBuf>,
    /// `--client-cert-allowed-hostname`. If there are any, a client's certificate must be valid for one of them.
    pub allowed_hostnames: Vec<String>,
    /// Whether clients may use TLS 1.2.
    pub allows_tls12: bool,
    /// Whether clients may use TLS 1.3.
    pub allows_tls13: bool,
    /// `--cipher-suites`, by Go's names. They restrict only TLS 1.2, and an empty list allows all.
    pub cipher_suites: Vec<String>,
}

/// A checked TLS configuration.
#[derive(Clone)]
pub struct Tls {
    acceptor: TlsAcceptor,
    names_users: bool,
    crl_file: Option<PathBuf>,
}

impl Tls {
    /// Reads the files. An error message names the flag and the file.
    pub fn new(options: TlsOptions) -> Result<Tls, String> {
        options.key_files.read()?;
        options.crl_file.as_deref().map(files::revoked_serials).transpose()?;
        #[expect(
            deprecated,
            reason = "only for its lack of post-quantum algorithms, which tests do not need"
        )]
        let mut provider = ring::default_provider();
        cipher_suites::restrict(&mut provider.cipher_suites, &options.cipher_suites)?;
        let provider = Arc::new(provider);
        let verifier = match &options.trusted_ca_file {
            Some(path) => Arc::new(Verifier::new(path, &options.allowed_hostnames, &provider)?),
            None => WebPkiClientVerifier::no_client_auth(),
        };
        let versions =
            [options.allows_tls12.then_some(&TLS12), options.allows_tls13.then_some(&TLS13)];
        let mut config = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&versions.into_iter().flatten().collect::<Vec<_>>())
            .map_err(|_| "--cipher-suites: the stand-in needs an ECDHE suite with GCM or CHACHA20")?
            .with_client_cert_verifier(verifier)
            .with_cert_resolver(Arc::new(options.key_files));
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        let TlsOptions { names_users, crl_file, .. } = options;
        Ok(Tls { acceptor: Arc::new(config).into(), names_users, crl_file })
    }

    /// Runs the handshake. Returns the stream, and the user that the client's certificate names, if any.
    pub(crate) async fn accept<S: AsyncRead + AsyncWrite + Unpin>(
        &self,
        stream: S,
    ) -> Result<(TlsStream<S>, Option<String>), String> {
        let stream = self.acceptor.accept(stream).await.map_err(|error| explain(&error))?;
        let user = self.admit(stream.get_ref().1.peer_certificates().unwrap_or_default())?;
        Ok((stream, user))
    }

    /// Checks for revocation after the handshake, because a resumed session skips the verifier.
    fn admit(&self, chain: &[CertificateDer<'_>]) -> Result<Option<String>, String> {
        let chain: Option<Vec<_>> = chain.iter().map(|der| Certificate::parse(der)).collect();
        let chain = chain.ok_or("the client's certificate is malformed")?;
        if let Some(path) = &self.crl_file {
            let revoked = files::revoked_serials(path)?;
            if chain.iter().any(|certificate| revoked.contains(&certificate.serial)) {
                return Err("the client's certificate is revoked".to_owned());
            }
        }
        let user = chain.into_iter().next().map(|leaf| leaf.common_name);
        match user.filter(|user| self.names_users && !user.is_empty()) {
            // The name must fit on one line of the recording.
            Some(user) if user.contains(char::is_control) => {
                Err("the Common Name of the client's certificate has a control character"
                    .to_owned())
            }
            user => Ok(user),
        }
    }
}

/// Returns why a handshake failed, and what to do about the common causes.
fn explain(error: &io::Error) -> String {
    use rustls::Error::{AlertReceived, InvalidCertificate, NoCertificatesPresented};

    let text = match error.get_ref().and_then(|error| error.downcast_ref()) {
        Some(NoCertificatesPresented) => {
            "the client sent no certificate, which --trusted-ca-file requires"
        }
        Some(InvalidCertificate(CertificateError::UnknownIssuer)) => {
            "the client's certificate is not signed by a CA in --trusted-ca-file"
        }
        Some(InvalidCertificate(CertificateError::NotValidForName)) => {
            "the client's certificate is not valid for a name in --client-cert-allowed-hostname"
        }
        Some(error) if client_certificates::is(error, &webpki::Error::UnsupportedCertVersion) => {
            "the client's certificate is X.509 version 1, which the stand-in cannot verify; issue it with an \
             extension, such as extendedKeyUsage=clientAuth"
        }
        Some(error) if client_certificates::is(error, &webpki::Error::CaUsedAsEndEntity) => {
            "the client's certificate is a CA that is not in --trusted-ca-file"
        }
        Some(InvalidCertificate(
            CertificateError::UnsupportedSignatureAlgorithmContext { .. }
            | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. },
        )) => {
            "the stand-in cannot verify the signature on the client's certificate; sign it with SHA-256 or SHA-384"
        }
        Some(error)
            if client_certificates::is(error, &webpki::Error::UnsupportedCriticalExtension) =>
        {
            "the client's certificate has a critical extension that the stand-in cannot check, such as \
             certificatePolicies; issue it without `critical`"
        }
        Some(AlertReceived(AlertDescription::UnknownCA | AlertDescription::BadCertificate)) => {
            "the client does not accept the certificate in --cert-file"
        }
        _ => return error.to_string(),
    };
    text.to_owned()
}
