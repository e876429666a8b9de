//! Formats the verdict on an exercise.

use sim::view::exercise::ExerciseView;

/// Returns the goals, the headline, and what was lost by which command. An unchecked attempt has no lines.
pub(crate) fn lines(attempt: &ExerciseView) -> Vec<String> {
    let Some(verdict) = &attempt.verdict else { return Vec::new() };
    let goals = attempt.goals.iter().zip(&verdict.misses).map(|(goal, miss)| match miss {
        Some(why) => format!("  ✗ {goal}: {why}"),
        None => format!("  ✓ {goal}"),
    });
    let mut lines: Vec<String> = goals.collect();
    lines.push(format!("{} {}", verdict.headline, verdict.consequence).trim_end().to_owned());
    let lost = verdict
        .lost
        .iter()
        .map(|(write, revision, place)| format!("  lost: {write}, revision {revision} {place}"));
    lines.extend(lost.map(|line| line.trim_end().to_owned()));
    lines.extend((verdict.more_lost > 0).then(|| format!("  lost: {} more", verdict.more_lost)));
    for (index, why) in &verdict.blames {
        lines.extend([
            format!(
                "  command {}: {}",
                index + 1,
                attempt.entries[*index].line.replace("\\\n", "")
            ),
            format!("    {why}"),
        ]);
    }
    lines.extend(verdict.advice.clone());
    lines
}
