//! Real etcd judges each proved or confirmed repair: it must serve the same keys, leases, users and roles as before the
//! damage.

use etcd_datadir::DataFile;
use reference::Etcd;
use serde_json::{Value, json};

use super::host::{Host, Served};
use super::writer::Written;
use crate::fixtures::{DB, as_backup, with_old_pages};
use crate::machine::{changed, directory};
use crate::real::requests::RequestGenerator;

fn contents(host: &Host, files: &[DataFile]) -> (Served, Vec<Value>) {
    let keys = host.serve(files);
    let mut server = host.start(&[]);
    let is_open = server.send("/v3/auth/user/list", &json!({})).is_ok();
    server.log_in("root");
    let users = ["root", "alice", "bob"]
        .map(|name| ("/v3/auth/user/get", json!({ "name": name }), "roles"));
    let roles =
        super::workload::ROLES.map(|role| ("/v3/auth/role/get", json!({ "role": role }), "perm"));
    let leases = (1..=12).map(|id| ("/v3/lease/timetolive", json!({ "ID": id }), "grantedTTL"));
    let answers = users.into_iter().chain(roles).chain(leases).map(|(path, body, field)| {
        let mut answer = server.send(path, &body).map_or(json!("refused"), |it| it[field].clone());
        answer.as_array_mut().into_iter().for_each(|list| list.sort_by_key(Value::to_string));
        answer
    });
    (keys, answers.chain([json!(is_open)]).collect())
}

/// Trial 0 changes nothing, and trial 1 loses the whole database.
fn damaged(written: &Written, trial: u64, draw: &mut RequestGenerator) -> Vec<DataFile> {
    let mut files = written.files.clone();
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    if trial >= 4 {
        *db = with_old_pages(db, &written.earlier_db, |page| page >= 2 && draw.chance(2));
    }
    let root = usize::try_from(bolt::File::of(db).unwrap().meta().root).unwrap() * 4096;
    *db = changed(db, |bytes| match trial {
        1 => bytes.fill(0),
        2 => bytes[root..root + 4096].fill(0),
        // The root page has the leases, users and roles.
        3 | 5 => bytes[root + usize::try_from(draw.below(1200)).unwrap()] ^= 1,
        _ => {}
    });
    files
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn real_directories_that_are_proved_have_their_keys_leases_users_and_roles() {
    for etcd in [Etcd::v3_4(), Etcd::v3_5()].into_iter().flatten() {
        let host = Host::new(etcd, "proofs");
        for seed in reference::range("SEEDS", 0..9) {
            let is_plain = seed % 3 > 0;
            let (written, mut draw) =
                (Written::new(&host, seed, is_plain), RequestGenerator::new(seed));
            let backup = || ("backup".to_owned(), directory(vec![as_backup(&written.earlier_db)]));
            let witnesses = Vec::from_iter((written.plan.is_purged || !is_plain).then(backup));
            let truth = contents(&host, &written.files);
            for trial in 0..6 {
                let input = directory(damaged(&written, trial, &mut draw));
                let repaired = input.repair_with(&witnesses, Some(host.release()), 0, Vec::new());
                let verdict =
                    repaired.as_ref().map(|it| (it.proof.line().to_string(), &it.warnings));
                let case = format!("{}, seed {seed}, trial {trial}: {verdict:?}", host.release());
                println!("{case}");
                let is_confirmed = repaired.as_ref().is_ok_and(|it| it.proof.is_confirmed());
                let must_be_exact = is_plain && trial <= 2;
                if is_confirmed || must_be_exact {
                    assert!(contents(&host, &repaired.unwrap().files) == truth, "{case}");
                }
                // Only the database shows that a restart has not cut the WAL, and that an unknown key or lease never
                // existed. The backup is from after the last restart.
                let has_doubt = !written.plan.earlier_runs.is_empty()
                    || case.contains("refers to unknown data");
                let needs_database = trial > 0 && witnesses.is_empty() && has_doubt;
                assert!(is_confirmed || !must_be_exact || needs_database, "{case}");
            }
        }
    }
}
