//! The program `etcd`. It checks its flags, finds the machine that its URLs name, and starts a server there.

use etcd::flags::table;
use etcd::flags::{FlagError, Flags, Url};
use etcd::release::{Rule, Version};
use etcd_output::json;
use etcd_output::log::{Level, log_line};
use shell::{Call, Output, Sink};
use sim::engine::ServerFlags;
use sim::engine::Settings;
use sim::engine::etcd::{node_of_address, unsimulated, with_flags};
use sim::scenario::{HostAction, MILLISECOND_NS};
use sim::{Node, World};

use crate::host::{Failure, Host};
use crate::processes::State;

/// The flags that name a server's machine, each with its only port. The first specific address decides.
const ADDRESSES: [(&str, u16); 4] = [
    ("listen-peer-urls", 2380),
    ("listen-client-urls", 2379),
    ("initial-advertise-peer-urls", 2380),
    ("advertise-client-urls", 2379),
];

/// Returns the flags in `$N1` and its like.
pub(crate) fn usual_flags(node: Node) -> String {
    let address = format!("http://127.46.0.{}", node.0);
    format!(
        "--name {node} --data-dir {node}.etcd --listen-client-urls {address}:2379 --advertise-client-urls http://{node}:2379 \
         --listen-peer-urls {address}:2380 --initial-advertise-peer-urls http://{node}:2380"
    )
}

pub(crate) fn version(world: &World) -> Version {
    match &world.spec().engine {
        Settings::Etcd(settings) => settings.version,
        Settings::Zookeeper(_) => unreachable!("only etcd has a terminal"),
    }
}

pub(crate) fn etcd(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let now_ns = host.now_ns();
    let flags = match Flags::parse(call.arguments, call.environment)
        .and_then(|flags| flags.for_release(version(host.world())))
    {
        Ok(flags) => flags,
        Err(FlagError::Help) => {
            output.line(&help(version(host.world())));
            return Ok(());
        }
        Err(FlagError::Usage(message)) => return Err(Failure::Exit(2, message)),
        Err(FlagError::Invalid(message)) => return Err(unverified(now_ns, &message)),
        Err(FlagError::Conflict(variable)) => return Err(conflict(now_ns, &variable)),
    };
    if flags.is_true("version") {
        output.line(&format!("etcd Version: {}", version(host.world())));
        return Ok(());
    }
    with_flags(host.world().spec(), &flags).map_err(|error| unverified(now_ns, &error))?;
    let node = machine(host.world(), &flags)?;
    let simulated = simulated(host, &flags)?;

    let log = if let Sink::File(path) = &call.sinks[1] {
        path.clone()
    } else {
        format!("{}.log", flags.text("name").replace('/', "-"))
    };
    let (session, world) = host.parts();
    session.texts.write(world, &log, "", true).map_err(|why| format!("{log}: {why}"))?;
    session.texts.log_to(world, &log, node, crate::texts::log_end(world, node));
    host.act(HostAction::Start(node, simulated))?;
    host.pass(MILLISECOND_NS);
    let state = State::Server(node, host.world().machine(node).boots());
    let id = host.session.start(call, state, true);
    host.session.forced.extend(flags.is_true("force-new-cluster").then_some(id));
    output.process = Some(id);
    host.pass(100 * MILLISECOND_NS);
    Ok(())
}

fn unverified(now_ns: u64, error: &str) -> Failure {
    log_line(
        Level::Warn,
        now_ns,
        "etcdmain/etcd.go:75",
        "failed to verify flags",
        &format!(r#""error":{}"#, json::string(error)),
    )
    .into()
}

/// The failure of a program that has one option as a flag and as a variable.
pub(crate) fn conflict(now_ns: u64, variable: &str) -> Failure {
    let message = "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment \
        variable or disable flag))";
    log_line(
        Level::Fatal,
        now_ns,
        "flags/flag.go:85",
        message,
        &format!(r#""environment-variable":{}"#, json::string(variable)),
    )
    .into()
}

/// Returns the stopped machine that has the addresses in the flags.
fn machine(world: &World, flags: &Flags) -> Result<Node, Failure> {
    let now_ns = world.now_ns();
    let unbound = |address: &str, why| {
        let error =
            format!(r#""error":{}"#, json::string(&format!("listen tcp {address}: bind: {why}")));
        Failure::from(log_line(
            Level::Fatal,
            now_ns,
            "etcdmain/etcd.go:204",
            "discovery failed",
            &error,
        ))
    };
    if flags.given("listen-client-urls").is_some() && flags.given("advertise-client-urls").is_none()
    {
        return Err(unverified(
            now_ns,
            "--advertise-client-urls is required when --listen-client-urls is set explicitly",
        ));
    }
    let mut found = None;
    for (name, wanted_port) in ADDRESSES.into_iter().filter(|(name, _)| flags.given(name).is_some())
    {
        for text in flags.list(name) {
            let url = Url::parse(&text)?;
            let (address, _) = url.host_and_port().filter(|(_, port)| *port == wanted_port).ok_or_else(|| {
                format!("etcd: --{name} {text} is not simulated: each machine has the ports 2379 and 2380")
            })?;
            let next = Node(world.spec().nodes + 1);
            if node_of_address(address) == Some(next) {
                return Err(Failure::Lacks(format!(
                    "etcd: there is no machine {next}. In the workbench, the line `member add {next}` creates it."
                )));
            }
            let node = node_of_address(address).filter(|node| (1..next.0).contains(&node.0));
            let (binds, is_specific) = (
                name.starts_with("listen"),
                !matches!(address, "0.0.0.0" | "127.0.0.1" | "localhost"),
            );
            if binds && is_specific && address.parse::<std::net::Ipv4Addr>().is_err() {
                return Err(unverified(
                    now_ns,
                    &format!("expected IP in URL for binding ({text})"),
                ));
            }
            if binds && is_specific && node.is_none() {
                return Err(unbound(url.rest, "cannot assign requested address"));
            }
            found = found.or(node.filter(|_| is_specific));
        }
    }
    let node = found.unwrap_or(Node(1));
    if world.machine(node).is_up() {
        let address =
            found.map_or_else(|| "127.0.0.1".to_owned(), |node| format!("127.46.0.{}", node.0));
        return Err(unbound(&format!("{address}:2380"), "address already in use"));
    }
    Ok(node)
}

/// Returns the flags for the scenario, and reports those that it lacks.
fn simulated(host: &mut Host<'_>, flags: &Flags) -> Result<ServerFlags, Failure> {
    // A scenario has other defaults for these.
    let defaults = ["name", "advertise-client-urls", "initial-advertise-peer-urls"];
    let mut arguments: Vec<String> = defaults
        .iter()
        .map(|name| format!("--{name}={}", flags.text(name)))
        .chain(flags.arguments())
        .collect();
    for (name, is_harmless) in unsimulated(flags) {
        if !is_harmless {
            return Err(Failure::Lacks(format!("etcd: --{name} is not simulated")));
        }
        host.session.news.warn(&format!("etcd: --{name} has no effect here"));
        arguments.retain(|argument| !argument.starts_with(&format!("--{name}=")));
    }
    for variable in flags.unknown_variables() {
        host.session.news.warn(&format!("etcd: unrecognized environment variable {variable}"));
    }
    arguments.retain(|argument| !argument.starts_with("--listen-"));
    Ok(ServerFlags(Flags::parse(&arguments, &[]).expect("these flags were parsed before")))
}

/// Returns the flags that a simulated server applies.
pub(crate) fn flags() -> impl Iterator<Item = table::Flag> {
    table::flags().filter(|flag| sim::engine::etcd::is_applied(flag.name))
}

fn help(version: Version) -> String {
    let line = |flag: table::Flag| {
        let is_experimental = flag.is_experimental && !version.has(Rule::DROPS_OLD_FLAGS);
        let prefix = if is_experimental { "experimental-" } else { "" };
        let default =
            if flag.default.is_empty() { String::new() } else { format!(" '{}'", flag.default) };
        format!("\n  --{prefix}{}{default}", flag.name)
    };
    let intro = "Usage:\n\n  etcd [flags]\n\nThe server starts in the background, and logs to NAME.log. A flag can also be a \
        variable: --data-dir is ETCD_DATA_DIR.\n\nThe simulated flags:";
    std::iter::once(intro.to_owned()).chain(flags().map(line)).collect()
}
