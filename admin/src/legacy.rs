//! Reads what earlier releases stored.

/// The lost orders of a drill, or `None` if unknown. Up to `fcc32fc4`, `run.json` has a zero also for
/// what the drill did not check, so a zero counts only if the check `no_lost_ack` has passed.
pub(crate) fn lost_orders(rpo_ops: Option<u64>, has_passed_check: bool) -> Option<u64> {
    rpo_ops.filter(|lost| *lost > 0 || has_passed_check)
}
