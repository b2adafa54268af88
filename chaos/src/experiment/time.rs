//! Times as people write them: 500ms, 10s, 5m, 1h. Pure.

use std::time::Duration;

use humantime::{format_duration, parse_duration};

/// The longest time in an experiment: a night.
const MAX_DURATION: Duration = Duration::from_secs(12 * 3_600);

#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum TimeError {
    #[error("{0:?} is not a time; write 500ms, 10s, 5m or 1h")]
    Malformed(String),
    #[error("{0:?} is too long; 12h is the maximum")]
    TooLong(String),
    #[error("{0:?} is too short; 1ms is the minimum")]
    Zero(String),
}

/// Accepts zero, which stands for the beginning of a schedule.
pub fn time(text: &str) -> Result<Duration, TimeError> {
    let time = parse_duration(text).map_err(|_| TimeError::Malformed(text.to_owned()))?;
    if time > MAX_DURATION {
        Err(TimeError::TooLong(text.to_owned()))
    } else {
        Ok(time)
    }
}

/// A length of time. Refuses zero.
pub fn length(text: &str) -> Result<Duration, TimeError> {
    let time = time(text)?;
    if time.is_zero() {
        Err(TimeError::Zero(text.to_owned()))
    } else {
        Ok(time)
    }
}

/// Writes a time so that [`time`] reads it.
pub fn show(time: Duration) -> String {
    format_duration(time).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_what_is_not_a_time_and_times_out_of_bounds() {
        for text in ["", "10", "s", "-1s", "99999999999999999999s"] {
            assert!(
                matches!(time(text), Err(TimeError::Malformed(_))),
                "{text:?}"
            );
        }
        assert!(matches!(time("13h"), Err(TimeError::TooLong(_))));
        assert_eq!(time("0s"), Ok(Duration::ZERO));
        assert_eq!(length("0s"), Err(TimeError::Zero("0s".to_owned())));
    }
}
