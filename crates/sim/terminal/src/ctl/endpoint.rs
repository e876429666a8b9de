//! The commands that ask each endpoint (`endpoint`, `defrag`), and `alarm`.

use etcd::flags::print_duration;
use etcd::release::Rule;
use etcd::request::{Alarm, AlarmKind, Reply, StatusReply};
use etcd_output::json::{self, Object, array};
use etcd_output::rows;
use etcd_output::table::{Row, titles};
use shell::Stream;
use sim::engine::etcd::{Command, Maintenance};

use super::client::{Answer, Endpoint, Error, status_of, view_of};
use super::{Format, Ran, Run, error, snapshot};

const HEALTH: [&str; 4] = ["ENDPOINT", "HEALTH", "TOOK", "ERROR"];

/// Each endpoint that has responded, with its response.
type Answers = Vec<(String, Answer)>;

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

/// Asks one endpoint. After a failure, it prints the warning of the client library.
fn ask_one(
    run: &mut Run<'_, '_>,
    endpoint: &Endpoint,
    command: Maintenance,
) -> Result<Answer, Error> {
    let answer = run.client_of(vec![endpoint.clone()]).ask(Command::Maintenance(command));
    answer.map_err(|error| {
        let error = error.with_target(run.endpoints().first().unwrap_or(endpoint));
        run.output.warn(&error.warning("etcd-client"));
        error
    })
}

/// Asks the endpoints in turn. Returns the responses, and the last error. `what` names the result in an error.
fn ask_in_turn(
    run: &mut Run<'_, '_>,
    command: &Maintenance,
    what: &str,
) -> Ran<(Answers, Option<Error>)> {
    let (mut answers, mut last_error) = (Vec::new(), None);
    for endpoint in endpoints(run)? {
        match ask_one(run, &endpoint, command.clone()) {
            Ok(answer) => answers.push((endpoint.text, answer)),
            Err(error) => {
                let (endpoint, why) = (endpoint.text, &error.message);
                run.output
                    .fail(1, &format!("Failed to get the {what} of endpoint {endpoint} ({why})"));
                last_error = Some(error);
            }
        }
    }
    Ok((answers, last_error))
}

/// Prints one result for each endpoint, as a row or as a JSON object.
fn print(run: &mut Run<'_, '_>, format: Format, titles: &[&str], results: Vec<(Row, String)>) {
    let (rows, objects): (Vec<_>, Vec<_>) = results.into_iter().unzip();
    if format == Format::Json {
        run.output.line(&array(objects.into_iter()));
    } else {
        run.print_rows(format, titles, &rows);
    }
}

pub(super) fn status(run: &mut Run<'_, '_>) -> Ran {
    let (format, version) = (run.format(&[Format::Json, Format::Table])?, run.version());
    let (answers, _) = ask_in_turn(run, &Maintenance::Status, "status")?;
    let result = |(endpoint, answer): (String, Answer)| {
        let Reply::Status(status) = answer.reply else { return None };
        let view = view_of(run.host.world(), answer.ended.operation.node);
        let quota_bytes = view.map_or(0, |view| view.config().quota_backend_bytes);
        let object = Object::default()
            .text("Endpoint", &endpoint)
            .json("Status", &json::status(version, &status, quota_bytes));
        Some((rows::status(version, &endpoint, &status, quota_bytes), object.end()))
    };
    let results = answers.into_iter().filter_map(result).collect();
    print(run, format, &titles(&rows::status(version, "", &StatusReply::default(), 0)), results);
    Ok(())
}

pub(super) fn hash(run: &mut Run<'_, '_>) -> Ran {
    let (format, version) = (run.format(&[Format::Json, Format::Table])?, run.version());
    let revision = run.arguments.number("rev").max(0);
    let result = |(endpoint, answer): (String, Answer)| {
        let Reply::HashKv(reply) = answer.reply else { return None };
        let hashed = rows::hash_revision(version, &reply, revision);
        let hash = Object::with(&reply.header)
            .value("hash", &reply.hash_kv.hash)
            .value("compact_revision", &reply.hash_kv.compact_revision)
            .value("hash_revision", &hashed.unwrap_or(0));
        let object = Object::default().text("Endpoint", &endpoint).json("HashKV", &hash.end());
        Some((rows::hash(&endpoint, reply.hash_kv.hash, hashed), object.end()))
    };
    let (answers, last_error) = ask_in_turn(run, &Maintenance::HashKv { revision }, "hash")?;
    let columns = rows::hash("", 0, version.has(Rule::REPORTS_STORAGE).then_some(0));
    print(run, format, &titles(&columns), answers.into_iter().filter_map(result).collect());
    last_error.map_or(Ok(()), |last| Err(error(1, &last.message)))
}

pub(super) fn defragment(run: &mut Run<'_, '_>) -> Ran {
    if run.arguments.given("data-dir").is_some() {
        run.output.warn(
            "Use `etcdutl defrag` instead. The --data-dir is going to be decomissioned in v3.6.\n",
        );
        return snapshot::defragment_directory(run);
    }
    let is_timed = run.version().has(Rule::TIMES_DEFRAGMENTATION);
    for endpoint in endpoints(run)? {
        let began_ns = run.host.now_ns();
        let answer = ask_one(run, &endpoint, Maintenance::Defrag);
        let ended_ns = answer.as_ref().map_or(run.host.now_ns(), |answer| answer.ended.at_ns);
        let took = format!(". took {}", print_duration(ended_ns.saturating_sub(began_ns)));
        let (took, stop) = if is_timed { (took.as_str(), ".") } else { ("", "") };
        let member = format!("etcd member[{}]{took}", endpoint.text);
        match answer {
            Ok(_) => run.output.line(&format!("Finished defragmenting {member}")),
            Err(why) => {
                run.output
                    .fail(1, &format!("Failed to defragment {member}{stop} ({})", why.message));
            }
        }
    }
    Ok(())
}

pub(super) fn health(run: &mut Run<'_, '_>) -> Ran {
    let (format, endpoints, began_ns) =
        (run.format(&[Format::Json, Format::Table])?, endpoints(run)?, run.host.now_ns());
    let answers =
        run.client_of(endpoints.clone()).ask_each(Command::Maintenance(Maintenance::Health));
    // 3.4 prints every verdict on the standard error, and does not ask for alarms.
    let healthy_stream = if run.is_before_3_5() { Stream::Error } else { Stream::Out };
    let (mut results, mut is_healthy) = (Vec::new(), true);
    for (Endpoint { text: endpoint, .. }, answer) in endpoints.into_iter().zip(answers) {
        let took = print_duration(
            answer.as_ref().map_or(run.host.now_ns(), |answer| answer.ended.at_ns) - began_ns,
        );
        let problem = match answer {
            Ok(_) if run.is_before_3_5() => String::new(),
            Ok(answer) => active_alarms(run, &answer),
            Err(error) => {
                run.output.warn(&error.warning("client"));
                error.message
            }
        };
        let is_well = problem.is_empty();
        match (format, is_well) {
            (Format::Simple, true) => run.output.print(
                healthy_stream,
                &format!("{endpoint} is healthy: successfully committed proposal: took = {took}\n"),
            ),
            (Format::Simple, false) => run
                .output
                .warn(&format!("{endpoint} is unhealthy: failed to commit proposal: {problem}")),
            _ => {
                let object = Object::default()
                    .text("endpoint", &endpoint)
                    .json("health", &is_well.to_string())
                    .text("took", &took);
                results.push((
                    HEALTH
                        .into_iter()
                        .zip([endpoint, is_well.to_string(), took, problem.clone()])
                        .collect(),
                    object.text("error", &problem).end(),
                ));
            }
        }
        is_healthy &= is_well;
    }
    print(run, format, &HEALTH, results);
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
        let is_trimmed = run.version().has(Rule::TRIMS_STATUS_ERRORS);
        for line in answer.simple().lines() {
            run.output.line(if is_trimmed { line.trim_end() } else { line });
        }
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
