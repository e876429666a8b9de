//! Creates the certificate for `--auto-tls`.

use std::error::Error;
use std::fs;
use std::io::Write as _;
use std::path::Path;
use std::time::{Duration, SystemTime};

use rcgen::{CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, KeyPair};

use super::KeyFiles;
use crate::private_file;

const YEAR: Duration = Duration::from_hours(365 * 24);

impl KeyFiles {
    /// Returns `cert.pem` and `key.pem` in a folder. Like etcd, creates them unless both exist.
    pub fn self_signed(folder: &Path, hosts: Vec<String>, years: u8) -> Result<KeyFiles, String> {
        let files = KeyFiles { certificate: folder.join("cert.pem"), key: folder.join("key.pem") };
        if !(files.certificate.exists() && files.key.exists()) {
            let created = files.create(folder, hosts, years);
            created.map_err(|error| format!("--auto-tls: {}: {error}", folder.display()))?;
        }
        Ok(files)
    }

    fn create(&self, folder: &Path, hosts: Vec<String>, years: u8) -> Result<(), Box<dyn Error>> {
        let mut params = CertificateParams::new(hosts)?;
        params.distinguished_name = DistinguishedName::new();
        params.distinguished_name.push(DnType::OrganizationName, "etcd");
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        params.not_before = SystemTime::now().into();
        params.not_after = params.not_before + YEAR * years.into();
        let key = KeyPair::generate()?;
        private_file::create_dir_all(folder)?;
        private_file::create(&self.key)?.write_all(key.serialize_pem().as_bytes())?;
        Ok(fs::write(&self.certificate, params.self_signed(&key)?.pem())?)
    }
}
