//! Shows the progress of the first build on the port that Trunk serves later.
//!
//! Every address except the animation's gets `www/building.html` with the status 503. That page polls its own address,
//! and reloads when that succeeds, so a link to a lesson opens that lesson.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::Duration;

const PAGE: &str = include_str!("../../www/building.html");
const ANIMATION: &[u8] = include_bytes!("../../docs/images/recovery.gif");
/// The start of the page's request for [`ANIMATION`].
const ANIMATION_REQUEST: &[u8] = b"GET /building.gif ";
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
    let mut lines = BufReader::new(stream.take(REQUEST_BYTES_MAX)).split(b'\n');
    let request = lines.next().transpose()?.unwrap_or_default();
    // Closing a socket with unread bytes would reset the connection.
    for line in lines {
        if line?.trim_ascii().is_empty() {
            break;
        }
    }
    let (status, kind, body) = if request.starts_with(ANIMATION_REQUEST) {
        ("200 OK", "image/gif", ANIMATION)
    } else {
        ("503 Service Unavailable", "text/html; charset=utf-8", page.as_bytes())
    };
    let headers = "Cache-Control: no-store\r\nConnection: close";
    write!(stream, "HTTP/1.1 {status}\r\nContent-Type: {kind}\r\n{headers}\r\n\r\n")?;
    stream.write_all(body)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn get(address: SocketAddr, path: &str) -> io::Result<Vec<u8>> {
        let (mut stream, mut response) = (TcpStream::connect(address)?, Vec::new());
        write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n")?;
        stream.read_to_end(&mut response)?;
        Ok(response)
    }

    #[test]
    fn progress_is_served_beside_an_idle_connection_until_it_is_dropped() {
        let progress = Progress::listen(0).unwrap();
        let (address, _idle) = (progress.address, TcpStream::connect(progress.address).unwrap());
        progress.show(3, 7);
        let page = String::from_utf8(get(address, "/docs/").unwrap()).unwrap();
        assert!(page.starts_with("HTTP/1.1 503") && page.contains("Compiled 3 of 7"), "{page}");
        drop(progress);
        assert!(get(address, "/docs/").is_err());
    }

    #[test]
    fn the_image_that_the_page_names_is_the_animation() {
        let progress = Progress::listen(0).unwrap();
        let path = PAGE.split("src=\"").nth(1).unwrap().split('"').next().unwrap();
        let response = get(progress.address, path).unwrap();
        assert!(response.starts_with(b"HTTP/1.1 200") && response.ends_with(ANIMATION));
    }
}
