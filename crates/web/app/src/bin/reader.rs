//! Entry point of the reader worker, which parses a data directory that the user opened.

fn main() {
    #[cfg(target_arch = "wasm32")]
    web_reader::start();
}
