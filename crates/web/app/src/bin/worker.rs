//! Entry point of the simulation worker. It owns the world and its storage, or runs a search (see `web_worker::search`).

fn main() {
    #[cfg(target_arch = "wasm32")]
    if web_worker::search::is_wanted() {
        web_worker::search::start();
    } else {
        web_worker::start();
    }
}
