//! Reads what programs and spreadsheets write into a cell: nothing, booleans and dates. Pure.

/// What databases and programs write into a cell without a value.
const NOTHING: [&str; 3] = ["NULL", "\\N", "NaN"];

/// The text of a cell, or none.
pub fn written(cell: Option<&str>) -> &str {
    let text = cell.unwrap_or_default().trim();
    if NOTHING.contains(&text) { "" } else { text }
}

/// How spreadsheets of all languages write `true`.
const TRUE: [&str; 30] = [
    "true",
    "yes",
    "y",
    "1",
    "x",
    "on",
    "wahr",
    "ja",
    "vrai",
    "oui",
    "verdadero",
    "sí",
    "si",
    "vero",
    "sì",
    "verdadeiro",
    "sim",
    "waar",
    "prawda",
    "tak",
    "pravda",
    "sant",
    "sand",
    "sann",
    "tosi",
    "igaz",
    "adevărat",
    "doğru",
    "истина",
    "да",
];

/// How spreadsheets of all languages write `false`.
const FALSE: [&str; 28] = [
    "false",
    "no",
    "n",
    "0",
    "off",
    "falsch",
    "nein",
    "faux",
    "non",
    "falso",
    "não",
    "onwaar",
    "nee",
    "fałsz",
    "nie",
    "nepravda",
    "falskt",
    "falsk",
    "usann",
    "epätosi",
    "hamis",
    "fals",
    "yanlış",
    "ложь",
    "нет",
    "хибність",
    "nej",
    "nei",
];

/// `None` if the text is neither true nor false. A wrong guess would sell a draft, or subscribe
/// somebody who declined.
pub fn flag(text: &str) -> Option<bool> {
    // Programs also write numbers of this kind as `1.0` or `1E+00`.
    let text = match text.replace(',', ".").parse::<f64>() {
        Ok(number) => number.to_string(),
        Err(_) => text.trim_end_matches('.').to_lowercase(),
    };
    if TRUE.contains(&text.as_str()) {
        return Some(true);
    }
    FALSE.contains(&text.as_str()).then_some(false)
}

/// Short names of the months in spreadsheets, in languages with Latin letters.
const MONTHS: [&str; 12] = [
    "jan janv ene gen sty led",
    "feb febr févr fev fév lut úno",
    "mar mär mrz mrt mars bře",
    "apr avr abr kwi dub",
    "may mai mag mei maj kvě",
    "jun juin giu cze čvn",
    "jul juil lug lip čvc",
    "aug août ago sie srp",
    "sep sept wrz zář",
    "oct okt ott out paź říj",
    "nov lis",
    "dec dez déc dic gru pro",
];

/// The two numbers of `02. Jan` or `2-Jan`, which a spreadsheet made of `1-2` or `2/1`.
pub fn date(text: &str) -> Option<[u32; 2]> {
    let text = text.to_lowercase();
    let (day, rest) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
    let name = rest.strip_prefix(['-', '.'])?.trim_start();
    let name = name.trim_end_matches('.');
    let is_it = |names: &&str| names.split(' ').any(|known| known == name);
    let month = (1..).zip(&MONTHS).find(|(_, names)| is_it(names))?.0;
    let day = day.parse().ok().filter(|day| (1..=31).contains(day))?;
    Some([day, month])
}

/// The day and month of `2026-02-01`, as workbooks store dates.
pub fn stored_date(text: &str) -> Option<[u32; 2]> {
    let parts: Vec<&str> = text.split('-').collect();
    let [year, month, day] = parts[..] else {
        return None;
    };
    let is_year = year.len() == 4 && year.bytes().all(|byte| byte.is_ascii_digit());
    let is_date = is_year && month.len() == 2 && day.len() == 2;
    is_date.then_some([day.parse().ok()?, month.parse().ok()?])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_date_begins_with_a_year() {
        assert_eq!(stored_date("2026-02-01"), Some([1, 2]));
        for text in ["LAMP-02-01", "202\0-02-01"] {
            assert_eq!(stored_date(text), None, "{text:?}");
        }
    }

    #[test]
    fn a_flag_is_true_false_or_unknown() {
        for text in ["yes", "WAHR", "Vrai.", "1,0", "1E+00"] {
            assert_eq!(flag(text), Some(true), "{text}");
        }
        for text in ["no", "FALSCH", "0.0"] {
            assert_eq!(flag(text), Some(false), "{text}");
        }
        for text in ["", "maybe", "2"] {
            assert_eq!(flag(text), None, "{text}");
        }
    }
}
