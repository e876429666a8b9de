//! Recovers, decrypts and selects objects in files that a real cluster wrote. The expected values are in the index of the
//! reference data.

use std::fs;
use std::process::{Command, Output};

use serde_json::Value;

use crate::directories::{refusal, scratch};

/// Runs a command line in the folder of the samples.
fn run(line: &str) -> Option<Output> {
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorarium"));
    Some(command.args(line.split(' ')).current_dir(reference::data("reports4")?).output().unwrap())
}

/// Returns standard output, then standard error, with single spaces.
fn said(line: &str) -> String {
    let Output { stdout, stderr, .. } = run(line).unwrap();
    String::from_utf8_lossy(&[stdout, stderr].concat())
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
}

#[track_caller]
fn assert_says(line: &str, expected: &str) {
    let said = said(line);
    assert!(said.contains(expected), "{said}");
}

fn objects(arguments: &str) -> Vec<Value> {
    let printed: Value =
        serde_json::from_slice(&run(&format!("objects {arguments} -o json")).unwrap().stdout)
            .unwrap();
    printed["items"].as_array().cloned().unwrap_or_else(|| vec![printed])
}

fn names(arguments: &str) -> Vec<String> {
    let name = |it: &Value| format!("{} {}", it["kind"], it["metadata"]["name"]).replace('"', "");
    objects(arguments).iter().map(name).collect()
}

fn has_samples() -> bool {
    reference::data("reports4").is_some()
}

#[reference::test]
fn recovery_of_a_claim_lacks_the_annotations_of_its_binding() {
    if !has_samples() {
        return;
    }
    let claim = &objects("shop.db.gz pvc data-db-0 -n shop --for-apply")[0];
    assert_eq!(
        (&claim["metadata"]["annotations"], &claim["spec"]["volumeName"]),
        (&Value::Null, &"shop-pv".into())
    );
    assert_says("objects shop.db.gz pvc -n shop --for-apply", "run `kubectl patch pv shop-pv");
}

#[reference::test]
fn recovery_of_a_namespace_is_ordered_and_lacks_finished_and_generated_objects() {
    if !has_samples() {
        return;
    }
    let expected = "Namespace shop, NetworkPolicy deny, Role reader, ServiceAccount deployer, \
        RoleBinding reader, Secret database, Secret deployer-token, ConfigMap settings, PersistentVolumeClaim data-db-0, \
        Service db, Service web, LimitRange limits, CronJob report, Deployment web, HorizontalPodAutoscaler web, Ingress web, \
        PodDisruptionBudget web, StatefulSet db, Cache main";
    assert_eq!(names("shop.db.gz -n shop --for-apply --show-secrets").join(", "), expected);
    let whole = "objects shop.db.gz -n shop --for-apply";
    assert_says(whole, "left out: Pod shop/migrate-ctb2g, Job shop/migrate: finished");
    assert_says(whole, "missing: Secret shop/database, Secret shop/deployer-token");
    assert_eq!(run(whole).unwrap().status.code(), Some(1));
    assert_eq!(names("shop.db.gz jobs -n shop --for-apply"), ["Job migrate"]);
    assert_says("objects shop.db.gz jobs -n shop --for-apply", "applying it runs it again");
    assert!(!names("shop.db.gz all -n shop --for-apply").contains(&"Job migrate".into()));
}

#[reference::test]
fn recovery_lacks_what_was_deleted_before_the_accident() {
    if !has_samples() {
        return;
    }
    let bindings = |more: &str| {
        names(&format!("shop-deleted.tar.gz rolebindings --deleted -n shop --for-apply{more}"))
    };
    assert_eq!(bindings(""), ["RoleBinding reader"]);
    assert_eq!(bindings(" --since-rev 202"), ["RoleBinding reader"]);
    assert_eq!(bindings(" --since-rev 0"), ["RoleBinding contractor", "RoleBinding reader"]);
    assert_eq!(bindings(" --since-rev 258"), [""; 0]);
    assert_says(
        "objects shop-deleted.tar.gz --deleted -n shop",
        "whose deletion began at revision 203",
    );
}

#[reference::test]
fn free_pages_have_the_values_of_the_earlier_snapshot() {
    let Some(listed) = run("objects shop-deleted.tar.gz --deleted -n shop --json") else { return };
    let rows = serde_json::Deserializer::from_slice(&listed.stdout)
        .into_iter::<Value>()
        .map(Result::unwrap);
    let free: Vec<Value> =
        rows.filter(|row| row["free_page"].is_u64() && row["kind"] != "Event").collect();
    let all = |file: &str| objects(&format!("{file} -n shop --show-secrets --show-managed-fields"));
    let (found, earlier) = (all("shop-deleted.tar.gz --deleted"), all("shop.db.gz"));
    assert_eq!(free.len(), 15);
    for row in free {
        let is_it =
            |it: &&Value| it["kind"] == row["kind"] && it["metadata"]["name"] == row["name"];
        assert_eq!(found.iter().find(is_it).unwrap(), earlier.iter().find(is_it).unwrap());
    }
}

#[reference::test]
fn old_versions_are_converted_as_by_the_api_server() {
    let Some(served) = reference::data("reports4/written-by-1.20.served.json") else { return };
    let served: Value = serde_json::from_slice(&fs::read(served).unwrap()).unwrap();
    let converted = objects("written-by-1.20.db.gz ingress,cronjob,pdb -n shop --for-apply");
    assert_eq!(converted.len(), 3);
    for ours in converted {
        let theirs = served["items"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["kind"] == ours["kind"])
            .unwrap();
        assert_eq!((&ours["apiVersion"], &ours["spec"]), (&theirs["apiVersion"], &theirs["spec"]));
    }
    let config_map = run("objects written-by-1.20.db.gz cm settings -n shop --for-apply").unwrap();
    assert!(config_map.status.success() && config_map.stderr.is_empty());
    assert!(
        !said("objects written-by-1.20.db.gz -o yaml").contains("\"#"),
        "no field is shown by number"
    );
    assert!(
        refusal(&run("objects route.db.gz route web -n shop --for-apply").unwrap())
            .contains("only the metadata")
    );
}

#[reference::test]
fn clear_text_in_free_pages_is_reported_and_absent_from_an_export() {
    if !has_samples() {
        return;
    }
    let expected = "clear text in free pages 3 Secrets (payments/legacy-1, payments/legacy-2, payments/legacy-3)";
    assert_says("inspect secrets-rewritten.db.gz", expected);
    assert_says("inspect shop-deleted.tar.gz", "clear text in free pages 2 Secrets");
    let copy = scratch("without-free-pages").join("copy.db");
    said(&format!("export secrets-rewritten.db.gz --as etcd-snapshot --out {}", copy.display()));
    let report = said(&format!("inspect {}", copy.display()));
    assert!(
        report.contains("aescbc, key1 4 Secrets") && !report.contains("clear text"),
        "{report}"
    );
    assert!(!String::from_utf8_lossy(&fs::read(copy).unwrap()).contains("clear-text-password"));
}

#[reference::test]
fn encryption_config_decrypts_each_provider_and_a_wrong_key_is_an_error() {
    use base64::Engine as _;
    let Some(config) = reference::data("reports4/encryption-config.yaml") else { return };
    let data = |what: &str| {
        let line = format!(
            "secrets-encrypted.db.gz {what} -n payments --encryption-config encryption-config.yaml"
        );
        objects(&line)[0]["data"].take()
    };
    let secrets = [
        ("gateway", "password", "example-gateway-1"),
        ("sealing-key", "tls.key", "example-sealing-2"),
        ("refunds", "password", "example-refunds-3"),
        ("gone --deleted", "password", "example-gone-4"),
    ];
    for (name, field, value) in secrets {
        assert_eq!(
            data(&format!("secret {name}"))[field],
            base64::engine::general_purpose::STANDARD.encode(value)
        );
    }
    assert_eq!(data("cm rates")["eur"], "1.10");
    assert_eq!(data("secrets")["password"], kubernetes::HIDDEN, "a list stays masked");
    let wrong = scratch("wrong-keys").join("keys.yaml");
    fs::write(&wrong, fs::read_to_string(config).unwrap().replace("ZXhhbXBsZS", "ZXhhbXBsZT"))
        .unwrap();
    for (name, ..) in secrets {
        let line = format!(
            "objects secrets-encrypted.db.gz secret {name} -o yaml --encryption-config {}",
            wrong.display()
        );
        assert!(
            refusal(&run(&line).unwrap()).contains("EncryptionConfiguration is wrong"),
            "{name}"
        );
    }
}

#[reference::test]
fn clusters_in_one_etcd_are_not_mixed_in_a_manifest() {
    let Some(mixed) = run("objects two-clusters.db.gz secret database -n shop --for-apply") else {
        return;
    };
    assert!(refusal(&mixed).contains("--etcd-prefix: /tenant-a/, /tenant-b/"));
    for prefix in ["/tenant-a", "/tenant-a/", "tenant-a"] {
        let secret = objects(&format!(
            "two-clusters.db.gz secret database --for-apply --etcd-prefix {prefix}"
        ));
        assert_eq!(secret[0]["data"]["password"], "ZXhhbXBsZS10ZW5hbnQtYQ==", "{prefix}");
    }
    assert_says("objects two-clusters.db.gz secrets", "/tenant-b/ shop database");
    assert!(
        refusal(&run("objects two-clusters.db.gz --etcd-prefix /tenant").unwrap())
            .contains("no cluster")
    );
}

#[reference::test]
fn versions_that_a_crd_has_dropped_are_named() {
    if !has_samples() {
        return;
    }
    let report = said("verify custom-resources.db.gz");
    assert_eq!(report.matches("which its CRD no longer has").count(), 2);
    assert!(report.contains("Pipeline gitops/infra is stored as v1alpha1"), "{report}");
    assert_says(
        "objects custom-resources.db.gz pipelines apps -o wide",
        "770 sync.example/v1alpha1",
    );
}

#[reference::test]
fn types_and_labels_select_as_in_kubectl() {
    if !has_samples() {
        return;
    }
    for (name, version) in
        [("svc", "v1"), ("services.v1.", "v1"), ("services.serving.example", "serving.example/v1")]
    {
        let found = objects(&format!("custom-resources.db.gz {name} hello -n gitops"));
        assert_eq!((found.len(), &found[0]["apiVersion"]), (1, &version.into()), "{name}");
    }
    assert_says("objects custom-resources.db.gz -n gitops", "Service.serving.example hello");
    assert_eq!(names("shop.db.gz limits,pc").len(), 3);
    assert_eq!(
        names("shop.db.gz po,pvc -l app=db"),
        ["PersistentVolumeClaim data-db-0", "Pod db-0"]
    );
}

#[reference::test]
fn gardener_folder_gives_its_newest_full_snapshot_and_sqlite_is_named() {
    if !has_samples() {
        return;
    }
    let folder = scratch("other-inputs");
    let (out, sqlite) = (folder.join("complete.db").display().to_string(), folder.join("state.db"));
    assert_says(
        &format!("export two-full-snapshots.tar.gz --as etcd-snapshot --out {out}"),
        "serve revision 23",
    );
    assert_eq!(said(&format!("get {out} --keys-only")).split(' ').count(), 22);
    fs::write(&sqlite, [&b"SQLite format 3\0"[..], &[0; 8176]].concat()).unwrap();
    assert!(refusal(&run(&format!("verify {}", sqlite.display())).unwrap()).contains("kine"));
}

#[reference::test]
fn encryption_config_applies_to_get_and_history() {
    if !has_samples() {
        return;
    }
    let (file, keys) = ("secrets-encrypted.db.gz", "--encryption-config encryption-config.yaml");
    assert_says(
        &format!("get {file} /registry/secrets/payments/refunds --raw {keys}"),
        "example-refunds-3",
    );
    assert_says(
        &format!("history {file} /registry/configmaps/payments/rates -o yaml {keys}"),
        "eur: \"1.10\"",
    );
}

#[reference::test]
fn gardener_folder_never_falls_back_to_an_older_full_snapshot() {
    let Some(older) = reference::data("reports4/shop.db.gz") else { return };
    for (suffix, expected) in
        [("zlib", "is compressed with zlib"), ("gz", "Full-00000000-00000900-2.gz")]
    {
        let folder = scratch("unreadable-full-snapshot");
        fs::copy(&older, folder.join("Full-00000000-00000171-1.gz")).unwrap();
        fs::write(folder.join(format!("Full-00000000-00000900-2.{suffix}")), [0x78; 5000]).unwrap();
        let error = refusal(&run(&format!("objects {}", folder.display())).unwrap());
        assert!(error.contains(expected), "{error}");
    }
}
