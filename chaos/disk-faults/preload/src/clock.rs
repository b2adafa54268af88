//! Wraps libc's wall clock. Allocators read it while they start, so nothing here may allocate.

use std::ffi::{c_int, c_long, c_void};

use crate::{
    real::{Time, real_if_known},
    switch::Switch,
};

unsafe extern "C" {
    fn syscall(number: c_long, ...) -> c_long;
}

/// `CLOCK_REALTIME` and `CLOCK_REALTIME_COARSE` of clock_gettime(2).
const REALTIME: c_int = 0;
const REALTIME_COARSE: c_int = 5;

const SYS_CLOCK_GETTIME: c_long = if cfg!(target_arch = "x86_64") {
    228
} else {
    113
};

const NS_PER_S: i64 = 1_000_000_000;

/// # Safety
/// As clock_gettime(2).
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: c_int, time: *mut Time) -> c_int {
    let result = match real_if_known() {
        Some(real) => unsafe { (real.clock_gettime)(clock, time) },
        None => unsafe { syscall(SYS_CLOCK_GETTIME, clock, time) as c_int },
    };
    if result == 0 && matches!(clock, REALTIME | REALTIME_COARSE) && Switch::ClockOffsetMs.hits() {
        let time = unsafe { &mut *time };
        let ns = time.fraction + Switch::ClockOffsetMs.value() * 1_000_000;
        time.seconds += ns.div_euclid(NS_PER_S);
        time.fraction = ns.rem_euclid(NS_PER_S);
    }
    result
}

fn now() -> Time {
    let mut time = Time::default();
    // SAFETY: the pointer is valid.
    unsafe { clock_gettime(REALTIME, &raw mut time) };
    time
}

/// # Safety
/// As gettimeofday(2).
#[unsafe(no_mangle)]
unsafe extern "C" fn gettimeofday(time: *mut Time, _obsolete_zone: *mut c_void) -> c_int {
    if let Some(time) = unsafe { time.as_mut() } {
        *time = now();
        time.fraction /= 1_000;
    }
    0
}

/// # Safety
/// As time(2).
#[unsafe(no_mangle)]
unsafe extern "C" fn time(copy: *mut i64) -> i64 {
    let seconds = now().seconds;
    if let Some(copy) = unsafe { copy.as_mut() } {
        *copy = seconds;
    }
    seconds
}
