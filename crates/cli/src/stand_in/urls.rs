//! Turns etcd's URL flags into listeners and into what member lists show.

use std::net::{IpAddr, Ipv4Addr};

use ::serve::{Address, Advertised, Binding, Tls, Transport};

use etcd::flags::{Flags, Url};

/// The flags with the URLs to listen on.
const LISTEN: [&str; 3] = ["listen-client-urls", "listen-client-http-urls", METRICS];
const METRICS: &str = "listen-metrics-urls";

fn address(url: &Url<'_>) -> Result<Address, String> {
    let Url { scheme, rest } = url;
    let ip = |host: &str| match host {
        "localhost" => Some(Ipv4Addr::LOCALHOST.into()),
        host => host.parse::<IpAddr>().ok(),
    };
    if scheme.starts_with("unix") {
        return Ok(Address::Unix(rest.into()));
    }
    let address = url.host_and_port().and_then(|(host, port)| Some((ip(host)?, port).into()));
    address
        .map(Address::Tcp)
        .ok_or_else(|| format!("expected IP in URL for binding ({scheme}://{rest})"))
}

/// Returns the sockets for clients. The peer URLs need none, because the servers share one process.
pub(super) fn listeners(flags: &Flags, tls: Option<&Tls>) -> Result<Vec<Binding>, String> {
    if flags.given("listen-client-urls").is_some() && flags.given("advertise-client-urls").is_none()
    {
        return Err(
            "--advertise-client-urls is required when --listen-client-urls is set explicitly"
                .to_owned(),
        );
    }
    let mut listeners: Vec<Binding> = Vec::new();
    for name in LISTEN {
        for url in flags.list(name) {
            let url = Url::parse(&url)?;
            let address = address(&url).map_err(|error| format!("--{name}: {error}"))?;
            let transport =
                tls.filter(|_| url.has_tls()).cloned().map_or(Transport::Plain, Transport::Tls);
            let is_for_metrics = name == METRICS;
            let is_same = |other: &&mut Binding| {
                other.address == address && other.is_for_metrics == is_for_metrics
            };
            match listeners.iter_mut().find(is_same) {
                Some(other) => other.transport = combined(other.transport.clone(), transport),
                None => listeners.push(Binding { address, transport, is_for_metrics }),
            }
        }
    }
    Ok(listeners)
}

/// Returns the transport of an address that has two URLs.
fn combined(first: Transport, second: Transport) -> Transport {
    match (first, second) {
        (Transport::Plain, Transport::Tls(tls)) | (Transport::Tls(tls), Transport::Plain) => {
            Transport::Both(tls)
        }
        (first, _) => first,
    }
}

/// Returns the first URL to listen on that needs TLS.
pub(super) fn first_with_tls(flags: &Flags) -> Option<String> {
    let mut urls = LISTEN.iter().flat_map(|name| flags.list(name));
    urls.find(|url| Url::parse(url).is_ok_and(|url| url.has_tls()))
}

/// Returns the hosts in the URLs to listen on.
pub(super) fn listening_hosts(flags: &Flags) -> Vec<String> {
    LISTEN.iter().flat_map(|name| hosts(flags, name)).collect()
}

fn hosts(flags: &Flags, name: &str) -> Vec<String> {
    let host = |url: &String| Some(Url::parse(url).ok()?.host_and_port()?.0.to_owned());
    flags.list(name).iter().filter_map(host).collect()
}

pub(super) fn advertised(flags: &Flags) -> Advertised {
    Advertised {
        name: flags.text("name"),
        peer_urls: flags.list("initial-advertise-peer-urls"),
        client_urls: flags.list("advertise-client-urls"),
    }
}

/// Returns the host names that HTTP requests may use: the advertised names, and those in `--host-whitelist`.
pub(super) fn allowed_hosts(flags: &Flags) -> Vec<String> {
    [hosts(flags, "advertise-client-urls"), flags.list("host-whitelist")].concat()
}

/// Checks the flags that etcd reads only when it has no data directory yet.
pub(super) fn check_new_cluster(flags: &Flags) -> Result<(), String> {
    const ALONE: &str = "several processes cannot form one cluster; set QUORARIUM_NODES instead";
    match flags.text("initial-cluster-state").as_str() {
        "new" => {}
        "existing" => return Err(format!("--initial-cluster-state existing is refused: {ALONE}")),
        other => return Err(format!("--initial-cluster-state {other}: expected new or existing")),
    }
    let (name, members) = (flags.text("name"), flags.list("initial-cluster"));
    let is_own = |member: &String| member.split_once('=').is_some_and(|(other, _)| other == name);
    match members.iter().filter(|member| is_own(member)).count() {
        own if own == members.len() => Ok(()),
        0 => Err(format!("couldn't find local name {name:?} in the initial cluster configuration")),
        _ => Err(format!("--initial-cluster with other members is refused: {ALONE}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stand_in::flags::tests::parse;

    fn listening(urls: &str) -> Result<Vec<String>, String> {
        let flags =
            parse(&format!("--listen-client-urls {urls} --advertise-client-urls http://a:1"))
                .unwrap();
        Ok(listeners(&flags, None)?.iter().map(|one| one.address.to_string()).collect())
    }

    #[test]
    fn urls_become_sockets() {
        let all = listening(
            "http://localhost:7,http://127.0.0.1:7,http://[::1]:0,unix:///tmp/a.sock,unix://localhost:1",
        );
        assert_eq!(all.unwrap(), ["127.0.0.1:7", "[::1]:0", "/tmp/a.sock", "localhost:1"]);
        assert_eq!(
            listeners(&parse("").unwrap(), None).unwrap()[0].address.to_string(),
            "127.0.0.1:2379"
        );
        assert!(listening("http://example.test:7").unwrap_err().contains("expected IP in URL"));
    }

    #[test]
    fn a_new_cluster_has_only_this_process() {
        let check = |line| check_new_cluster(&parse(line).unwrap());
        assert_eq!(check("--name a --initial-cluster a=http://a:1,a=http://a:2"), Ok(()));
        assert!(
            check("--name a --initial-cluster b=http://b:1")
                .unwrap_err()
                .starts_with("couldn't find")
        );
        for line in [
            "--name a --initial-cluster a=http://a:1,b=http://b:1",
            "--initial-cluster-state existing",
        ] {
            assert!(check(line).unwrap_err().contains("QUORARIUM_NODES"), "{line}");
        }
    }
}
