//! Reads the switches of this process.

use std::{
    ffi::{c_int, c_void},
    fs::File,
    os::fd::AsRawFd,
    path::Path,
    ptr,
    sync::{
        OnceLock,
        atomic::{AtomicI64, Ordering},
    },
};

use crate::switch::{FILE, FILE_BYTES, STATE_VARIABLE, Switch};

unsafe extern "C" {
    fn mmap(
        address: *mut c_void,
        length: usize,
        protection: c_int,
        flags: c_int,
        fd: c_int,
        offset: i64,
    ) -> *mut c_void;
}

/// `PROT_READ | PROT_WRITE`, `MAP_SHARED` and `MAP_FAILED` of mmap(2).
const READ_WRITE: c_int = 3;
const SHARED: c_int = 1;
const FAILED: usize = usize::MAX;

static NUMBERS: OnceLock<&[AtomicI64]> = OnceLock::new();

/// Until this has succeeded, all switches are off.
pub(crate) fn map() -> Option<()> {
    let path = Path::new(&std::env::var_os(STATE_VARIABLE)?).join(FILE);
    let file = File::options().read(true).write(true).open(path).ok()?;
    let fd = file.as_raw_fd();
    // SAFETY: a new mapping changes no memory that is in use.
    let mapped = unsafe { mmap(ptr::null_mut(), FILE_BYTES, READ_WRITE, SHARED, fd, 0) };
    if mapped.addr() == FAILED {
        return None;
    }
    let count = FILE_BYTES / size_of::<AtomicI64>();
    // SAFETY: the mapping is aligned, has this length, and is never removed.
    let numbers = unsafe { std::slice::from_raw_parts(mapped.cast(), count) };
    NUMBERS.set(numbers).ok()
}

impl Switch {
    pub(crate) fn value(self) -> i64 {
        let value = |numbers: &&[AtomicI64]| numbers[self.value_at()].load(Ordering::SeqCst);
        NUMBERS.get().map_or(0, value)
    }

    pub(crate) fn is_on(self) -> bool {
        self.value() != 0
    }

    /// Counts a hit if the switch is on, and returns whether it is.
    pub(crate) fn hits(self) -> bool {
        let Some(numbers) = NUMBERS.get().filter(|_| self.is_on()) else {
            return false;
        };
        numbers[self.hits_at()].fetch_add(1, Ordering::Relaxed);
        true
    }
}
