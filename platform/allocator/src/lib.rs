//! The global allocator of a binary that has `use storefront_allocator as _`.

/// The services allocate and free many small values on every core. glibc's allocator took a quarter of
/// the CPU time of a loaded inventory leader.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Transparent huge pages would be a third of an idle shop's memory. With `allow_thp` off, mimalloc
/// disables them for its process, whatever the host's setting is.
#[cfg(target_os = "linux")]
mod huge_pages {
    use std::ffi::{c_char, c_int};

    unsafe extern "C" {
        fn setenv(name: *const c_char, value: *const c_char, overwrite: c_int) -> c_int;
    }

    /// mimalloc reads its options before `main`, in a constructor with priority 101 or later.
    #[used]
    #[unsafe(link_section = ".init_array.00100")]
    static CONSTRUCTOR: extern "C" fn() = disable_by_default;

    extern "C" fn disable_by_default() {
        // SAFETY: both strings end with NUL, and no other thread exists before `main`.
        unsafe { setenv(c"MIMALLOC_ALLOW_THP".as_ptr(), c"0".as_ptr(), 0) };
    }
}
