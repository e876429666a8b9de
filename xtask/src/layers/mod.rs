//! Tests that imports run one way inside a crate. Cargo enforces the order of the crates themselves.

mod rules;
mod source;

use self::source::{Source, exports, sources};

/// The top-level modules of one crate, or of crates that re-export each other's modules.
struct Stack {
    /// Folders below `crates`.
    crates: &'static [&'static str],
    /// Highest first. A module imports only from later layers, and from the modules that `+` joins it with.
    layers: &'static [&'static str],
    /// Whether the order also applies to unit tests.
    covers_tests: bool,
}

const SIMULATOR: Stack = Stack {
    crates: &["sim/tools", "sim/world", "sim/core"],
    layers: &[
        "crash_test",
        "shrink",
        "seed_search",
        "steps",
        "stages",
        "tasks",
        "timeline",
        "transcript",
        "challenge",
        "viewer",
        "console",
        "world",
        "head",
        "activity",
        "series",
        "trails",
        "trace",
        "client",
        "network",
        "queue",
        "judge",
        "host",
        "check",
        "link",
        // `Action` and `Server` are enums of the types that these modules define, and the modules parse actions and
        // observe servers.
        "bugs+engine+fault+machine+scenario+workload",
        "rule",
        "rng",
        "path",
        "event_key",
        "base invariant view",
    ],
    covers_tests: false,
};

const SERVE: Stack = Stack {
    crates: &["tools/serve"],
    layers: &[
        "cluster parsers",
        "control",
        "net",
        "etcd zookeeper",
        "client",
        "backlog options",
        "driver http tls",
        "advertised limit memory notice private_file signals time_of_day",
        "terminal",
    ],
    covers_tests: false,
};

const DIRECTORIES: Stack = Stack {
    crates: &["tools/etcd-datadir"],
    layers: &[
        "repair+export+agreement+to_disk+rehearsal",
        "verdict",
        "choice objections",
        "proof",
        "verify+inspect+fields",
        "state",
        "matching",
        "read",
        // What `lib.rs` defines, and the crate that it re-exports from.
        "DataDir DataDirError segment files",
    ],
    covers_tests: false,
};

const PAGE: Stack = Stack {
    crates: &["web/page"],
    layers: &["testing", "app", "panels", "actions", "bridge words", "model"],
    covers_tests: true,
};

const WORKER: Stack = Stack {
    crates: &["web/worker"],
    layers: &[
        "tests",
        "shell search",
        "session",
        "persistence",
        "run",
        "steps",
        "playback",
        "console",
        "journal",
        "position reply welcome",
    ],
    covers_tests: false,
};

impl Stack {
    /// Returns a module's layer, and the modules that it is joined with.
    fn place(&self, module: &str) -> Option<(usize, &str)> {
        self.layers.iter().enumerate().find_map(|(at, layer)| {
            Some((at, layer.split(' ').find(|joined| joined.split('+').any(|it| it == module))?))
        })
    }

    /// Describes each wrong import of a file. `lib` is the text of its crate's root.
    fn violations(&self, source: &Source, lib: &str) -> Vec<String> {
        let (path, exports) = (&source.path, exports(lib));
        let Some(own) = self.place(source.module()) else {
            return vec![format!("{path} is in no layer")];
        };
        let is_allowed = |name: &str| {
            let place = self.place(name).or_else(|| self.place(exports.get(name)?));
            place.is_some_and(|place| place == own || place.0 > own.0)
        };
        let imports =
            source.imports(self.covers_tests).into_iter().filter(|name| !is_allowed(name));
        imports.map(|name| format!("{path} imports {name}")).collect()
    }
}

#[test]
fn layers_import_only_downwards() {
    let mut violations = Vec::new();
    for stack in [SIMULATOR, SERVE, DIRECTORIES, PAGE, WORKER] {
        for folder in stack.crates {
            let (lib, files) = (source::lib(folder), sources(folder));
            let imports = files.iter().flat_map(|file| file.imports(false)).count();
            assert!(imports > files.len() / 2, "{folder} has only {imports} imports");
            let found = files.iter().flat_map(|file| stack.violations(file, &lib));
            violations.extend(found.map(|it| format!("{folder}: {it}")));
        }
    }
    assert_eq!(violations, [""; 0]);
}

#[test]
fn layers_find_a_wrong_import_in_every_spelling() {
    let in_tests = "#[cfg(test)]\nmod tests {\n    use crate::app::App;\n}";
    for (stack, path, text, expected) in [
        (SIMULATOR, "engine/row.rs", "use crate::world::World;", 1),
        (SIMULATOR, "engine/row.rs", "fn run(world: &crate::World) {}", 1),
        (SIMULATOR, "engine/row.rs", "use crate::{base::{Node, Time}, world::World};", 1),
        (SIMULATOR, "engine/row.rs", "use crate::*;", 1),
        (SIMULATOR, "engine/row.rs", "use super::super::world::World;", 1),
        (SIMULATOR, "engine/mod.rs", "use super::world::World;", 1),
        (SIMULATOR, "rng.rs", "use super::scenario::Action;", 1),
        (SIMULATOR, "event_key.rs", "use crate::machine::Machine;", 1),
        (SIMULATOR, "unlisted.rs", "", 1),
        (SIMULATOR, "console.rs", "use crate::World;", 0),
        (SIMULATOR, "engine/row.rs", "use crate::base::Node;\nuse crate::machine::Machine;", 0),
        (SIMULATOR, "engine/row.rs", "use super::Caches;\n/// See [`crate::World`].", 0),
        (SIMULATOR, "engine/row.rs", in_tests, 0),
        (PAGE, "model/page.rs", in_tests, 1),
        (SERVE, "etcd/mod.rs", "use crate::zookeeper::Frame;", 1),
    ] {
        let source = Source { path: path.into(), text: text.into() };
        let found = stack.violations(&source, "pub use self::world::World;");
        assert_eq!(found.len(), expected, "{path}: {text}: {found:?}");
    }
}
