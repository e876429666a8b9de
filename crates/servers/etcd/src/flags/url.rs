//! The URLs in etcd's flags.

/// A URL in one of etcd's flags.
pub struct Url<'a> {
    /// `http`, `https`, `unix` or `unixs`.
    pub scheme: &'a str,
    /// The host and port, or the path of a Unix socket.
    pub rest: &'a str,
}

impl<'a> Url<'a> {
    /// Validates a URL, with etcd's messages.
    pub fn parse(text: &'a str) -> Result<Url<'a>, String> {
        let (scheme, rest) =
            text.split_once("://").or_else(|| text.split_once(':')).unwrap_or_default();
        let url = Url { scheme, rest };
        match scheme {
            "unix" | "unixs" => Ok(url),
            "http" | "https" if rest.contains('/') => {
                Err(format!("URL must not contain a path: {text}"))
            }
            "http" | "https" if url.host_and_port().is_some() => Ok(url),
            "http" | "https" => {
                Err(format!("URL address does not have the form \"host:port\": {text}"))
            }
            _ => Err(format!("URL scheme must be http, https, unix, or unixs: {text}")),
        }
    }

    /// Returns the host and the port, unless the URL names a Unix socket.
    pub fn host_and_port(&self) -> Option<(&'a str, u16)> {
        let (host, port) = self.rest.rsplit_once(':')?;
        Some((host.trim_start_matches('[').trim_end_matches(']'), port.parse().ok()?))
    }

    /// Whether connections use TLS.
    pub fn has_tls(&self) -> bool {
        matches!(self.scheme, "https" | "unixs")
    }
}
