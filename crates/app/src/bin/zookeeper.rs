//! Entry point of the simulation worker that includes both etcd and ZooKeeper.
//!
//! The UI starts it when a session needs ZooKeeper. It also runs searches (see `app::search`), since it has every
//! engine.

fn main() {
    #[cfg(target_arch = "wasm32")]
    if app::search::is_wanted() {
        app::search::start();
    } else {
        app::worker::start();
    }
}
