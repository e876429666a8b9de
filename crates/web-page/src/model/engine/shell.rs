//! Accepts commands pasted from a shell, by stripping the client program. The console refuses its options.

/// Client programs that may precede a command.
const PROGRAMS: [&str; 4] = ["etcdctl", "zkCli.sh", "zkcli", "./zkCli.sh"];

/// Extracts the command from a shell line: `$ etcdctl put a b` yields `put a b`.
pub(crate) fn command_in(line: &str) -> &str {
    let mut rest = line.trim_start_matches(['$', ' ']);
    rest = rest.strip_prefix("ETCDCTL_API=3").unwrap_or(rest).trim_start();
    let next = |text: &str| text.find(char::is_whitespace).unwrap_or(text.len());
    if !PROGRAMS.contains(&&rest[..next(rest)]) {
        return line;
    }
    rest = rest[next(rest)..].trim_start();
    if rest.is_empty() { "help" } else { rest }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_from_a_shell_asks_the_same_here() {
        for (line, command) in [
            ("etcdctl put a b", "put a b"),
            ("$ ETCDCTL_API=3 etcdctl get a --prefix", "get a --prefix"),
            ("etcdctl --endpoints n2:2379 get a", "--endpoints n2:2379 get a"),
            ("zkCli.sh ls /", "ls /"),
            ("etcdctl", "help"),
            ("put etcdctl 1", "put etcdctl 1"),
            ("  put a 'b  c'", "  put a 'b  c'"),
        ] {
            assert_eq!(command_in(line), command);
        }
    }
}
