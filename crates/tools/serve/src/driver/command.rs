//! The commands of the control port and of standard input.

use super::scene::SceneCommand;

/// The commands that only a served cluster has, as `help` lists them.
pub(crate) const HELP: &str = "
Served cluster
  clients         lists the open client connections
  scene NAME      starts a scene; its settings are key=PREFIX, after=TIME, every=TIME and for=TIME
  scene stop      keeps the scene from starting another fault
  report          waits for the scene to finish and prints its report
  report --json   prints the report as JSON
  end             ends the run";

/// A command for a served cluster.
#[derive(Clone, Debug)]
pub(crate) enum ControlCommand {
    /// Ends the run.
    End,
    /// Starts or stops a scene, or returns the report.
    Scene(SceneCommand),
    /// A command of a served cluster with invalid arguments, and the error message.
    Invalid(String),
    /// Lists the open connections.
    Clients,
    /// Lists all commands.
    Help,
    /// Any other line is a command of the scenario language.
    Scenario(String),
}

impl ControlCommand {
    pub(crate) fn parse(line: &str) -> ControlCommand {
        let (verb, rest) = line.trim().split_once(char::is_whitespace).unwrap_or((line.trim(), ""));
        match (verb, rest.trim_start()) {
            ("end", "") => ControlCommand::End,
            ("clients", "") => ControlCommand::Clients,
            ("help", "") => ControlCommand::Help,
            ("report", option @ ("" | "--json")) => {
                ControlCommand::Scene(SceneCommand::Report { as_json: !option.is_empty() })
            }
            ("report", _) => {
                ControlCommand::Invalid("expected `report` or `report --json`".to_owned())
            }
            ("scene", "stop") => ControlCommand::Scene(SceneCommand::Stop),
            ("scene", spec) => match spec.parse() {
                Ok(spec) => ControlCommand::Scene(SceneCommand::Start(spec)),
                Err(error) => ControlCommand::Invalid(error.to_string()),
            },
            _ => ControlCommand::Scenario(line.to_owned()),
        }
    }
}
