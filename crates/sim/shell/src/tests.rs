use ordered::Map;
use proptest::prelude::*;

use super::*;

/// Has text files, and the programs `args`, `env`, `warn`, `serve` and `block`.
#[derive(Default)]
struct Files(Map<String, String>);

impl System for Files {
    fn run(&mut self, call: &Call<'_>) -> Option<Output> {
        Some(match call.name {
            "args" => Output::of(&format!("{:?}\n", call.arguments)),
            "env" => Output::of(&format!("{:?}\n", call.environment)),
            "warn" => Output::failed(3, "warning"),
            "serve" => Output { process: call.is_background.then_some(7), ..Output::default() },
            "block" => Output { is_blocked: true, ..Output::of("waiting\n") },
            _ => return None,
        })
    }

    fn read(&mut self, path: &str) -> Result<String, String> {
        self.0.get(path).cloned().ok_or_else(|| "No such file or directory".to_owned())
    }

    fn names(&self, folder: &str) -> Option<Vec<String>> {
        ["", "./"].contains(&folder).then(|| self.0.keys().cloned().collect())
    }

    fn write(&mut self, path: &str, text: &str, appends: bool) -> Result<(), String> {
        let file = self.0.get_or_default(path.to_owned());
        file.truncate(if appends { file.len() } else { 0 });
        file.push_str(text);
        if file.len() > TEXT_BYTES_MAX { Err("No space left on device".to_owned()) } else { Ok(()) }
    }
}

fn run(line: &str) -> Output {
    Shell::default().run(line, &mut Files::default())
}

/// Lines with what they print in bash with the GNU tools. All exit with 0. The output is recorded because the host may
/// have other tools: BSD's `wc` pads its numbers.
const AS_IN_BASH: &[(&str, &str)] = &[
    (
        r#"A='x  y'; echo $A "$A" '$A' ${A}z a\ b "\$A \\ \q" $ $NONE"#,
        "x y x  y $A x yz a b $A \\ \\q $\n",
    ),
    ("A=1 B=$A; echo $B; A=2 true; echo $A # comment", "1\n1\n"),
    ("echo a \\\n  b; echo c#d", "a b\nc#d\n"),
    (
        "A=7; echo $((16*1024*1024)) x$(( (A + $A) * -2 - 9 / 2 % 3 + NONE + $(echo 1) ))",
        "16777216 x-28\n",
    ),
    (
        "false && echo no || echo yes; true || echo no && echo also; false; echo $?",
        "yes\nalso\n1\n",
    ),
    ("for i in 1 \"2 3\" $(echo 4 5); do echo [$i]; done | tail -n 3", "[2 3]\n[4]\n[5]\n"),
    ("for i in a b\ndo\n for j in 1 2; do echo $i$j; done\ndone", "a1\na2\nb1\nb2\n"),
    (
        "A=$(echo \"$(echo a  b)\" | cut -d' ' -f2); echo $A `echo c`; A=$(false); echo $?",
        "b c\n1\n",
    ),
    (
        "A=1; B=$(A=2; echo $A); echo $A$B; export C=$(echo x y); echo $C; unset C; echo [$C]",
        "12\nx y\n[]\n",
    ),
    (
        "echo one > f; echo two >> f; cat f; wc -l < f; echo 3 | tee -a f; tail -1 f; head -n1 f",
        "one\ntwo\n2\n3\n3\none\n",
    ),
    (
        "cat missing 2>/dev/null; echo $?; cat missing &>f; wc -l f; cat missing 2>&1 >/dev/null | wc -l",
        "1\n1 f\n1\n",
    ),
    (
        "echo a,b,c,d | cut -d, -f1,3-; echo abc | cut -d, -f2; echo a,b,c | cut -d , -f -2",
        "a,c,d\nabc\na,b\n",
    ),
    (
        "seq 12 | sort -r | head -3; seq 3 5 | tail -n +2; echo b a | tr ' ' '\\n' | sort -u",
        "9\n8\n7\n4\n5\na\nb\n",
    ),
    (
        "head -c 5 /dev/zero | tr '\\0' x; echo 'a, b' | tr -d ', '; echo -n z | wc -c",
        "xxxxxab\n1\n",
    ),
    (
        r#"echo '{"revision":24,"term":2}' | egrep -o '"revision":[0-9]*' | egrep -o '[0-9].*'"#,
        "24\n",
    ),
    (
        r"seq 20 | grep -c 1; seq 20 | grep -m2 -n '^1'; seq 9 | grep -A1 -m1 5; seq 3 | grep -v 2; seq 3 | grep -q 4; echo $?",
        "11\n1:1\n10:10\n5\n6\n1\n3\n1\n",
    ),
    (
        r"echo 'a(b)+ c|d {x}' | grep -o 'a(b)+\|c|d'; echo aab | grep -Eo 'a{2}'; echo 'm{le' | grep -E 'm{le'; echo A | grep -i a",
        "a(b)+\nc|d\naa\nm{le\nA\n",
    ),
    (
        r"echo 'a.c \ ]' | grep -Fo .; echo 'x\y' | grep -o '[\]'; echo 'a]1' | grep -o '[][:digit:]]'; seq 3 | grep -e 1 -e 3",
        ".\n\\\n]\n1\n1\n3\n",
    ),
    (
        "echo a > f; echo b > g; grep . f g; grep -h . f g; tail f g",
        "f:a\ng:b\na\nb\n==> f <==\na\n\n==> g <==\nb\n",
    ),
    (
        r"A=x; echo k{1..3} {a,b{c,d},}$A {08..11..2} {c..a} {-1..1} {1..3,5} {a} {1..x} '{a,b}' \{a,b} {a,b",
        "k1 k2 k3 ax bcx bdx x 08 10 c b a -1 0 1 1..3 5 {a} {1..x} {a,b} {a,b} {a,b\n",
    ),
    (
        "for i in {1..2}{a,b}; do echo -n $i; done; A={1,2}; echo $A {{a,b}}",
        "1a1b2a2b{1,2} {a} {b}\n",
    ),
    (
        "HOME=/h; A=~/a; export B=~; echo ~ ~/b $A $B a~ '~' ~nobody-here",
        "/h /h/b /h/a /h a~ ~ ~nobody-here\n",
    ),
    (
        "echo > p1; echo > p2; echo > .p; A='p*'; echo p* p? ./*1 p[!1] p[1-2] $A \"$A\" 'p*' p\\* q* p[ p*/ .p*",
        "p1 p2 p1 p2 ./p1 p2 p1 p2 p1 p2 p* p* p* q* p[ p*/ .p\n",
    ),
    (
        "A=1; cat <<EOF | tr 1 2\n\"$A\" \\$A $(echo b)\n\n EOF\nEOF\necho c",
        "\"2\" $A b\n\n EOF\nc\n",
    ),
    ("cat <<'A'; cat <<-B\n$x \\\nA\n\ty\n\tB\ncat <<< \"a  b\"", "$x \\\ny\na  b\n"),
    ("echo $(cat <<A\nb\nA\n) $(echo c; exit 3; echo d) $((RANDOM / 32768))", "b c 0\n"),
    (
        "set -e; false || echo a; false && echo b; echo $(false; echo c); set +e; false; echo d",
        "a\nc\nd\n",
    ),
    ("false | true; echo $?; set -uo pipefail; false | true; echo $?; exit 0; echo no", "0\n1\n"),
];

#[test]
fn syntax_and_tools_print_what_bash_prints() {
    for (line, printed) in AS_IN_BASH {
        let output = run(line);
        assert_eq!(output.text(Stream::Out), *printed, "{line}");
        assert_eq!((output.text(Stream::Error), output.status), (String::new(), 0), "{line}");
    }
}

#[test]
#[cfg(all(target_os = "linux", target_env = "gnu"))]
fn recorded_output_is_that_of_bash_and_the_gnu_tools() {
    let folder = std::env::temp_dir().join(format!("quorarium-shell-{}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();
    for (line, printed) in AS_IN_BASH {
        let mut bash = std::process::Command::new("bash");
        let output =
            bash.args(["-c", line]).env("LC_ALL", "C").current_dir(&folder).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), *printed, "{line}");
        assert!(output.status.success(), "{line}");
    }
    std::fs::remove_dir_all(&folder).unwrap();
}

#[test]
fn programs_get_their_arguments_and_the_exported_variables() {
    let printed = |line| run(line).text(Stream::Out);
    assert_eq!(
        printed("A=' a  b '; args $A x$A\"\" '' $NONE"),
        "[\"a\", \"b\", \"x\", \"a\", \"b\", \"\", \"\"]\n"
    );
    assert_eq!(
        printed("A=1; B=2; export B; C=3 env; env"),
        "[(\"B\", \"2\"), (\"C\", \"3\")]\n[(\"B\", \"2\")]\n"
    );
    assert_eq!(printed("serve & P=$!; echo $P"), "7\n");
    assert_eq!(run("warn 2>&1").chunks, [(Stream::Out, "warning\n".to_owned())]);
    assert_eq!(run("echo a >&2").chunks, [(Stream::Error, "a\n".to_owned())]);
}

#[test]
fn a_blocked_program_ends_its_line() {
    let output = run("block; echo later");
    assert_eq!((output.is_blocked, output.text(Stream::Out)), (true, "waiting\n".to_owned()));
}

#[test]
fn absent_syntax_is_named_and_nothing_runs() {
    for (line, name) in [
        ("echo a; while true; do echo; done", "while"),
        ("echo a; if false; then\necho b\nelse echo c\nfi", "if"),
        ("echo a; case a in\na) echo b;;\nesac", "case"),
        ("echo a; { echo b; }", "{"),
        ("echo a; (echo b)", "( )"),
        ("echo a; A=(1 2)", "( )"),
        ("echo a; ! true", "!"),
        ("echo a; [[ a ]]", "[["),
        ("echo a; function f {\necho b\n}", "function"),
        ("echo a; for ((i=0; i<2; i++)); do echo; done", "for (( ))"),
        ("echo a $$", "$$"),
        ("echo a $A{1,2}", "$NAME{"),
        ("echo a \"$@\"", "$@"),
        ("echo a $1", "$1"),
        ("echo a $'b'", "$'"),
        ("echo a 3>f", "3>"),
        ("echo \"$(echo a | awk 1 2>/dev/null)\"; echo b", "awk"),
        ("echo $(seq 3 | sort -n)", "sort -n"),
        ("set -x; echo a", "set -x"),
        ("echo a; big() { echo; }", "( )"),
        ("echo a; cat <(echo)", "<("),
        ("echo a ${A:-b}", "${A:-b}"),
        ("sudo systemctl stop etcd", "sudo"),
        ("tail -f log", "tail -f"),
        ("grep --color a", "grep --color"),
    ] {
        assert_eq!(run(line).chunks, [(Stream::Error, unavailable(name) + "\n")], "{line}");
        assert_eq!(run(line).ending, Some(Ending::Refused), "{line}");
        assert_eq!(lines(&format!("{line}\nnext")), [line, "next"]);
    }
}

#[test]
fn limits_stop_a_line() {
    let nested = format!("echo {}a{}", "$(echo ".repeat(5_000), ")".repeat(5_000));
    for (line, message) in [
        (&*"a".repeat(LINE_BYTES_MAX + 1), "the limit is"),
        (&nested, "nested more than"),
        (
            "for a in $(seq 100); do for b in $(seq 100); do true; done; done",
            "at most 1000 commands",
        ),
        ("A=x; for i in $(seq 40); do A=$A$A; done", "would have more than"),
        ("echo x > f; for i in $(seq 40); do cat f f >> f; done", "the input has more than"),
        ("cat /dev/zero; cat /dev/zero", "the output would have"),
        ("echo {1..9999999999}", "too many words"),
        (&format!("echo {}", "{a,b}".repeat(99)), "too many words"),
        (&"if ".repeat(5_000), "not available"),
        ("echo a > {b,c}", "ambiguous redirect"),
        ("A='b c'; echo a > $A", "ambiguous redirect"),
        ("set -u; echo $NONE", "unbound variable"),
        ("echo $((1 / 0))", "only whole numbers"),
        ("echo $((1 << 2))", "only whole numbers"),
        ("echo $(seq 60000)", "more than 10000 arguments"),
        ("echo a | grep -E '(a{100}){100}'", "size limit"),
    ] {
        let output = run(line);
        assert!(
            output.status != 0 && output.text(Stream::Error).contains(message),
            "{message}: {}",
            output.text(Stream::Error)
        );
    }
}

#[test]
fn pasted_text_is_split_into_commands() {
    let pasted = "\u{feff}$ etcdctl\u{a0}get \\\r\n  --prefix a\r\n\r\n  $ for i in 1\rdo echo\ndone\n# note\necho 'a";
    let expected =
        ["etcdctl get \\\n  --prefix a", "for i in 1\ndo echo\ndone", "# note", "echo 'a"];
    assert_eq!(lines(pasted), expected);
    assert_eq!(lines("cat <<A\n\n$ b\nA\necho a;; b\nc"), ["cat <<A\n\n$ b\nA", "echo a;; b", "c"]);
    for open in ["echo \\\n", "cat <<A\nb\n", "if false; then\nrm a\n", "a &&\n", "f() {\n", "\n"] {
        assert_eq!(split_line(open), None, "{open}");
    }
}

#[test]
fn script_ends_at_exit_and_at_a_failure_after_set() {
    for (line, status) in
        [("exit 3; echo a", 3), ("set -e; for i in 1; do warn 2>f; done; echo a", 3)]
    {
        let output = run(line);
        assert_eq!(
            (output.chunks, output.status, output.ending),
            (Vec::new(), status, Some(Ending::Exit))
        );
    }
    assert_eq!(run("warn").ending, None);
}

proptest! {
    #[test]
    fn any_line_ends_without_a_panic(words in prop::collection::vec(prop::sample::select(vec![
        "echo", "cat", "grep", "cut", "tail", "head", "-n", "-c", "-é", "1", "é", "f", " ", " ", " ", "\n", ";", "&", "|", "&&", "'", "\"",
        "\\", "$", "$(", ")", "`", "${", "}", "A=", "$A", ">", "<", "2>&1", "#", "[", "for A in ", "; do ", "; done", "export",
        "<<", "{", ",", "..", "*", "]", "~", "if ", "fi", "case ", "(", "set -",
    ]), 0..24)) {
        let output = run(&words.concat());
        prop_assert!(output.status <= 127);
        prop_assert!(lines(&words.concat()).len() <= words.len());
    }
}

#[test]
#[ignore = "long tier: slow"]
fn damaged_lines_never_panic() {
    for (line, _) in AS_IN_BASH {
        for (at, letter) in line.char_indices() {
            let (before, after) = (&line[..at], &line[at + letter.len_utf8()..]);
            for damaged in
                ["", "é", "$((", "\"", "\\", "`"].map(|other| format!("{before}{other}{after}"))
            {
                let output = run(&damaged);
                assert!(!output.is_blocked && !crate::lines(&damaged).is_empty(), "{damaged}");
            }
            run(before);
        }
    }
}
