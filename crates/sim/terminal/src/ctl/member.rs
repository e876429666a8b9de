//! The `member` commands and `move-leader`.

use etcd::flags::Url;
use etcd::membership::Member;
use etcd::proto::calls::{MemberAddRequest, MemberRequest, MemberUpdateRequest};
use etcd::request::{MemberChangeReply, Reply, ResponseHeader};
use etcd_output::json::{self, Object, array};
use etcd_output::{rows, table};
use sim::engine::etcd::{Command, Maintenance};

use super::client::call;
use super::{Format, Ran, Run, bad_arguments, error};

fn members_json(header: &ResponseHeader, added: Option<&Member>, members: &[Member]) -> String {
    let added = Object::with(header).value("member", &added.map_or_default(json::member));
    added.value("members", &array(members.iter().map(json::member))).end()
}

pub(super) fn list(run: &mut Run<'_, '_>) -> Ran {
    let format = run.format(&[Format::Json, Format::Table])?;
    let listed = run.client().members();
    let (answer, members) = listed.map_err(|failure| run.failed(&failure, "{}"))?;
    if let (Reply::MemberList(reply), Format::Json) = (&answer.reply, format) {
        run.output.line(&members_json(&reply.header, None, &members));
        return Ok(());
    }
    let titles = table::titles(&rows::member(&Member::default()));
    run.print_rows(format, &titles, &members.iter().map(rows::member).collect::<Vec<_>>());
    Ok(())
}

fn peer_urls(run: &Run<'_, '_>) -> Ran<Vec<String>> {
    let urls = Some(run.arguments.text("peer-urls")).filter(|urls| !urls.is_empty());
    let checked = |url: &str| {
        Url::parse(url.trim()).map(|_| url.trim().to_owned()).map_err(|why| error(1, &why))
    };
    urls.ok_or_else(|| bad_arguments("member peer urls not provided"))?
        .split(',')
        .map(checked)
        .collect()
}

fn id(run: &Run<'_, '_>) -> Ran<u64> {
    let [text] = run.operands("member ID is not provided")?;
    hex(&text)
        .map_err(|why| bad_arguments(&format!("bad member ID arg ({why}), expecting ID in Hex")))
}

fn hex(text: &str) -> Result<u64, String> {
    u64::from_str_radix(text, 16)
        .map_err(|_| format!("strconv.ParseUint: parsing {text:?}: invalid syntax"))
}

/// Sends a change, and prints its result. Returns the response unless it was printed as JSON.
fn change(
    run: &mut Run<'_, '_>,
    command: Command,
    id: u64,
    done: &str,
) -> Ran<Option<MemberChangeReply>> {
    let format = run.format(&[Format::Json])?;
    let Reply::MemberChange(reply) = run.ask(command)?.reply else { return Ok(None) };
    if format == Format::Json {
        run.output.line(&members_json(
            &reply.header,
            reply.member.as_ref().filter(|_| id == 0),
            &reply.members,
        ));
        return Ok(None);
    }
    let id = reply.member.as_ref().map_or(id, |member| member.id);
    run.output.line(&format!("Member {id:16x} {done} cluster {:16x}", reply.header.cluster_id));
    Ok(Some(reply))
}

pub(super) fn add(run: &mut Run<'_, '_>) -> Ran {
    let [name] = run.operands(if run.arguments.operands.is_empty() {
        "member name not provided"
    } else {
        "too many arguments"
    })?;
    let (peer_urls, is_learner) = (peer_urls(run)?, run.arguments.is_set("learner"));
    let command = call(
        "Cluster/MemberAdd",
        &MemberAddRequest { peer_urls: peer_urls.clone(), is_learner },
        false,
    );
    let names_role = is_learner && run.version().minor >= 6;
    let Some(reply) =
        change(run, command, 0, if names_role { "added as learner to" } else { "added to" })?
    else {
        return Ok(());
    };
    let name_of = |member: &Member| {
        if Some(member) == reply.member.as_ref() { name.clone() } else { member.name.clone() }
    };
    let entries = reply
        .members
        .iter()
        .flat_map(|member| member.peer_urls.iter().map(|url| format!("{}={url}", name_of(member))));
    let (cluster, urls) = (entries.collect::<Vec<_>>().join(","), peer_urls.join(","));
    run.output.line(&format!(
        "\nETCD_NAME={name:?}\nETCD_INITIAL_CLUSTER={cluster:?}\nETCD_INITIAL_ADVERTISE_PEER_URLS={urls:?}\n\
         ETCD_INITIAL_CLUSTER_STATE=\"existing\""
    ));
    Ok(())
}

pub(super) fn remove(run: &mut Run<'_, '_>) -> Ran {
    let id = id(run)?;
    change(run, call("Cluster/MemberRemove", &MemberRequest { id }, false), id, "removed from")
        .map(drop)
}

pub(super) fn promote(run: &mut Run<'_, '_>) -> Ran {
    let id = id(run)?;
    change(run, call("Cluster/MemberPromote", &MemberRequest { id }, false), id, "promoted in")
        .map(drop)
}

pub(super) fn update(run: &mut Run<'_, '_>) -> Ran {
    let (id, peer_urls) = (id(run)?, peer_urls(run)?);
    change(
        run,
        call("Cluster/MemberUpdate", &MemberUpdateRequest { id, peer_urls }, false),
        id,
        "updated in",
    )
    .map(drop)
}

pub(super) fn move_leader(run: &mut Run<'_, '_>) -> Ran {
    let [text] = run.operands("move-leader command needs 1 argument")?;
    let (id, _) = (hex(&text).map_err(|why| bad_arguments(&why))?, run.format(&[])?);
    for endpoint in run.endpoints() {
        let status =
            run.client_of(vec![endpoint.clone()]).ask(Command::Maintenance(Maintenance::Status));
        let Reply::Status(status) = status.map_err(|failure| run.failed(&failure, "{}"))?.reply
        else {
            continue;
        };
        if status.leader == status.header.member_id {
            let moved = run.client_of(vec![endpoint]).ask(call(
                "Maintenance/MoveLeader",
                &MemberRequest { id },
                false,
            ));
            moved.map_err(|failure| run.failed(&failure, "{}"))?;
            run.output.line(&format!("Leadership transferred from {:x} to {id:x}", status.leader));
            return Ok(());
        }
    }
    Err(bad_arguments(&format!(
        "no leader endpoint given at [{}]",
        run.arguments.list("endpoints").join(" ")
    )))
}
