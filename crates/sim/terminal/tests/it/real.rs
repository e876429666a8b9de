//! Runs the same lines in the terminal, and in bash with the programs of real etcd 3.5.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use terminal::{Output, Stream};

use crate::session::{Session, masked};
use crate::starts::{MOVED, NEW_LEADER, lines};
use crate::transcripts::{comparable, playable, steps};

/// Bash in a new folder, where `nN` is a loopback address of its own.
struct Real {
    folder: PathBuf,
    addresses: Vec<String>,
}

impl Real {
    fn new() -> Real {
        let addresses: Vec<String> = (0..4).map(|_| reference::own_address().to_string()).collect();
        let folder =
            PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("terminal-{}", addresses[0]));
        fs::create_dir_all(folder.join("bin")).expect("the folder is writable");
        fs::create_dir_all(folder.join("home")).expect("the folder is writable");
        Real { folder, addresses }
    }

    fn with_addresses(&self, line: &str) -> String {
        let replace = |line: String, (number, address): (u32, &String)| {
            line.replace(&format!("n{number}:23"), &format!("{address}:23"))
                .replace(&format!("127.46.0.{number}:"), &format!("{address}:"))
        };
        (1..).zip(&self.addresses).fold(line.replace("$n:23", "${!n}:23"), replace)
    }

    fn with_names(&self, text: &str) -> String {
        (1..).zip(&self.addresses).fold(text.to_owned(), |text, (number, address): (u32, _)| {
            text.replace(&format!("{address}:"), &format!("n{number}:"))
        })
    }

    /// Runs the lines in one shell, which kills its jobs at the end.
    fn run(&self, lines: &[String]) -> Vec<Output> {
        let mut script = vec![r#"for p in etcd etcdctl etcdutl; do ln -sf "$(command -v $p-3.5)" ../bin/$p; done; PATH=$PWD/../bin:$PATH"#.to_owned()];
        script.push("trap 'kill -9 $(jobs -p) 2>/dev/null; wait' EXIT".to_owned());
        script.extend(
            (1..)
                .zip(&self.addresses)
                .map(|(number, address): (u32, _)| format!("n{number}={address}")),
        );
        let step = |(at, line): (usize, &String)| {
            format!(
                "{{ {}\n}} >../{at}.out 2>../{at}.err </dev/null; echo $? >../{at}.status",
                self.with_addresses(line)
            )
        };
        script.extend(lines.iter().enumerate().map(step));
        Command::new("bash")
            .args(["-c", &script.join("\n")])
            .current_dir(self.folder.join("home"))
            .output()
            .expect("bash runs");
        let output = |at: usize| {
            let read = |kind| {
                self.with_names(
                    &fs::read_to_string(self.folder.join(format!("{at}.{kind}")))
                        .expect("the step ran"),
                )
            };
            let chunks = vec![(Stream::Out, read("out")), (Stream::Error, read("err"))];
            Output {
                chunks,
                status: read("status").trim().parse().expect("it is a status"),
                ..Output::default()
            }
        };
        (0..lines.len()).map(output).collect()
    }
}

impl Drop for Real {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}

/// Compares the status, the standard output and the error of each line that runs etcdctl or etcdutl.
fn differences(lines: &[String]) -> Vec<String> {
    let mut session = Session::empty();
    let result = |output: &Output| {
        let error = output
            .text(Stream::Error)
            .lines()
            .find(|line| line.starts_with("Error: ") || line.starts_with("panic: "))
            .map(str::to_owned);
        // After an error in an option, the real program also prints its help.
        let out = masked(&output.text(Stream::Out), &[(r"(?s)^NAME:.*", "")]);
        // Each real member raises its own alarm, unless that of another member reaches it first.
        let out = masked(
            &out,
            &[(r"(memberID:\d+ alarm:NOSPACE )((, |\n)memberID:\d+ alarm:NOSPACE )+", "${1}")],
        );
        let text = masked(
            &(out + &error.unwrap_or_default()),
            &[(r"3\.5\.\d+", "3.5"), (r"lease \w+", "lease ID")],
        );
        (output.status, comparable(&text, &|_| false))
    };
    let compare = |(line, real): (&String, Output)| {
        let (real, simulated) = (result(&real), result(&session.run(line)));
        let is_compared = line.starts_with("etcdctl") || line.starts_with("etcdutl");
        (is_compared && real != simulated)
            .then(|| format!("$ {line}\nreal: {real:#?}\nsimulated: {simulated:#?}"))
    };
    lines.iter().zip(Real::new().run(lines)).filter_map(compare).collect()
}

#[test]
#[ignore = "long tier: needs etcd 3.5"]
fn real_etcd_answers_the_transcripts_like_the_terminal() {
    let names = "replace-member replace-member-wrong wiped-disk lost-quorum lost-quorum-stale-member lost-quorum-old-members \
        restore restore-no-bump restore-one-member nospace nospace-wrong";
    let Some((all, _)) = names
        .split_whitespace()
        .map(steps)
        .collect::<Option<Vec<_>>>()
        .zip(reference::Etcd::v3_5())
    else {
        return;
    };
    // A real server needs a moment to see its peers, and the number of writes that fit the quota varies.
    let line = |line: String| match line {
        _ if line.contains("get health") => line + "; sleep 6",
        _ if line.contains(" compact $") => format!("true; {line}"),
        _ => line,
    };
    let scripts: Vec<Vec<String>> = all
        .iter()
        .map(|steps| steps.iter().filter_map(|step| playable(&step.line)).map(line).collect())
        .collect();
    let found: Vec<String> = std::thread::scope(|scope| {
        let threads: Vec<_> =
            scripts.iter().map(|lines| scope.spawn(|| differences(lines))).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("the comparison ends")).collect()
    });
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
#[ignore = "long tier: needs etcd 3.5"]
fn real_etcd_serves_after_the_same_unusual_starts() {
    if reference::Etcd::v3_5().is_none() {
        return;
    }
    for script in [MOVED, NEW_LEADER] {
        let found = differences(&lines(script));
        assert!(found.is_empty(), "{}", found.join("\n"));
    }
}

const START: &str = "export ETCDCTL_ENDPOINTS=n1:2379
    etcd --name n1 --listen-client-urls http://127.46.0.1:2379 --advertise-client-urls http://n1:2379 --listen-peer-urls http://127.46.0.1:2380 --initial-advertise-peer-urls http://n1:2380 &>n1.log & P=$!
    etcdctl --command-timeout=30s get health";

/// The arguments of etcdctl, or of etcdutl after `utl`.
const COMMANDS: &str = "version | utl version | foo | get | get --bogus | get -x | get a --rev=x | get a --rev | put | put a | del | compact
    | compact x | put a b -w foo | put a b -w table | put a b | put a c --prev-kv | -w json put b 'x y' --prev-kv | put -- -k -v
    | put c --ignore-value | get a --count-only | get a --consistency=x | get a b --prefix | get a --prefix --from-key | get a --order=x
    | get a --sort-by=x | get a c | get '' --prefix --keys-only | get a --from-key --print-value-only | get a --rev=2 -wjson | get a --rev 99
    | get '' --prefix --limit 1 --order=descend -w=json | get a -w fields | get a --prefix --count-only -w fields | get none | get none -w json
    | del a --prev-kv -w json | del b --prev-kv | del none | compaction 2 --physical | compact 2 | endpoint hashkv | endpoint hashkv -w table
    | endpoint hashkv --cluster -w json | endpoint health -w json | endpoint status -w json | alarm list -w json | alarm disarm -w json
    | alarm list x | defrag | lease grant | lease grant x | lease grant 60 | lease grant 60 -w json | lease revoke x | lease revoke 1
    | lease timetolive 1 | lease keep-alive 1 --once | put a b --lease=1 | member list -w json | mem li | member add | member add a | member add a b
    | member add a --peer-urls=x | member add a --peer-urls=http://n1:2380 | member remove | member update 1 | member promote 1
    | member add n2 --learner --peer-urls http://n2:2380 | member list -w table | member promote $(etcdctl member list|grep unst|cut -d, -f1)
    | member update $(etcdctl member list|grep unst|cut -d, -f1) --peer-urls http://n3:2380
    | member remove $(etcdctl member list|grep unst|cut -d, -f1) -w json | move-leader | move-leader x | move-leader 1 | watch
    | snapshot save | snapshot save no/x.db | snapshot save s.db | utl snapshot status | utl snapshot status no | utl snapshot status n1.log
    | utl snapshot restore s.db | utl snapshot restore no --data-dir a | utl snapshot restore n1.etcd/member/snap/db --data-dir b
    | utl snapshot restore n1.etcd/member/snap/db --data-dir c --skip-hash-check | utl snapshot restore s.db --data-dir d --name x
    | utl snapshot restore s.db --data-dir e --name x --initial-cluster x=http://n2:2380 | utl snapshot restore s.db --data-dir f --mark-compacted
    | lease keep-alive 1 | lock | elect | elect a | txn x | txn <<<'x' | txn <<<'mod(\"t\") = \"0\"\n\nput t 1\nget t\n\ndel t\n'
    | txn -i <<<'value(\"t\") != \"1\"\n\n\nget none\ndel t\nput u \"v w\"\n' | get u | txn <<<'\n\n' | txn <<<'\nfoo a\n\n'
    | snapshot restore s.db | snapshot restore s.db | utl defrag | utl defrag --data-dir default.etcd";

/// Each line starts with `etcdctl`, so that it is compared. The keys of locks contain lease IDs, which differ. The
/// last lines run without a server.
const LASTING: [&str; 9] = [
    "etcdctl lock m >l1 & A=$!; sleep 1; etcdctl lock m >l2 & sleep 1; wc -l l1; wc -l l2; kill $A; sleep 1; cut -d/ -f1 l2; kill $!",
    "etcdctl elect e p >l3 & sleep 1; cut -d/ -f1 l3; kill $!; sleep 1; etcdctl get e/ --prefix",
    "etcdctl lease keep-alive $(etcdctl lease grant 60 | cut -d' ' -f2) >l4 & sleep 1; kill $!; cat l4",
    "etcdctl lock s >l5 & A=$!; sleep 1; etcdctl lock s & sleep 1; kill $!; wait $!; echo $?; kill $A; wait $A",
    "etcdctl elect f p >l5 & A=$!; sleep 1; etcdctl elect f q & sleep 1; kill $!; wait $!; echo $?; kill $A; wait $A",
    "etcdctl lock r >l5 & A=$!; sleep 1; etcdctl lock --ttl 3 r & sleep 1; \
     etcdctl lease revoke $(etcdctl get r/ --prefix | grep / | tail -1 | cut -d/ -f2); sleep 3; kill -0 $!; echo $?; kill $A; wait $!",
    "etcdctl lock --ttl 3 z >l5 & sleep 2; kill -9 $P; wait $!",
    "etcdctl lease keep-alive 1",
    "etcdctl version; for c in 'lease list' 'lease timetolive 1' 'lease keep-alive --once 1' 'lock q' 'elect q p' txn; \
     do timeout 2 etcdctl --command-timeout=1s $c <<<'\n\n'; echo $?; done",
];

#[test]
#[ignore = "long tier: needs etcd 3.5"]
fn real_etcdctl_has_the_same_output_errors_and_exit_codes() {
    if reference::Etcd::v3_5().is_none() {
        return;
    }
    let line = |arguments: &str| {
        arguments.trim().strip_prefix("utl ").map_or_else(
            || format!("etcdctl {}", arguments.trim()),
            |rest| format!("etcdutl {rest}"),
        )
    };
    let lines: Vec<String> = START
        .lines()
        .map(|line| line.trim().to_owned())
        .chain(COMMANDS.split(" | ").map(line))
        .chain(crate::txn::lines())
        .chain(LASTING.map(str::to_owned))
        .collect();
    let found = differences(&lines);
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
#[ignore = "long tier: needs etcd 3.5"]
fn real_etcd_starts_from_a_simulated_restore_as_from_its_own() {
    if reference::Etcd::v3_5().is_none() {
        return;
    }
    let (real, mut session) = (Real::new(), Session::healthy());
    let restore = |folder: &str| {
        real.with_addresses(&format!(
            "for n in n1 n2 n3; do etcdutl snapshot restore s.db --name $n --data-dir {folder}/$n --initial-cluster-token again \
             --initial-cluster n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380 --bump-revision 1000 --mark-compacted \
             --initial-advertise-peer-urls $(echo n1=http://n1:2380 n2=http://n2:2380 n3=http://n3:2380 | grep -o \"$n=[^ ]*\" | cut -d= -f2); done"
        ))
    };
    session.ok(
        "for i in 1 2 3 4; do head -c 200000 /dev/zero | tr '\\0' x | etcdctl put a; sleep 1; done",
    );
    session.ok("etcdctl put a 0; etcdctl compact 6 --physical; sleep 1");
    session.ok("etcdctl put a 1; etcdctl put a 2; etcdctl put b 3 --lease $(etcdctl lease grant 600 | cut -d' ' -f2); etcdctl snapshot save s.db");
    session.ok(&restore("simulated"));
    let files = session.world.files();
    for (path, bytes) in files
        .walk("/root")
        .iter()
        .filter_map(|path| Some((path.strip_prefix("/root/")?, files.read(path).ok()?)))
    {
        let path = real.folder.join("home").join(path);
        fs::create_dir_all(path.parent().expect("it is in a folder"))
            .and_then(|()| fs::write(&path, bytes))
            .expect("the folder is writable");
    }
    let serve = |folder: &str| {
        format!(
            "for n in n1 n2 n3; do etcd --name $n --data-dir {folder}/$n --listen-client-urls http://$n:2379 --advertise-client-urls http://$n:2379 \
             --listen-peer-urls http://$n:2380 &>/dev/null & done; export ETCDCTL_ENDPOINTS=n2:2379 ETCDCTL_COMMAND_TIMEOUT=30s; \
             etcdctl put c 4; sleep 3; etcdctl member list; etcdctl get '' --prefix -w fields | grep -v RaftTerm; etcdctl lease list; \
             etcdctl get a --rev=3 2>&1 | tail -1; kill -9 $(jobs -p); wait"
        )
    };
    let sizes = "stat -c %s real/n1/member/snap/db simulated/n1/member/snap/db".to_owned();
    let mut outputs = real.run(&[restore("real"), sizes, serve("real"), serve("simulated")]);
    let sizes = outputs.remove(1).text(Stream::Out);
    let sizes: Vec<u64> = sizes.lines().map(|size| size.parse().expect("it is a size")).collect();
    assert!(sizes.len() == 2 && sizes[0] == sizes[1], "free pages stay: {sizes:?}");
    assert!(sizes[0] > 800_000, "the compacted values have left no free pages: {sizes:?}");
    let [own, simulated] = [1, 2].map(|at| outputs[at].text(Stream::Out));
    assert!(
        own.contains("\"Revision\" : 1010")
            && own.contains("found 1 leases")
            && own.contains("compacted"),
        "{own}"
    );
    assert_eq!(simulated, own);
}
