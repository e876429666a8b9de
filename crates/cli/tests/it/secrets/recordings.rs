//! Checks that no command prints the link of a recording, or the bytes of its calls, unless it gets `--link`.

use std::path::Path;

use base64::prelude::{BASE64_STANDARD, Engine as _};

use super::sample::{PASSWORD, field};
use super::{of_scenarios, run};
use crate::directories::scratch;
use crate::running::write;

const COMMANDS: [&str; 4] =
    ["run DIR", "hunt DIR --seeds 14..15", "shrink DIR --runs 1", "crash-test DIR --line 3"];

/// A run that loses a write, whose call has a token. `client` starts that line.
fn failing(client: &str) -> String {
    let put = BASE64_STANDARD.encode([field(1, "a"), field(2, "1")].concat());
    format!(
        "cluster etcd nodes=1 seed=14\n1s skip-sync wal\n2s {client} on n1 call KV/Put {put} --token={PASSWORD}\n\
         2.05s crash n1\n3s restart n1\n5s end\n"
    )
}

fn output(line: &str, file: &str) -> String {
    let (code, output) = run(line, Path::new(file), Path::new(file));
    let output = String::from_utf8(output).unwrap();
    assert!(code < 2, "{line}: {output}");
    output
}

#[test]
fn real_traffic_is_printed_only_on_request() {
    let file = write(&scratch("secrets-real"), "run.scn", &failing("client 1"));
    for command in COMMANDS {
        for line in [command.to_owned(), format!("{command} --json")] {
            let withheld = output(&line, &file);
            assert!(!withheld.contains("#s1="), "{line}: {withheld}");
            assert_eq!(of_scenarios().find(withheld.as_bytes()), None, "{line}: {withheld}");
            let requested = output(&format!("{line} --link"), &file);
            assert!(of_scenarios().find(requested.as_bytes()).is_some(), "{line}: {requested}");
        }
        assert!(output(command, &file).contains("pass --link to print it"), "{command}");
    }
    assert!(output("run DIR --json", &file).contains(r#""command":"call KV/Put …""#));
}

#[test]
fn simulated_clients_need_no_request() {
    let file = write(&scratch("secrets-simulated"), "run.scn", &failing("client 1 simulated"));
    for command in COMMANDS {
        assert!(output(command, &file).contains("#s1="), "{command}");
    }
}

#[test]
fn merged_searches_and_shrunk_files_follow_the_same_rule() {
    let folder = scratch("secrets-merged");
    let file = write(&folder, "run.scn", &failing("client 1"));
    let shard =
        write(&folder, "shard.json", &output("hunt DIR --seeds 14..15 --json --link", &file));
    assert!(!output("hunt --merge DIR --json", &shard).contains("#s1="));
    assert!(output("hunt --merge DIR --json --link", &shard).contains("#s1="));

    let small = folder.join("small.scn");
    assert!(
        !output(&format!("shrink DIR --runs 1 --out {}", small.display()), &file).contains("#s1=")
    );
    assert!(output("run DIR", small.to_str().unwrap()).contains("client 1 put a 1"));
}
