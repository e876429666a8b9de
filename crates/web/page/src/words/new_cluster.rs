//! Turns the choices in the dialog for a new cluster into a `cluster` line.

use super::FORMS;

/// The controls that precede an engine's settings.
pub(crate) const ENGINE: usize = 0;
pub(crate) const SCALE: usize = 1;
pub(crate) const FIRST_SETTING: usize = 2;

/// The form's values.
#[derive(Clone)]
pub(crate) struct Chosen {
    /// The engine's index in [`FORMS`].
    pub(crate) form: usize,
    /// Whether the user has asked for the real server's defaults.
    pub(crate) is_real: bool,
    /// A value for each of that engine's settings.
    pub(crate) values: Vec<String>,
}

impl Chosen {
    /// Returns a form's default values.
    pub(crate) fn first(form: usize) -> Chosen {
        let values = FORMS[form].1.iter().map(|setting| setting.options[0].1.to_owned());
        Chosen { form, is_real: false, values: values.collect() }
    }

    /// Returns the `cluster` line for these values.
    pub(crate) fn line(&self) -> String {
        let (engine, settings) = FORMS[self.form];
        let facts = engine.facts;
        let set = settings.iter().zip(&self.values).filter(|(_, value)| !value.is_empty());
        let settings = set.map(|(setting, value)| format!(" {}={value}", setting.key));
        let first = std::iter::once(format!("cluster {}", facts.name));
        let files = if self.is_real { facts.real_files } else { facts.small_files };
        first.chain(settings).collect::<String>() + files + facts.new_cluster
    }

    /// Returns the values after one control has changed.
    pub(crate) fn with(&self, place: usize, value: &str) -> Chosen {
        match place {
            ENGINE => {
                Chosen::first(usize::from(value == FORMS[1].0.facts.name)).scaled(self.is_real)
            }
            SCALE => self.clone().scaled(super::SCALE.real == Some(value)),
            _ => {
                let mut changed = self.clone();
                value.trim().clone_into(&mut changed.values[place - FIRST_SETTING]);
                changed
            }
        }
    }

    /// Gives each setting that is scaled down its real or its small value. The others keep what the user has chosen.
    fn scaled(mut self, is_real: bool) -> Chosen {
        for (setting, value) in FORMS[self.form].1.iter().zip(&mut self.values) {
            if let Some(real) = setting.real {
                if is_real { real } else { setting.options[0].1 }.clone_into(value);
            }
        }
        Chosen { is_real, ..self }
    }
}

#[cfg(test)]
mod tests {
    use sim::Scenario;
    use sim::scenario::ClusterSpec;

    use super::*;

    #[test]
    fn every_choice_is_a_cluster() {
        for (engine, settings) in FORMS {
            let first = Chosen::first(0).with(ENGINE, engine.facts.name);
            let cluster = Scenario::parse(&first.line()).expect("what is offered first").cluster;
            assert_eq!(cluster.engine.engine().name, engine.facts.name);
            for (place, setting) in (FIRST_SETTING..).zip(settings) {
                for (name, option) in setting.options {
                    let parsed = Scenario::parse(&first.with(place, option).line());
                    parsed.unwrap_or_else(|error| panic!("{name}: {error}"));
                }
            }
        }
    }

    fn choose(chosen: &Chosen, key: &str, value: &str) -> Chosen {
        let place = FORMS[chosen.form].1.iter().position(|setting| setting.key == key);
        chosen.with(FIRST_SETTING + place.expect("the form has the setting"), value)
    }

    fn cluster(chosen: &Chosen) -> ClusterSpec {
        Scenario::parse(&chosen.line()).expect("every choice is a cluster").cluster
    }

    #[test]
    fn real_defaults_are_those_of_the_chosen_release_and_keep_the_other_choices() {
        let small = choose(&Chosen::first(0), "auto-compaction", "1h");
        for (version, snapshot_count) in [("3.6.18", 10_000), ("3.5.37", 100_000)] {
            let real = cluster(&choose(&small.with(SCALE, "real"), "version", version));
            let line = format!("cluster etcd version={version} auto-compaction=1h");
            let default = Scenario::parse(&line).expect("a cluster").cluster;
            assert_eq!((&real.engine, real.tick_ns), (&default.engine, default.tick_ns));
            assert_eq!(real.engine.etcd().snapshot_count, snapshot_count);
        }
        assert!(small.line().contains(" segment=32KiB "), "{}", small.line());
        assert_eq!(small.with(SCALE, "real").with(SCALE, "small").line(), small.line());
    }

    #[test]
    fn real_defaults_carry_over_to_zookeeper() {
        let real = Chosen::first(0).with(SCALE, "real").with(ENGINE, "zookeeper");
        let cluster = cluster(&choose(&real, "autopurge.purgeInterval", "1h"));
        let own = cluster.engine.zookeeper();
        assert_eq!((own.snapshot_count, own.preallocation_bytes), (100_000, 64 << 20));
        assert_eq!(own.purge_interval_ns, Some(3_600_000_000_000));
    }

    #[test]
    fn every_real_value_is_an_option_that_the_form_can_show() {
        for setting in FORMS.iter().flat_map(|(_, settings)| *settings) {
            let is_offered = |real| setting.options.iter().any(|(_, option)| *option == real);
            assert!(setting.real.is_none_or(is_offered), "{}", setting.key);
        }
    }
}
