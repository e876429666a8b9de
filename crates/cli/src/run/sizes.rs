//! Reports each size's last and highest value at the end of a run.
//!
//! The JSON has every server. The text has one row for each size, however many servers there are.

use std::collections::BTreeMap;

use etcd_output::readable_size;
use serde::Serialize;
use sim::World;
use sim::series::{self, Series};
use sim::view::Metric;

/// The number of stopped servers that the text names.
const NAMED_MAX: usize = 5;

/// The `sizes` of the JSON report.
#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(crate) struct FinalSizes {
    servers: Vec<ServerRow>,
    #[serde(skip)]
    metrics: Vec<Metric>,
}

#[derive(Debug, Serialize)]
struct ServerRow {
    node: String,
    /// `None` unless the server runs at the end.
    last: Option<Values>,
    /// `None` if the server has never run.
    highest: Option<Values>,
}

/// The value of each size, by the name of its column.
type Values = BTreeMap<&'static str, u64>;

impl FinalSizes {
    pub(crate) fn of(world: &World) -> FinalSizes {
        let series: &Series = world.series().expect("`run` measures from the first event");
        let metrics: Vec<Metric> = series::columns(world.spec().engine.engine()).collect();
        let values = |value: &dyn Fn(Metric) -> Option<u64>| {
            metrics.iter().map(|metric| Some((metric.column(), value(*metric)?))).collect()
        };
        let servers = series.nodes().map(|node| ServerRow {
            node: node.to_string(),
            last: values(&|metric| Some(series.last(node)?.sizes?[metric])),
            highest: values(&|metric| series.highest(node, metric, u64::MAX)),
        });
        FinalSizes { servers: servers.collect(), metrics }
    }

    pub(super) fn lines(&self) -> Vec<String> {
        if self.servers.iter().all(|server| server.highest.is_none()) {
            return vec!["  sizes: no server has finished starting".to_owned()];
        }
        let mut rows = vec![["sizes".to_owned(), "last".to_owned(), "highest".to_owned()]];
        rows.extend(self.metrics.iter().map(|metric| self.row(*metric)));
        let [names, lasts] =
            [0, 1].map(|at| rows.iter().map(|row| row[at].len()).fold(0, usize::max));
        let lines = rows
            .iter()
            .map(|[name, last, highest]| format!("  {name:names$}   {last:lasts$}   {highest}"));
        lines.chain(self.stopped()).collect()
    }

    /// If the servers differ, a cell names the server with the largest value.
    fn row(&self, metric: Metric) -> [String; 3] {
        let last = match self.spread(metric, |server| server.last.as_ref()) {
            None => "-".to_owned(),
            Some(Spread { least, most, .. }) if least == most => most,
            Some(Spread { least, most, node }) => format!("{least} to {most} ({node})"),
        };
        let highest = match self.spread(metric, |server| server.highest.as_ref()) {
            None => "-".to_owned(),
            Some(Spread { least, most, .. }) if least == most => most,
            Some(Spread { most, node, .. }) => format!("{most} ({node})"),
        };
        [format!("  {}", metric.column()), last, highest]
    }

    fn spread(
        &self,
        metric: Metric,
        pick: fn(&ServerRow) -> Option<&Values>,
    ) -> Option<Spread<'_>> {
        let servers = self.servers.iter();
        let values = servers.filter_map(|one| Some((pick(one)?[metric.column()], &one.node)));
        let least = values.clone().map(|(value, _)| value).min()?;
        // `max_by_key` takes the last of equal values.
        let (most, node) = values.rev().max_by_key(|(value, _)| *value)?;
        let print =
            |value: u64| if metric.is_bytes() { readable_size(value) } else { value.to_string() };
        Some(Spread { least: print(least), most: print(most), node })
    }

    /// Names the servers that the last values omit.
    fn stopped(&self) -> Option<String> {
        let stopped = self.servers.iter().filter(|server| server.last.is_none());
        let names: Vec<&str> = stopped.map(|server| server.node.as_str()).collect();
        let mut list = names[..names.len().min(NAMED_MAX)].join(", ");
        if names.len() > NAMED_MAX {
            list = format!("{list} and {} more", names.len() - NAMED_MAX);
        }
        (!names.is_empty()).then(|| format!("    not running at the end: {list}"))
    }
}

/// The smallest and the largest value among the servers, as they are printed.
struct Spread<'a> {
    least: String,
    most: String,
    /// The first server with the largest value.
    node: &'a str,
}
