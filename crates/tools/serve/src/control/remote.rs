//! The client side of the control port, for `quorarium do`.

use std::io::{self, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};

use crate::net::control_port;

/// The result of a command sent to the control port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandResult {
    /// Whether the command succeeded.
    pub ok: bool,
    /// The command's output, or the error message.
    pub text: String,
}

/// Sends a command to the cluster whose first server listens on `port`, and waits for the result.
pub fn send_command(port: u16, line: &str) -> io::Result<CommandResult> {
    send_to_control_port(control_port(port)?, line)
}

/// Sends a command to the control port `port`, and waits for the result.
pub fn send_to_control_port(port: u16, line: &str) -> io::Result<CommandResult> {
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    let length = line.len();
    write!(
        stream,
        "POST /do HTTP/1.1\r\nHost: localhost\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{line}"
    )?;
    let mut response = Vec::new();
    stream.read_to_end(&mut response)?;
    parse_response(&response)
        .ok_or_else(|| io::Error::other("the response is not from `quorarium serve`"))
}

fn parse_response(response: &[u8]) -> Option<CommandResult> {
    let end = response.windows(4).position(|part| part == b"\r\n\r\n")?;
    let status = response.strip_prefix(b"HTTP/1.1 ")?.get(..3)?;
    let text = String::from_utf8(response[end + 4..].to_vec()).ok()?;
    Some(CommandResult { ok: status == b"200", text: text.trim_end_matches('\n').to_owned() })
}
