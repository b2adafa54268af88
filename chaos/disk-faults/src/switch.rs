//! The switches of one process. They are numbers in a file that the process maps into its memory,
//! so they cost no system call, and survive a restart. The preload library includes this file, so
//! it must not use dependencies.

/// File name in the state directory. It has a value and a count of hits for each switch.
pub(crate) const FILE: &str = "switches";
pub(crate) const FILE_BYTES: usize = 4_096;

/// The directory whose files have the faults. Without it, only the clock has one.
pub(crate) const WATCHED_VARIABLE: &str = "DISK_FAULTS_WATCHED";

/// The directory of the journal and the switches. It must be outside the watched directory.
pub(crate) const STATE_VARIABLE: &str = "DISK_FAULTS_STATE";

/// A switch is off while its value is 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Switch {
    /// Changes are journaled, so that a power failure can undo them.
    Journal,
    /// Writes fail with `ENOSPC`.
    Full,
    /// Syncs fail with `EIO`.
    SyncFails,
    /// Syncs return success and do nothing, like a disk whose cache ignores flushes.
    SyncLies,
    /// Each sync takes this much longer, or until the value falls.
    SyncDelayMs,
    /// The wall clock is ahead by this much.
    ClockOffsetMs,
}

impl Switch {
    /// Its position in the file, counted in numbers of 64 bits.
    pub(crate) const fn value_at(self) -> usize {
        2 * self as usize
    }

    /// The position of the number of calls that it has changed.
    pub(crate) const fn hits_at(self) -> usize {
        self.value_at() + 1
    }
}
