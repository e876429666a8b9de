//! Entry point of the directory viewer worker, which parses a data directory that the user opened.

fn main() {
    #[cfg(target_arch = "wasm32")]
    web_directory_viewer::start();
}
