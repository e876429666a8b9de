//! Reads an `EncryptionConfiguration`. The CLI's tests decrypt values that a real API server wrote.

use kubernetes::Keyring;
use kubernetes::decode::{CONFIGURATION_BYTES_MAX, DecodeError, KeyProblem};

const SECRET: &str = "MDEyMzQ1Njc4OWFiY2RlZg==";

fn yaml(provider: &str, secret: &str) -> String {
    format!(
        "resources:\n- providers:\n  - {provider}:\n      keys:\n      - name: one\n        secret: {secret}\n"
    )
}

fn problem(keyring: &Keyring, value: &[u8]) -> KeyProblem {
    let Err(DecodeError::NotDecrypted(_, problem)) = keyring.decrypt(b"/key", value) else {
        panic!("{value:?}")
    };
    problem
}

#[test]
fn keyring_is_read_from_files_as_people_save_them() {
    let plain = yaml("aescbc", SECRET);
    let json = format!(
        r#"{{"resources":[{{"providers":[{{"aescbc":{{"keys":[{{"name":"one","secret":"{SECRET}"}}]}}}}]}}]}}"#
    );
    let utf16 = format!("\u{feff}{plain}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let texts = [
        format!("\u{feff}{}", plain.replace('\n', "\r\n")),
        format!("# keys\n---\n{plain}"),
        format!("{plain}---\n"),
        json.replace(':', ":\t"),
        plain,
    ];
    for file in texts.map(String::into_bytes).into_iter().chain([utf16]) {
        let keyring = Keyring::parse(&file).unwrap();
        assert_eq!(problem(&keyring, b"k8s:enc:aescbc:v1:one:"), KeyProblem::Wrong);
    }
}

#[test]
fn keyring_errors_never_quote_a_key() {
    let cases = [
        (
            yaml("secretbox", SECRET),
            "key 1 of secretbox: expected a name, and a secret of 32 bytes",
        ),
        (yaml("aesgcm", &SECRET[1..]), "key 1 of aesgcm"),
        (yaml("aescbc", &format!("{SECRET}: [")), "line 6: invalid YAML"),
        (format!("secret: {SECRET}"), "not an EncryptionConfiguration"),
        (String::new(), "not an EncryptionConfiguration"),
        (" ".repeat(CONFIGURATION_BYTES_MAX + 1), "larger than 1 MiB"),
    ];
    for (file, expected) in cases {
        let error = Keyring::parse(file.as_bytes()).unwrap_err().to_string();
        assert!(error.contains(expected) && !error.contains(&SECRET[2..20]), "{error}");
    }
    assert_eq!(
        format!("{:?}", Keyring::parse(yaml("aescbc", SECRET).as_bytes()).unwrap()),
        "Keyring { .. }"
    );
}

#[test]
fn keyring_never_takes_noise_for_a_decrypted_object() {
    for (provider, secret) in
        [("aescbc", SECRET), ("aesgcm", SECRET), ("secretbox", &("A".repeat(43) + "="))]
    {
        let keyring = Keyring::parse(yaml(provider, secret).as_bytes()).unwrap();
        // One random CBC value in 256 has valid padding.
        for number in 0..20_000u32 {
            let noise = number.to_le_bytes().repeat(if number < 50 { number as usize } else { 12 });
            let value = [format!("k8s:enc:{provider}:v1:one:").as_bytes(), &noise].concat();
            assert_eq!(problem(&keyring, &value), KeyProblem::Wrong);
        }
        assert_eq!(problem(&keyring, b"k8s:enc:aescbc:v1:two:"), KeyProblem::Missing);
        assert_eq!(problem(&keyring, b"k8s:enc:kms:v2:one:"), KeyProblem::Kms);
    }
}
