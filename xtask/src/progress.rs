//! Shows the progress of the first build on the port that Trunk serves later.
//!
//! Every address gets `www/building.html` with the status 503. That page polls its own address, and reloads when that
//! succeeds, so a link to a lesson opens that lesson.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::Duration;

const PAGE: &str = include_str!("../../www/building.html");
const REQUEST_BYTES_MAX: u64 = 64 << 10;
/// Browsers open connections that they may never use.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Dropping this frees the port.
pub(crate) struct Progress {
    pub(crate) address: SocketAddr,
    /// `None` stops the thread.
    page: Arc<Mutex<Option<String>>>,
    thread: Option<JoinHandle<()>>,
}

impl Progress {
    pub(crate) fn listen(port: u16) -> io::Result<Progress> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        let page =
            Arc::new(Mutex::new(Some(PAGE.replace(
                "{step}",
                "Installing tools and downloading crates… <progress></progress>",
            ))));
        let (address, shown) = (listener.local_addr()?, Arc::clone(&page));
        let thread = thread::spawn(move || {
            for stream in listener.incoming() {
                let Some(page) = shown.lock().expect("no holder panics").clone() else { return };
                thread::spawn(move || respond(&stream?, &page));
            }
        });
        Ok(Progress { address, page, thread: Some(thread) })
    }

    pub(crate) fn show(&self, done: usize, total: usize) {
        let step = format!(
            "Compiled {done} of {total} crates. <progress value={done} max={total}></progress>"
        );
        self.set(Some(PAGE.replace("{step}", &step)));
    }

    fn set(&self, page: Option<String>) {
        *self.page.lock().expect("no holder panics") = page;
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.set(None);
        // The thread waits for a connection.
        if let (Ok(_), Some(thread)) = (TcpStream::connect(self.address), self.thread.take()) {
            let _ = thread.join();
        }
    }
}

fn respond(mut stream: &TcpStream, page: &str) -> io::Result<()> {
    stream.set_read_timeout(Some(TIMEOUT))?;
    // Closing a socket with unread bytes would reset the connection.
    for line in BufReader::new(stream.take(REQUEST_BYTES_MAX)).split(b'\n') {
        if line?.trim_ascii().is_empty() {
            break;
        }
    }
    let headers =
        "Content-Type: text/html; charset=utf-8\r\nCache-Control: no-store\r\nConnection: close";
    write!(stream, "HTTP/1.1 503 Service Unavailable\r\n{headers}\r\n\r\n{page}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_is_served_beside_an_idle_connection_until_it_is_dropped() {
        let progress = Progress::listen(0).unwrap();
        let (address, _idle) = (progress.address, TcpStream::connect(progress.address).unwrap());
        let get = || {
            let mut stream = TcpStream::connect(address)?;
            stream.write_all(b"GET /docs/ HTTP/1.1\r\nHost: localhost\r\n\r\n")?;
            io::read_to_string(stream)
        };
        progress.show(3, 7);
        let page = get().unwrap();
        assert!(page.starts_with("HTTP/1.1 503") && page.contains("Compiled 3 of 7"), "{page}");
        drop(progress);
        assert!(get().is_err());
    }
}
