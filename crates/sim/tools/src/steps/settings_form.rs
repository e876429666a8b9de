//! Lists the settings for the form that changes one of them.

use sim::scenario::ClusterSpec;

/// Returns each key of the cluster's engine with its value, which is empty for the default. A setting with two names has
/// its value under both, although the `cluster` line prints only one.
pub fn settings(cluster: &ClusterSpec) -> Vec<(String, String)> {
    let mut all = super::line_settings(cluster);
    for (key, value) in &mut all {
        if let Some(own) = cluster.engine.flags().alias_value(key) {
            *value = own;
        }
    }
    all
}
