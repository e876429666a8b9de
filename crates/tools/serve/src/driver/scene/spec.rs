//! Parses a scene and its settings: `NAME [key=PREFIX] [after=TIME] [every=TIME] [for=TIME]`.

use std::str::FromStr;

use sim::scenario::{ClusterSpec, parse_time, print_time};

use super::{Play, SCENES, Scene};

/// A scene and its settings. Words are quoted as in a shell, and times are virtual.
#[derive(Clone, Debug)]
pub struct SceneSpec {
    pub(super) scene: &'static Scene,
    /// The key prefix that the scene is aimed at.
    pub(super) key: Option<String>,
    /// The delay before the scene may start.
    pub(super) after_ns: u64,
    /// The interval at which the fault repeats.
    pub(super) every_ns: Option<u64>,
    /// The duration of the fault, for a scene without a trigger.
    pub(super) for_ns: u64,
}

/// The reason why a scene's specification is invalid, or does not fit the cluster.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct SceneError(String);

impl FromStr for SceneSpec {
    type Err = SceneError;

    fn from_str(text: &str) -> Result<SceneSpec, SceneError> {
        parse(text).map_err(SceneError)
    }
}

fn parse(text: &str) -> Result<SceneSpec, String> {
    let words = shlex::split(text).ok_or("the scene has an unclosed quote")?;
    let names = || SCENES.iter().map(|scene| scene.name).collect::<Vec<_>>().join(", ");
    let (name, settings) =
        words.split_first().ok_or_else(|| format!("missing scene; expected one of {}", names()))?;
    let scene = SCENES.iter().find(|scene| scene.name == name);
    let scene = scene
        .ok_or_else(|| format!("unknown scene {}; expected one of {}", quoted(name), names()))?;
    let for_ns = if let Play::Timed { for_ns, .. } = scene.play { for_ns } else { 0 };
    let mut spec = SceneSpec { scene, key: None, after_ns: 0, every_ns: None, for_ns };
    let mut seen = Vec::new();
    for setting in settings {
        let (name, value) = setting.split_once('=').unwrap_or((setting, ""));
        if seen.contains(&name) {
            return Err(format!("{name}= is given twice"));
        }
        spec.set(name, value)?;
        seen.push(name);
    }
    match spec.every_ns {
        Some(every_ns) if every_ns <= spec.for_ns => Err(format!(
            "every={} is too short; expected more than the duration of the fault, for={}",
            print_time(every_ns),
            print_time(spec.for_ns)
        )),
        _ => Ok(spec),
    }
}

/// Quotes a word of the input for an error message.
fn quoted(word: &str) -> String {
    format!("`{}`", files::report::escaped(word).chars().take(100).collect::<String>())
}

impl SceneSpec {
    fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        let time = || {
            let error = || {
                format!("invalid time {} for {name}=; expected a time such as 10s", quoted(value))
            };
            parse_time(value).ok_or_else(error)
        };
        match name {
            "key" if value.is_empty() => return Err("key= needs a key prefix".to_owned()),
            "key" => self.key = Some(value.to_owned()),
            "after" => self.after_ns = time()?,
            "every" | "for" if !matches!(self.scene.play, Play::Timed { .. }) => {
                return Err(format!("{name}= applies only to leader-change and stall"));
            }
            "every" => self.every_ns = Some(time()?),
            "for" if time()? == 0 => return Err("for= must be more than 0s".to_owned()),
            "for" => self.for_ns = time()?,
            _ => {
                return Err(format!(
                    "unknown setting {}; expected key=PREFIX, after=TIME, every=TIME or for=TIME",
                    quoted(name)
                ));
            }
        }
        Ok(())
    }

    /// Returns the key prefix. It is empty if the scene is aimed at all keys.
    pub(super) fn prefix(&self) -> &[u8] {
        self.key.as_deref().unwrap_or_default().as_bytes()
    }

    /// Describes what the scene waits for, such as `waiting until a client writes`.
    pub fn waiting(&self) -> String {
        let delay = (self.after_ns > 0).then(|| print_time(self.after_ns));
        let key = self.key.as_ref().map(|key| format!(" (key={})", files::report::escaped(key)));
        let until = match self.scene.play {
            Play::Triggered { trigger, .. } => {
                format!("a client {trigger}{}", key.unwrap_or_default())
            }
            Play::Timed { .. } if key.is_some() => {
                let delay = delay.map(|delay| format!(", and then {delay}"));
                let (key, delay) = (key.unwrap_or_default(), delay.unwrap_or_default());
                return format!("waiting until a client writes{key}{delay}");
            }
            Play::Timed { needs, .. } => needs.to_owned(),
        };
        match delay {
            Some(delay) => format!("waiting {delay}, and then until {until}"),
            None => format!("waiting until {until}"),
        }
    }

    /// Returns the start of a `cluster` line for the scene, or an error if it needs more than `nodes` servers. `engine`
    /// applies if the scene runs on both engines.
    pub fn cluster(&self, engine: &str, nodes: Option<u32>) -> Result<String, SceneError> {
        let Scene { name, servers, .. } = self.scene;
        let engine = servers.engine.unwrap_or(engine);
        let least = servers.least(engine);
        match nodes.unwrap_or(if engine == "etcd" { 3 } else { least }) {
            nodes if nodes >= least || nodes == 0 => Ok(format!("{engine} nodes={nodes}")),
            nodes => Err(SceneError(format!(
                "--nodes {nodes}: expected {least} or more for the scene {name}, because {}",
                servers.reason
            ))),
        }
    }

    /// Checks that the scene's fault can exist in a cluster.
    pub fn check(&self, cluster: &ClusterSpec) -> Result<(), SceneError> {
        self.check_servers(cluster.engine.engine().name, cluster.founders())
    }

    pub(super) fn check_servers(&self, engine: &str, count: u32) -> Result<(), SceneError> {
        let Scene { name, servers, .. } = self.scene;
        let least = servers.least(engine);
        let problem = match servers.engine {
            Some(own) if own != engine => format!("is for {own}, but the cluster runs {engine}"),
            _ if count < least => format!(
                "needs {least} or more servers, because {}; the cluster has {count}",
                servers.reason
            ),
            _ => return Ok(()),
        };
        Err(SceneError(format!("the scene {name} {problem}")))
    }
}
