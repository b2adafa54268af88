//! A library for `LD_PRELOAD`. It wraps libc's file functions, to journal or disturb the changes to
//! the watched directory, and its wall clock.
//!
//! It has no dependencies, because their file operations would pass through these wrappers too.

#![allow(
    unsafe_code,
    reason = "replacing functions of libc needs exported C symbols"
)]

mod clock;
#[path = "../../src/journal.rs"]
#[allow(dead_code, reason = "only disk-faults reads the journal")]
mod journal;
mod real;
#[path = "../../src/switch.rs"]
#[allow(unreachable_pub, reason = "disk-faults exports the switches")]
mod switch;
mod switches;
mod watch;

use std::{
    ffi::{CStr, c_char, c_int, c_void},
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

use real::{Iovec, real};
use switch::Switch;
use watch::watch;

/// Runs before the program does, so that no signal handler has to prepare anything.
#[used]
#[unsafe(link_section = ".init_array")]
static START: extern "C" fn() = start;

extern "C" fn start() {
    real();
    watch::start();
    switches::map();
}

/// A delayed sync notices within this time that its delay has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// `ENOSPC` and `EIO` of errno(3) on Linux.
const ENOSPC: c_int = 28;
const EIO: c_int = 5;

fn fail(errno: c_int) -> isize {
    real::set_errno(errno);
    -1
}

/// Journals the write. Returns true if the simulated disk is full.
fn before_write(fd: c_int, offset: Option<u64>, length: usize) -> bool {
    let matters = Switch::Journal.is_on() || Switch::Full.is_on();
    let Some(watch) = watch().filter(|watch| matters && watch.is_watched(fd)) else {
        return false;
    };
    if Switch::Full.hits() {
        return true;
    }
    watch.journal_write(fd, offset, length);
    false
}

fn total(iov: *const Iovec, count: c_int) -> usize {
    // SAFETY: the caller of writev guarantees `count` valid entries.
    unsafe { std::slice::from_raw_parts(iov, usize::try_from(count).unwrap_or(0)) }
        .iter()
        .map(|part| part.length)
        .sum()
}

/// # Safety
/// As write(2).
#[unsafe(no_mangle)]
pub unsafe extern "C" fn write(fd: c_int, bytes: *const c_void, length: usize) -> isize {
    if before_write(fd, None, length) {
        fail(ENOSPC)
    } else {
        unsafe { (real().write)(fd, bytes, length) }
    }
}

/// # Safety
/// As writev(2).
#[unsafe(no_mangle)]
pub unsafe extern "C" fn writev(fd: c_int, iov: *const Iovec, count: c_int) -> isize {
    if before_write(fd, None, total(iov, count)) {
        fail(ENOSPC)
    } else {
        unsafe { (real().writev)(fd, iov, count) }
    }
}

/// # Safety
/// As pwrite(2).
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pwrite64(
    fd: c_int,
    bytes: *const c_void,
    length: usize,
    offset: i64,
) -> isize {
    let at = u64::try_from(offset).ok();
    if before_write(fd, at, length) {
        fail(ENOSPC)
    } else {
        unsafe { (real().pwrite64)(fd, bytes, length, offset) }
    }
}

/// # Safety
/// As pwrite(2). C programs such as PostgreSQL use this name.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pwrite(
    fd: c_int,
    bytes: *const c_void,
    length: usize,
    offset: i64,
) -> isize {
    unsafe { pwrite64(fd, bytes, length, offset) }
}

/// # Safety
/// As ftruncate(2).
#[unsafe(no_mangle)]
pub unsafe extern "C" fn ftruncate64(fd: c_int, length: i64) -> c_int {
    if let Some(watch) = watch().filter(|watch| watch.is_watched(fd)) {
        watch.journal_truncate(fd, u64::try_from(length).unwrap_or(0));
    }
    unsafe { (real().ftruncate64)(fd, length) }
}

fn synced(fd: c_int, sync: impl FnOnce() -> c_int) -> c_int {
    let Some(watch) = watch().filter(|watch| watch.is_watched(fd)) else {
        return sync();
    };
    if Switch::SyncDelayMs.hits() {
        let began = Instant::now();
        while began.elapsed() < Duration::from_millis(Switch::SyncDelayMs.value().unsigned_abs()) {
            std::thread::sleep(POLL_INTERVAL);
        }
    }
    if Switch::SyncFails.hits() {
        watch.journal_failed_sync(fd);
        real::set_errno(EIO);
        return -1;
    }
    if Switch::SyncLies.hits() {
        return 0;
    }
    let upto = watch.entries.load(Ordering::SeqCst);
    let done = sync();
    if done == 0 {
        watch.journal_sync(fd, upto);
    }
    done
}

/// # Safety
/// As fsync(2).
#[unsafe(no_mangle)]
pub unsafe extern "C" fn fsync(fd: c_int) -> c_int {
    synced(fd, || unsafe { (real().fsync)(fd) })
}

/// # Safety
/// As fdatasync(2).
#[unsafe(no_mangle)]
pub unsafe extern "C" fn fdatasync(fd: c_int) -> c_int {
    synced(fd, || unsafe { (real().fdatasync)(fd) })
}

/// `O_CREAT` and `O_TRUNC` of open(2) on Linux.
const O_CREAT: c_int = 0o100;
const O_TRUNC: c_int = 0o1000;

/// # Safety
/// As open(2). If the caller omits `mode`, its value is undefined, and the kernel ignores it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn open64(path: *const c_char, flags: c_int, mode: u32) -> c_int {
    let name = unsafe { CStr::from_ptr(path) }
        .to_string_lossy()
        .into_owned();
    let watched = watch().filter(|watch| watch.is_below(&name));
    let is_new = watched.is_some() && flags & O_CREAT != 0 && !std::path::Path::new(&name).exists();
    if is_new && Switch::Full.hits() {
        real::set_errno(ENOSPC);
        return -1;
    }
    if let Some(watch) = watched.filter(|_| flags & O_TRUNC != 0 && !is_new) {
        watch.journal_truncate_path(&name);
    }
    let fd = unsafe { (real().open64)(path, flags, mode) };
    if let Some(watch) = watched.filter(|_| fd >= 0 && is_new) {
        watch.journal_create(fd, &name);
    }
    fd
}

/// # Safety
/// As rename(2).
#[unsafe(no_mangle)]
pub unsafe extern "C" fn rename(from: *const c_char, to: *const c_char) -> c_int {
    let [source, target] = [from, to].map(|path| {
        unsafe { CStr::from_ptr(path) }
            .to_string_lossy()
            .into_owned()
    });
    if let Some(watch) = watch().filter(|watch| watch.is_below(&target)) {
        watch.journal_rename(&source, &target);
    }
    unsafe { (real().rename)(from, to) }
}

/// # Safety
/// As unlink(2).
#[unsafe(no_mangle)]
pub unsafe extern "C" fn unlink(path: *const c_char) -> c_int {
    let name = unsafe { CStr::from_ptr(path) }
        .to_string_lossy()
        .into_owned();
    if let Some(watch) = watch().filter(|watch| watch.is_below(&name)) {
        watch.journal_remove(&name);
    }
    unsafe { (real().unlink)(path) }
}
