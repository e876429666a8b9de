//! Generates the certificates of a test, as `NAME.pem` and `NAME.key`.

use std::fs;
use std::path::{Path, PathBuf};

use rcgen::{
    BasicConstraints, CertificateParams, CertificateRevocationListParams, DnType,
    ExtendedKeyUsagePurpose, IsCa, Issuer, KeyIdMethod, KeyPair, RevokedCertParams, date_time_ymd,
};

/// Returns a folder for the stand-in, with these certificates:
///
/// - `ca`, and `server`, `root`, `alice`, `host.999`, `nameless`, `expired` and `revoked`, which it signed;
/// - `any-usage` and `server-usage`, which it signed with that extended key usage;
/// - `chained`, signed by an intermediate CA that follows it in the file;
/// - `stranger` and `expired-ca`, two other CAs.
///
/// `crl.pem` lists `revoked`. Only `server`, `chained` and the CAs are valid for `localhost`.
pub(crate) fn folder(name: &str) -> PathBuf {
    let folder = crate::stand_in::folder(&format!("tls-{name}"));
    let ca = write(&folder, "ca", ca_params("ca"), None);
    write(&folder, "stranger", ca_params("stranger"), None);
    let mut expired_ca = ca_params("expired-ca");
    expired_ca.not_after = date_time_ymd(2000, 1, 1);
    write(&folder, "expired-ca", expired_ca, None);
    write(&folder, "server", params("server", LOCAL), Some(&ca));
    for name in ["root", "alice", "host.999"] {
        write(&folder, name, params(name, &[&format!("{name}.test")]), Some(&ca));
    }
    let [mut nameless, mut expired, mut revoked] =
        ["", "expired", "revoked"].map(|name| params(name, &[]));
    nameless.distinguished_name.remove(DnType::CommonName);
    expired.not_after = date_time_ymd(2000, 1, 1);
    revoked.serial_number = Some(200.into());
    for (name, params) in [("nameless", nameless), ("expired", expired), ("revoked", revoked)] {
        write(&folder, name, params, Some(&ca));
    }
    for (name, usage) in [
        ("any-usage", ExtendedKeyUsagePurpose::Any),
        ("server-usage", ExtendedKeyUsagePurpose::ServerAuth),
    ] {
        let mut params = params(name, &[]);
        params.extended_key_usages.push(usage);
        write(&folder, name, params, Some(&ca));
    }
    let middle = write(&folder, "middle", ca_params("middle"), Some(&ca));
    write(&folder, "chained", params("chained", LOCAL), Some(&middle));
    let chain = ["chained.pem", "middle.pem"].map(|name| fs::read(folder.join(name)).unwrap());
    fs::write(folder.join("chained.pem"), chain.concat()).unwrap();
    fs::write(folder.join("crl.pem"), revocation_list(200, &ca)).unwrap();
    folder
}

type Ca = Issuer<'static, KeyPair>;

const LOCAL: &[&str] = &["localhost", "127.0.0.1"];

fn params(name: &str, hosts: &[&str]) -> CertificateParams {
    let mut params =
        CertificateParams::new(hosts.iter().map(ToString::to_string).collect::<Vec<_>>()).unwrap();
    params.distinguished_name.push(DnType::CommonName, name);
    params.distinguished_name.push(DnType::OrganizationName, "test");
    params
}

fn ca_params(name: &str) -> CertificateParams {
    let mut params = params(name, LOCAL);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

fn write(folder: &Path, name: &str, params: CertificateParams, ca: Option<&Ca>) -> Ca {
    let key = KeyPair::generate().unwrap();
    let certificate = ca.map_or_else(|| params.self_signed(&key), |ca| params.signed_by(&key, ca));
    fs::write(folder.join(format!("{name}.pem")), certificate.unwrap().pem()).unwrap();
    fs::write(folder.join(format!("{name}.key")), key.serialize_pem()).unwrap();
    Issuer::new(params, key)
}

fn revocation_list(serial: u64, ca: &Ca) -> String {
    let revoked = RevokedCertParams {
        serial_number: serial.into(),
        revocation_time: date_time_ymd(2000, 1, 1),
        reason_code: None,
        invalidity_date: None,
    };
    let list = CertificateRevocationListParams {
        this_update: date_time_ymd(2000, 1, 1),
        next_update: date_time_ymd(2100, 1, 1),
        crl_number: 1.into(),
        issuing_distribution_point: None,
        revoked_certs: vec![revoked],
        key_identifier_method: KeyIdMethod::Sha256,
    };
    list.signed_by(ca).unwrap().pem().unwrap()
}
