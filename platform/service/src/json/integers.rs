//! Rewrites whole numbers such as `3.0` in a JSON body that serde has refused. Pure.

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
