//! The decoder, which shows the Kubernetes objects in an etcd data directory or snapshot.
//!
//! It runs in its own worker, which starts only if the directory viewer finds Kubernetes data. It opens the same files
//! as the directory viewer, so the objects appear while the directory viewer is still verifying.
//!
//! The decoder keeps the state of its three tabs and lays them out as [`web_protocol::element::Element`]s. The page only draws these,
//! so a first visit downloads little code for them. The value of a Secret stays in the worker until the user reveals it
//! or downloads a recovery. Encryption keys never leave it.
//!
//! | module | contents |
//! |---|---|
//! | [`session`] | the open files, and the dispatch of the user's actions |
//! | `snapshot`, `memory` | the objects of one file with their versions, and its copy in memory |
//! | `overview`, `space`, `findings`, `secrets` | the Overview tab |
//! | `objects`, `detail`, `versions` | the Objects tab: the list, the selected object, its history |
//! | `filter`, `facets` | which objects that tab lists |
//! | `recovery` | *Recover this namespace* |
//! | `changes`, `compare`, `difference` | the Compare tab: what differs, the list, and one object side by side |
//! | `lines` | YAML lines, masked and aligned |
//! | `markup` | builds elements |
//! | `shell` | messaging (browser only) |

mod changes;
mod compare;
mod detail;
mod difference;
mod facets;
mod filter;
mod findings;
mod lines;
mod markup;
mod memory;
mod objects;
mod overview;
mod recovery;
mod secrets;
pub mod session;
#[cfg(target_arch = "wasm32")]
mod shell;
mod snapshot;
mod space;
mod versions;

#[cfg(target_arch = "wasm32")]
pub use shell::start;

#[cfg(test)]
mod tests;
