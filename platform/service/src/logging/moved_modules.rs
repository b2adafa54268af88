//! Keeps a `RUST_LOG` working that names the modules of a release. A module path is a log target,
//! so it changes when code moves to another crate.

/// One line for each module that logs and has moved: its released path, and today's.
const MOVED: &str = include_str!("moved_modules.txt");

/// Adds a directive for today's path of each module that the filter names by its released path.
pub(super) fn with_moved_modules(filter: &str) -> String {
    let mut directives: Vec<(&str, &str)> = filter
        .split(',')
        .map(str::trim)
        .map(|directive| directive.split_at(directive.find(['[', '=']).unwrap_or(directive.len())))
        .collect();
    // The most specific directive wins, and of two with the same target the later one.
    directives.sort_by_key(|(target, _)| target.len());
    let mut added = String::new();
    for (target, level) in directives {
        for (released, current) in MOVED.lines().filter_map(|line| line.split_once(' ')) {
            if released.starts_with(target) && !current.starts_with(target) {
                added.push_str(&format!("{current}{level},"));
            }
        }
    }
    added + filter
}

#[cfg(test)]
mod tests {
    use tracing::Level;
    use tracing_subscriber::filter::Targets;

    use super::*;

    #[test]
    fn a_released_filter_selects_the_same_lines() {
        for (filter, is_logged) in [
            ("warn,orders=debug", true),
            ("warn,orders::outbox=debug", true),
            ("orders::outbox::relay", true),
            ("warn,orders::cart=debug", false),
            ("debug,orders::outbox=off", false),
            ("orders::outbox::relay=warn,orders::outbox=debug", false),
            ("orders::outbox=debug,orders_outbox::relay=warn", false),
        ] {
            let targets: Targets = with_moved_modules(filter).parse().unwrap();
            assert_eq!(
                targets.would_enable("orders_outbox::relay", &Level::DEBUG),
                is_logged,
                "{filter}"
            );
        }
    }
}
