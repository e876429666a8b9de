//! The program `help`, and the words that Tab completes.

use shell::{Call, Output};

use crate::host::{Failure, Host, PROGRAMS};
use crate::{ctl, server};

const HELP: &str = "\
Servers    etcd $N2 [FLAG]…    starts n2 in the background; it logs to n2.log
           ps, kill [-9] PID, wait PID
Clients    etcdctl, etcdutl    both have --help
           curl n2:2379/health, /metrics, /livez, /readyz, /version
Files      ls, find, cp -a, mv, rm -r, mkdir
Text       cat, head, tail, grep, egrep, cut, sort, tr, wc, tee, echo, seq
Time       date, sleep SECONDS, time COMMAND, timeout SECONDS etcdctl watch KEY
Variables  $N1, $N2, …         each server's usual flags
           $P1, $P2, …         the process IDs that the servers had at first
           $ALL, $CLUSTER      the values for --endpoints and --initial-cluster
Syntax     quotes, #, \\, A=b, export, $A, $(…), $((…)), |, ;, &&, ||, >, 2>&1, &, $!, $?
           <<EOF, {a,b}, {1..3}, *, ~, set -e, exit, for A in …; do …; done

The hosts are n1, n2 and so on, or 127.46.0.1, 127.46.0.2 and so on. localhost is n1.
As in real etcd, a --listen-… URL needs the address, not the name.
There are no conditions, functions, other loops, editors, jq, ssh, sudo or systemctl.
";

pub(crate) fn help(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    match call.arguments {
        [name, ..] if ["etcdctl", "etcdutl"].contains(&name.as_str()) => {
            let arguments = [&call.arguments[1..], &["--help".to_owned()]].concat();
            return ctl::run(host, &Call { name, arguments: &arguments, ..*call }, output);
        }
        _ => *output = Output::of(HELP),
    }
    Ok(())
}

/// Whether the terminal has a command with this name.
pub fn is_program(name: &str) -> bool {
    names().any(|known| known == name)
}

fn names() -> impl Iterator<Item = &'static str> {
    PROGRAMS.iter().map(|(name, _)| *name).chain(shell::commands())
}

/// Returns each command, such as `etcdctl member add`, with its options.
pub fn words() -> Vec<(String, Vec<String>)> {
    let options = |name| {
        if name == "etcd" {
            server::flags().map(|flag| format!("--{}", flag.name)).collect()
        } else {
            Vec::new()
        }
    };
    let programs = names().filter(|name| !name.starts_with("etcd") || *name == "etcd");
    programs.map(|name| (name.to_owned(), options(name))).chain(ctl::words()).collect()
}
