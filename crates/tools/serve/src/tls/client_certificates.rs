//! Verifies the certificates of clients during the handshake.

use std::path::Path;
use std::sync::Arc;

use rustls::client::danger::HandshakeSignatureValid;
use rustls::client::verify_server_name;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, RootCertStore,
    SignatureScheme,
};

use super::files::File;

/// The verifier of rustls, with three rules of etcd: a trusted CA's own certificate is a valid client certificate,
/// `anyExtendedKeyUsage` includes client authentication, and `--client-cert-allowed-hostname` restricts the names.
#[derive(Debug)]
pub(super) struct Verifier {
    chains: Arc<dyn ClientCertVerifier>,
    roots: Arc<RootCertStore>,
    provider: Arc<CryptoProvider>,
    trusted: Vec<CertificateDer<'static>>,
    allowed_names: Vec<ServerName<'static>>,
}

impl Verifier {
    pub(super) fn new(
        path: &Path,
        hostnames: &[String],
        provider: &Arc<CryptoProvider>,
    ) -> Result<Verifier, String> {
        let file = File { flag: "trusted-ca-file", path };
        let trusted = file.certificates()?;
        let mut roots = RootCertStore::empty();
        for certificate in &trusted {
            roots.add(certificate.clone()).map_err(|_| file.error("malformed certificate"))?;
        }
        let (roots, provider) = (Arc::new(roots), Arc::clone(provider));
        let chains =
            WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), Arc::clone(&provider));
        let name = |name: &String| {
            ServerName::try_from(name.clone()).map_err(|_| {
                format!("--client-cert-allowed-hostname {name}: expected a host name or IP address")
            })
        };
        Ok(Verifier {
            chains: chains.build().map_err(|error| file.error(error))?,
            roots,
            provider,
            trusted,
            allowed_names: hostnames.iter().map(name).collect::<Result<_, _>>()?,
        })
    }

    /// Whether a chain is valid if `anyExtendedKeyUsage` counts.
    fn allows_any_usage(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> bool {
        let (algorithms, roots) =
            (self.provider.signature_verification_algorithms.all, &self.roots.roots);
        webpki::EndEntityCert::try_from(leaf).is_ok_and(|leaf| {
            leaf.verify_for_usage(algorithms, roots, intermediates, now, ClientOrAny, None, None)
                .is_ok()
        })
    }
}

/// Accepts a certificate that has no extended key usage, `clientAuth` or `anyExtendedKeyUsage`.
struct ClientOrAny;

impl webpki::ExtendedKeyUsageValidator for ClientOrAny {
    fn validate(&self, usages: webpki::KeyPurposeIdIter<'_, '_>) -> Result<(), webpki::Error> {
        let accepted =
            [&[0x2b, 6, 1, 5, 5, 7, 3, 2][..], &[0x55, 29, 37, 0]].map(webpki::KeyPurposeId::new);
        let usages: Vec<_> = usages.collect::<Result<_, _>>()?;
        let is_accepted = usages.is_empty() || usages.iter().any(|usage| accepted.contains(usage));
        is_accepted.then_some(()).ok_or(webpki::Error::ExtensionValueInvalid)
    }
}

/// Whether rustls rejected a certificate for a reason that only `webpki` has a name for.
pub(super) fn is(error: &Error, reason: &webpki::Error) -> bool {
    matches!(error, Error::InvalidCertificate(CertificateError::Other(other)) if other.0.downcast_ref() == Some(reason))
}

impl ClientCertVerifier for Verifier {
    fn verify_client_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        // Test suites often use one self-signed certificate for everything. Its dates are checked before this error.
        let is_trusted_ca = |error: &Error| {
            is(error, &webpki::Error::CaUsedAsEndEntity) && self.trusted.contains(leaf)
        };
        if let Err(error) = self.chains.verify_client_cert(leaf, intermediates, now)
            && !is_trusted_ca(&error)
            && !self.allows_any_usage(leaf, intermediates, now)
        {
            return Err(error);
        }
        let leaf = ParsedCertificate::try_from(leaf)?;
        let is_valid_for = |name| verify_server_name(&leaf, name).is_ok();
        if !self.allowed_names.is_empty() && !self.allowed_names.iter().any(is_valid_for) {
            return Err(CertificateError::NotValidForName.into());
        }
        Ok(ClientCertVerified::assertion())
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.chains.root_hint_subjects()
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chains.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chains.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chains.supported_verify_schemes()
    }
}
