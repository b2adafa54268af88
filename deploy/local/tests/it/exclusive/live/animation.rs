//! Records the animation of the README.

use std::{
    env, fs,
    process::Command,
    thread::sleep,
    time::{Duration, Instant},
};

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::json;
use tempfile::TempDir;
use test_support::{
    Page,
    tools::{from_conda, succeed},
};

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/images/live.gif");
const MAX_BYTES: u64 = 1_000_000;

const FRAME_INTERVAL: Duration = Duration::from_millis(400);

/// Four times as fast as the recording.
const FRAMES_A_SECOND: &str = "10";

/// Holds the verdict for 4 s. Few colors without dithering keep the file small.
const FILTER: &str = "tpad=stop_mode=clone:stop_duration=4,split[a][b];\
    [a]palettegen=max_colors=64:stats_mode=full[palette];[b][palette]paletteuse=dither=none";

/// A debug build on two processors needs less than a minute for each part of the story.
const TIMEOUT: Duration = Duration::from_secs(180);

/// It records only with `UPDATE_SCREENSHOTS=1`.
pub(super) struct Animation {
    folder: Option<TempDir>,
    frames: u32,
}

impl Animation {
    pub(super) fn new() -> Self {
        let folder = env::var_os("UPDATE_SCREENSHOTS").map(|_| tempfile::tempdir().unwrap());
        Self { folder, frames: 0 }
    }

    /// Records until a frame on which the condition holds.
    pub(super) fn until(&mut self, page: &mut Page, condition: &str) {
        let began = Instant::now();
        loop {
            let next = Instant::now() + FRAME_INTERVAL;
            let holds = page.run(condition) == true;
            self.add_frame(page);
            if holds {
                return;
            }
            assert!(
                began.elapsed() < TIMEOUT,
                "{condition} did not happen: {}",
                page.run("document.body.textContent")
            );
            sleep(next.saturating_duration_since(Instant::now()));
        }
    }

    fn add_frame(&mut self, page: &mut Page) {
        let Some(folder) = &self.folder else { return };
        let image = page.send("Page.captureScreenshot", json!({"optimizeForSpeed": true}));
        let image = STANDARD.decode(image["data"].as_str().unwrap()).unwrap();
        fs::write(folder.path().join(format!("{}.png", self.frames)), image).unwrap();
        self.frames += 1;
    }

    pub(super) fn save(self) {
        let Some(folder) = self.folder else { return };
        let tools = from_conda(&["ffmpeg"]);
        let mut ffmpeg = Command::new(tools.path().join("env/bin/ffmpeg"));
        ffmpeg.args(["-y", "-framerate", FRAMES_A_SECOND, "-i", "%d.png"]);
        succeed(ffmpeg.args(["-lavfi", FILTER, FILE]).current_dir(&folder));
        let bytes = fs::metadata(FILE).unwrap().len();
        assert!(bytes < MAX_BYTES, "the animation has {bytes} bytes");
    }
}
