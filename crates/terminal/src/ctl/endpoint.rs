//! The commands that ask each endpoint (`endpoint`, `defrag`), and `alarm`.

use etcd::flags::print_duration;
use etcd::request::{Alarm, AlarmKind, Reply, StatusReply};
use shell::Stream;
use sim::engine::etcd::{Command, Maintenance, readable_size};

use super::client::{Answer, Endpoint, status_of};
use super::format::{Format, Object, array, rows};
use super::{Ran, Run, error, snapshot};

/// Returns the endpoints of `--endpoints`, or with `--cluster` those of all members.
fn endpoints(run: &mut Run<'_, '_>) -> Ran<Vec<Endpoint>> {
    if !run.arguments.is_set("cluster") {
        return Ok(run.endpoints());
    }
    let listed = run.client().members();
    let (_, members) = listed.map_err(|failure| {
        run.failed(&failure, "failed to fetch endpoints from etcd cluster member list: {}")
    })?;
    Ok(members
        .iter()
        .flat_map(|member| &member.client_urls)
        .map(|url| Endpoint::of(run.host.world(), url))
        .collect())
}

/// Asks the endpoints in turn, and returns the responses. A failure is printed as `failure`, with `{}` for the endpoint.
fn ask_in_turn(
    run: &mut Run<'_, '_>,
    command: &Maintenance,
    failure: &str,
) -> Ran<Vec<(String, Reply)>> {
    let mut replies = Vec::new();
    for endpoint in endpoints(run)? {
        let answer =
            run.client_of(vec![endpoint.clone()]).ask(Command::Maintenance(command.clone()));
        match answer {
            Ok(answer) => replies.push((endpoint.text, answer.reply)),
            Err(error) => {
                let error = error.with_target(run.endpoints().first().unwrap_or(&endpoint));
                run.output.warn(&error.warning("etcd-client"));
                run.output.fail(
                    1,
                    &format!("{} ({})", failure.replace("{}", &endpoint.text), error.message),
                );
            }
        }
    }
    Ok(replies)
}

/// Prints one result for each endpoint, as a row or as a JSON object.
fn print(run: &mut Run<'_, '_>, format: Format, titles: &str, results: Vec<(Vec<String>, String)>) {
    let (lines, objects): (Vec<_>, Vec<_>) = results.into_iter().unzip();
    let text = if format == Format::Json {
        array(objects.into_iter()) + "\n"
    } else {
        rows(format, titles, &lines)
    };
    run.output.print(Stream::Out, &text);
}

pub(super) fn status(run: &mut Run<'_, '_>) -> Ran {
    let format = run.format(&[Format::Json, Format::Table])?;
    let result = |(endpoint, reply): (String, Reply)| {
        let Reply::Status(status) = reply else { return None };
        let object = Object::default()
            .text("Endpoint", &endpoint)
            .json("Status", &status_object(&status))
            .end();
        let StatusReply {
            header,
            version,
            is_learner,
            raft_term,
            raft_index,
            raft_applied_index,
            ..
        } = &status;
        let (id, size, leads) = (
            header.member_id,
            readable_size(status.db_size_bytes),
            status.leader == header.member_id,
        );
        let row = format!(
            "{id:x} {version} {leads} {is_learner} {raft_term} {raft_index} {raft_applied_index}"
        );
        let mut row: Vec<String> =
            [endpoint.as_str()].into_iter().chain(row.split(' ')).map(str::to_owned).collect();
        row.insert(3, size);
        row.push(status.errors().join(", "));
        Some((row, object))
    };
    let replies =
        ask_in_turn(run, &Maintenance::Status, "Failed to get the status of endpoint {}")?;
    let titles = "ENDPOINT,ID,VERSION,DB SIZE,IS LEADER,IS LEARNER,RAFT TERM,RAFT INDEX,RAFT APPLIED INDEX,ERRORS";
    print(run, format, titles, replies.into_iter().filter_map(result).collect());
    Ok(())
}

fn status_object(status: &StatusReply) -> String {
    let object = Object::with(&status.header)
        .text("version", &status.version)
        .value("dbSize", &status.db_size_bytes);
    let object = object
        .value("leader", &status.leader)
        .value("raftIndex", &status.raft_index)
        .value("raftTerm", &status.raft_term);
    let object = object
        .value("raftAppliedIndex", &status.raft_applied_index)
        .texts("errors", &status.errors());
    object
        .value("dbSizeInUse", &status.db_size_in_use_bytes)
        .value("isLearner", &status.is_learner)
        .end()
}

pub(super) fn hash(run: &mut Run<'_, '_>) -> Ran {
    let (format, revision) =
        (run.format(&[Format::Json, Format::Table])?, run.arguments.number("rev").max(0));
    let result = |(endpoint, reply): (String, Reply)| {
        let Reply::HashKv(reply) = reply else { return None };
        let hash = Object::with(&reply.header)
            .value("hash", &reply.hash_kv.hash)
            .value("compact_revision", &reply.hash_kv.compact_revision);
        let object =
            Object::default().text("Endpoint", &endpoint).json("HashKV", &hash.end()).end();
        Some((vec![endpoint, reply.hash_kv.hash.to_string()], object))
    };
    let replies = ask_in_turn(
        run,
        &Maintenance::HashKv { revision },
        "Failed to get the hash of endpoint {}",
    )?;
    print(run, format, "ENDPOINT,HASH", replies.into_iter().filter_map(result).collect());
    Ok(())
}

pub(super) fn defragment(run: &mut Run<'_, '_>) -> Ran {
    if run.arguments.given("data-dir").is_some() {
        run.output.warn(
            "Use `etcdutl defrag` instead. The --data-dir is going to be decomissioned in v3.6.\n",
        );
        return snapshot::defragment_directory(run);
    }
    for (endpoint, _) in
        ask_in_turn(run, &Maintenance::Defrag, "Failed to defragment etcd member[{}]")?
    {
        run.output.line(&format!("Finished defragmenting etcd member[{endpoint}]"));
    }
    Ok(())
}

pub(super) fn health(run: &mut Run<'_, '_>) -> Ran {
    let (format, endpoints, began_ns) =
        (run.format(&[Format::Json, Format::Table])?, endpoints(run)?, run.host.now_ns());
    let answers =
        run.client_of(endpoints.clone()).ask_each(Command::Maintenance(Maintenance::Health));
    let (mut results, mut is_healthy) = (Vec::new(), true);
    for (Endpoint { text: endpoint, .. }, answer) in endpoints.into_iter().zip(answers) {
        let took = print_duration(
            answer.as_ref().map_or(run.host.now_ns(), |answer| answer.ended.at_ns) - began_ns,
        );
        let problem = match answer {
            Ok(answer) => active_alarms(run, &answer),
            Err(error) => {
                run.output.warn(&error.warning("client"));
                error.message
            }
        };
        let is_well = problem.is_empty();
        match (format, is_well) {
            (Format::Simple, true) => run.output.line(&format!(
                "{endpoint} is healthy: successfully committed proposal: took = {took}"
            )),
            (Format::Simple, false) => run
                .output
                .warn(&format!("{endpoint} is unhealthy: failed to commit proposal: {problem}")),
            _ => {
                let object = Object::default()
                    .text("endpoint", &endpoint)
                    .json("health", &is_well.to_string())
                    .text("took", &took);
                results.push((
                    vec![endpoint, is_well.to_string(), took, problem.clone()],
                    object.text("error", &problem).end(),
                ));
            }
        }
        is_healthy &= is_well;
    }
    print(run, format, "ENDPOINT,HEALTH,TOOK,ERROR", results);
    if is_healthy { Ok(()) } else { Err(error(1, "unhealthy cluster")) }
}

/// Names the alarms of a server that has just served a linearizable read, and so knows them all.
fn active_alarms(run: &Run<'_, '_>, answer: &Answer) -> String {
    let alarms = status_of(run.host.world(), answer.ended.operation.node).alarms;
    let names: String = alarms.iter().flat_map(|alarm| [alarm.kind.name(), " "]).collect();
    if names.is_empty() { names } else { format!("Active Alarm(s): {names}") }
}

pub(super) fn alarms(run: &mut Run<'_, '_>) -> Ran {
    run.operands::<0>("alarm list command accepts no arguments")?;
    ask_alarms(run, Maintenance::AlarmList)
}

pub(super) fn disarm(run: &mut Run<'_, '_>) -> Ran {
    run.operands::<0>("alarm disarm command accepts no arguments")?;
    ask_alarms(run, Maintenance::AlarmDisarm)
}

fn ask_alarms(run: &mut Run<'_, '_>, command: Maintenance) -> Ran {
    let (format, has_header) = (run.format(&[Format::Json])?, command == Maintenance::AlarmList);
    let answer = run.ask(Command::Maintenance(command))?;
    let (Reply::Alarm(reply), Format::Json) = (&answer.reply, format) else {
        run.output.print(Stream::Out, &answer.simple());
        return Ok(());
    };
    let number = |kind| {
        [AlarmKind::None, AlarmKind::NoSpace, AlarmKind::Corrupt]
            .iter()
            .position(|one| *one == kind)
            .unwrap_or(0)
    };
    let object = |alarm: &Alarm| {
        Object::default()
            .value("memberID", &alarm.member_id)
            .value("alarm", &number(alarm.kind))
            .end()
    };
    let header = status_of(run.host.world(), answer.ended.operation.node).header;
    let start = if has_header { Object::with(&header) } else { Object::default() };
    run.output.line(&start.value("alarms", &array(reply.alarms.iter().map(object))).end());
    Ok(())
}
