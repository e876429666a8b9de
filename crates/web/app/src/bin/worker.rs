//! Entry point of the simulation worker. It owns the world and its storage, or runs a search (see `web_worker::search`).

/// Counts the bytes in use. The size of WebAssembly memory would not do, because it never shrinks.
#[cfg(target_arch = "wasm32")]
#[global_allocator]
static ALLOCATOR: cap::Cap<std::alloc::System> = cap::Cap::new(std::alloc::System, usize::MAX);

fn main() {
    #[cfg(target_arch = "wasm32")]
    sim_repair::install();
    #[cfg(target_arch = "wasm32")]
    if web_worker::search::is_wanted() {
        web_worker::search::start();
    } else {
        web_worker::start(|| ALLOCATOR.allocated() as u64);
    }
}
