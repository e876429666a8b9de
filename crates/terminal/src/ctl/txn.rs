//! `etcdctl txn`, which reads three lists of lines: comparisons, requests for success, and requests for failure.

use shell::Stream;
use sim::engine::etcd::{Command, Compare, Txn, TxnRequest};

use super::{Ran, Run, error, not_simulated};

const PROMPTS: [&str; 3] =
    ["compares:", "success requests (get, put, del):", "failure requests (get, put, del):"];

pub(super) fn txn(run: &mut Run<'_, '_>) -> Ran {
    run.format(&[])?;
    run.operands::<0>("txn command does not accept argument")?;
    if run.call.input.is_empty() {
        return Err(not_simulated("typing a transaction without `<<EOF` or a pipe"));
    }
    let mut lines = run.call.input.split_inclusive('\n');
    let mut txn = Txn::default();
    for (list, prompt) in PROMPTS.into_iter().enumerate() {
        if run.arguments.is_set("interactive") {
            run.output.line(prompt);
        }
        // An empty line ends each list, also the last.
        loop {
            let line = lines
                .next()
                .filter(|line| line.ends_with('\n'))
                .ok_or_else(|| error(3, "EOF"))?
                .trim();
            let invalid = |what: &str| error(3, &format!("{what}: {line}"));
            let request =
                || TxnRequest::of_line(line).ok_or_else(|| invalid("invalid txn request"));
            match list {
                _ if line.is_empty() => break,
                0 => txn
                    .compares
                    .push(Compare::of_line(line).ok_or_else(|| invalid("malformed comparison"))?),
                1 => txn.success.push(request()?),
                _ => txn.failure.push(request()?),
            }
        }
    }
    let answer = run.ask(Command::Txn(txn))?;
    run.output.print(Stream::Out, &answer.simple());
    Ok(())
}
