//! Works on the text of a JSON body that serde has refused. Nothing here is generic, so each type
//! of body needs only one deserializer. Pure.

/// The digits of `u64::MAX`. No field takes a longer integer.
const MAX_DIGITS: usize = 20;

/// Splits a text into strings, numbers and single bytes.
fn tokens(mut rest: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let length = match rest.first()? {
            b'"' => {
                let mut end = 1;
                while let Some(byte) = rest.get(end).filter(|byte| **byte != b'"') {
                    end += if *byte == b'\\' { 2 } else { 1 };
                }
                rest.len().min(end + 1)
            }
            b'-' | b'0'..=b'9' => {
                let is_in_number = |byte: &&u8| byte.is_ascii_digit() || b"+-.eE".contains(byte);
                rest.iter().take_while(is_in_number).count()
            }
            _ => 1,
        };
        rest.split_off(..length)
    })
}

/// Rewrites numbers such as `3.0` and `1e3`, which JSON Schema counts as integers and serde does
/// not. Returns nothing if the body has none.
pub(super) fn with_plain_integers(body: &[u8]) -> Option<Vec<u8>> {
    let mut rewritten = Vec::with_capacity(body.len());
    for token in tokens(body) {
        match integer(token) {
            Some(integer) => {
                let digits = integer.to_string();
                // The padding keeps the columns that error messages name.
                let padding = token.len().saturating_sub(digits.len());
                rewritten.extend(std::iter::repeat_n(b' ', padding).chain(digits.bytes()));
            }
            None => rewritten.extend(token),
        }
    }
    (rewritten != body).then_some(rewritten)
}

/// Works on the digits, because an `f64` would round large amounts and small fractions.
fn integer(token: &[u8]) -> Option<i128> {
    if !matches!(token, [b'-' | b'0'..=b'9', _, ..]) {
        return None;
    }
    serde_json::from_slice::<f64>(token).ok()?;
    let text = str::from_utf8(token).ok()?;
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = format!("{whole}{fraction}");
    let significant = digits.trim_end_matches('0');
    if matches!(significant, "" | "-") {
        return Some(0);
    }
    let point = whole.len().checked_add_signed(exponent.parse().ok()?)?;
    let zeros = point.checked_sub(significant.len())?;
    let scale = 10_i128.checked_pow(zeros.try_into().ok()?)?;
    let value = significant.parse::<i128>().ok()?.checked_mul(scale)?;
    (value.unsigned_abs().to_string().len() <= MAX_DIGITS).then_some(value)
}

enum Segment<'a> {
    Index(usize),
    /// The key with its quotation marks, once it has been read.
    Key(Option<&'a [u8]>),
}

/// Returns the path of the value at which `error` arose, such as `lines[0].sku`, or `.` for the
/// whole body. `is_refused` says whether a beginning of the body already has a wrong value.
pub(super) fn error_path(
    body: &[u8],
    error: &serde_json::Error,
    is_refused: fn(&[u8]) -> bool,
) -> String {
    let lines = body.split_inclusive(|byte| *byte == b'\n');
    let line_start: usize = lines
        .take(error.line().saturating_sub(1))
        .map(<[u8]>::len)
        .sum();
    let (read, unread) = body.split_at(body.len().min(line_start + error.column()));
    let mut segments = open_segments(match read.trim_ascii_end() {
        // The position of a syntax error is behind the unexpected byte.
        [before @ .., b'{' | b'['] if error.is_syntax() => before,
        // serde_json can read one delimiter past a wrong value before it notes the position.
        [before @ .., b'}' | b']' | b','] if is_refused(before) || error.is_syntax() => before,
        read => read,
    });
    // The key of an enum is its variant. An unknown or a second one is an error of the enum.
    let is_of_enum = match unread.trim_ascii_start().first() {
        Some(b':') => error.to_string().starts_with("unknown variant"),
        Some(b',') => error.is_syntax() && !is_refused(read),
        _ => false,
    };
    if is_of_enum {
        segments.pop();
    }
    let path: String = segments
        .iter()
        .filter_map(|segment| match segment {
            Segment::Index(index) => Some(format!("[{index}]")),
            Segment::Key(key) => {
                let key: String = serde_json::from_slice((*key)?).ok()?;
                Some(format!(".{key}"))
            }
        })
        .collect();
    path.strip_prefix('.').unwrap_or(".").to_owned()
}

/// The objects and arrays that are open at the end of a text, the outermost first.
fn open_segments(text: &[u8]) -> Vec<Segment<'_>> {
    let mut open = Vec::new();
    for token in tokens(text) {
        match (token, open.last_mut()) {
            (b"{", _) => open.push(Segment::Key(None)),
            (b"[", _) => open.push(Segment::Index(0)),
            (b"}" | b"]", _) => open.truncate(open.len().saturating_sub(1)),
            (b",", Some(Segment::Index(index))) => *index += 1,
            (b",", Some(Segment::Key(key))) => *key = None,
            ([b'"', ..], Some(Segment::Key(key @ None))) => *key = Some(token),
            _ => {}
        }
    }
    open
}
