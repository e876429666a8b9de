//! `--cipher-suites`, which has the names of Go's `crypto/tls`.

use rustls::SupportedCipherSuite;

/// Go's suites that rustls lacks. Lists often include them for old clients, so they are skipped without an error.
const OBSOLETE: &str = "TLS_RSA_WITH_RC4_128_SHA TLS_RSA_WITH_3DES_EDE_CBC_SHA TLS_RSA_WITH_AES_128_CBC_SHA
    TLS_RSA_WITH_AES_256_CBC_SHA TLS_RSA_WITH_AES_128_CBC_SHA256 TLS_RSA_WITH_AES_128_GCM_SHA256
    TLS_RSA_WITH_AES_256_GCM_SHA384 TLS_ECDHE_ECDSA_WITH_RC4_128_SHA TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA
    TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256 TLS_ECDHE_RSA_WITH_RC4_128_SHA
    TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA
    TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256";

/// Removes the TLS 1.2 suites that are not named, unless there are no names.
pub(super) fn restrict(
    suites: &mut Vec<SupportedCipherSuite>,
    names: &[String],
) -> Result<(), String> {
    let is_known = |name: &str| {
        suites.iter().any(|suite| has_name(*suite, name))
            || OBSOLETE.split_whitespace().any(|known| known == name)
    };
    if let Some(name) = names.iter().find(|name| !is_known(name)) {
        return Err(format!("--cipher-suites: unexpected TLS cipher suite {name:?}"));
    }
    if !names.is_empty() {
        suites.retain(|suite| {
            suite.tls13().is_some() || names.iter().any(|name| has_name(*suite, name))
        });
    }
    Ok(())
}

fn has_name(suite: SupportedCipherSuite, name: &str) -> bool {
    let own = suite.suite().as_str().unwrap_or_default().replace("TLS13_", "TLS_");
    // Older releases of Go omit the hash after POLY1305.
    own == name || name.ends_with("POLY1305") && own.strip_suffix("_SHA256") == Some(name)
}
