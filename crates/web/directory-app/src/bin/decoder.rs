//! Entry point of the decoder worker, which shows the Kubernetes objects in a data directory that the user opened.

fn main() {
    #[cfg(target_arch = "wasm32")]
    web_decoder::start();
}
