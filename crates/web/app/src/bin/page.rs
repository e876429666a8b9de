//! Entry point of the UI, a Yew application that renders the data sent by the worker.

fn main() {
    #[cfg(target_arch = "wasm32")]
    web_page::start();
}
