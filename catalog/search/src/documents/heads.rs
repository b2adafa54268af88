//! Decompounding: finds the head of a compound word, such as `lampe` in `tischlampe`. Pure.
//!
//! A word is cut after a known first part, or otherwise where it can be hyphenated.

use hypher::Lang;

/// Shortest unknown first part. Shorter ones are mostly syllables: `kra` in `krawatte`.
const MIN_FIRST: usize = 4;

/// Shortest last word, in letters, except [`SHORT_HEADS`].
const MIN_HEAD: usize = 3;

/// Oil, clock, beer.
const SHORT_HEADS: [&str; 3] = ["öl", "ur", "øl"];

struct Compounds {
    lang: Lang,
    /// Parts that are too short for hyphenation, or that it would miss.
    first: &'static str,
    /// Words that only look like compounds, without their endings.
    whole: &'static str,
}

fn compounds(language: &str) -> Option<Compounds> {
    let compounds = |lang, first, whole| Some(Compounds { lang, first, whole });
    match language {
        "de" => compounds(
            Lang::German,
            "arm bad bar bau bio eis ess fuß gas hof hut jute kuh led öl ohr ost rad rot rum see ski tag tee tür \
             uhr usb yoga zoo",
            "ballad elefant frottee kamerad karussell kasseroll kontroll krawatt limonad marmelad matros \
             musketier propeller schokolad zigarett überzug",
        ),
        "nl" => compounds(
            Lang::Dutch,
            "arm bad bar bed bos dag eet eier fiets gas hoed ijs kaas kop led melk muur oog oor pot reis rug ski \
             tas tee thee tuin usb wol zak zee zit yoga",
            "automaat chocolade formaat karpet limonade marmelade olifant trompet",
        ),
        "sv" => compounds(
            Lang::Swedish,
            "arm bad bil blom bok bord bords bröd båt diskbänks dörr fot frukost glas golv hall hand hår is jul \
             kaffe kök köks kontors läder läs mat matsals natt ost regn resa rygg ris sko skriv skrivbords skål \
             sol soff sov stek säng te tak trä träd ull ur vatten vin vinter vägg öl ör",
            "choklad kamrat karusell marmelad natur kultur figur elefant limonad",
        ),
        "da" => compounds(
            Lang::Danish,
            "arm bade barne bil blomster bog bord briller brød bryst bade computer cykel dug dør fod frokost glas \
             gulv guld hals hat have hoved hund hunde hår hånd is jul jule kaffe knæ kontor kop kød køkken læder \
             læse loft mad morgen nat ost olie pande regn rejse ris ryg salat seng senge sko skrive skulder sofa sol \
             sommer sove spa spise stue stå sølv tag te toilet træ uld vand vin vinter væg øl øre armbånds",
            "chokolade kammerat marmelade natur kultur figur frisur elefant limonade musketer",
        ),
        "no" | "nb" | "nn" => compounds(
            Lang::Norwegian,
            "arm bade barne bil blomster bok bord brød bryst computer data dør fot frokost glass golv gulv gull \
             hage hals hatt hode hund hunde hår hånd is jul jule kaffe kjøkken kne kontor kopp lær lese mat morgen \
             natt ost olje panne regn reise ris rygg salat seng senge sko skrive skulder sofa sol sommer sove spise \
             stue stå sølv tak te toalett tre ull vann vin vinter vegg øl øre armbånds",
            "sjokolade kamerat marmelade natur kultur figur frisyr elefant limonade musketer",
        ),
        "is" => compounds(
            Lang::Icelandic,
            "borð bók dyra eld gler hand hár ís jóla kaffi mat regn skó skrif sól te tré ull vatns vegg vín öl",
            "súkkulaði",
        ),
        "fi" => compounds(
            Lang::Finnish,
            "iho jää kuu maa ovi puu pää suu sää syy tee työ yö uni",
            "suklaa limonadi marmeladi",
        ),
        "et" => compounds(Lang::Estonian, "jää laua maa puu pea suu tee töö öö", ""),
        _ => None,
    }
}

/// Returns whether a language writes compounds as one word.
pub(super) fn has_compounds(language: &str) -> bool {
    compounds(language).is_some()
}

/// The article, which Arabic writes together with its word.
const ARABIC_ARTICLE: &str = "ال";

/// Returns the last words of a compound. The word is in lower case, with its accents.
pub(crate) fn heads<'a>(word: &'a str, language: &str) -> Vec<&'a str> {
    if let Some(noun) = word.strip_prefix(ARABIC_ARTICLE) {
        return Vec::from_iter((noun.chars().count() >= MIN_HEAD).then_some(noun));
    }
    if word.chars().all(is_katakana) {
        return katakana(word);
    }
    if word.chars().all(is_hangul) {
        // `가방` (bag) in `책가방`, and `컵` (cup) in `머그컵`.
        let mut heads = ends(word, 1, |head| head.chars().count() >= 2);
        heads.extend(ends(word, 2, |head| head.chars().count() == 1));
        return heads;
    }
    compounds(language).map_or_else(Vec::new, |compounds| compounds.heads(word))
}

impl Compounds {
    fn heads<'a>(&self, word: &'a str) -> Vec<&'a str> {
        // These languages have endings of three letters.
        let shortest = match self.lang {
            Lang::Finnish | Lang::Estonian => MIN_HEAD + 1,
            _ => MIN_HEAD,
        };
        let is_head = |head: &str| {
            let at = word.len() - head.len();
            let is_word = head.chars().count() >= shortest || SHORT_HEADS.contains(&head);
            is_word
                && !self.whole.split(' ').any(|whole| {
                    word.find(whole)
                        .is_some_and(|start| start < at && at < start + whole.len())
                })
        };
        let mut heads = Vec::new();
        // `stol` in `køkkenbordstol` needs two steps.
        let mut rest = word;
        while let Some(head) = self.after_known(rest) {
            heads.push(head);
            rest = head;
        }
        let mut at = 0;
        let is_long = word.chars().count() >= MIN_FIRST + MIN_HEAD;
        let syllables = is_long.then(|| hypher::hyphenate(word, self.lang));
        for syllable in syllables.into_iter().flatten() {
            at += syllable.len();
            let (first, head) = word.split_at(at);
            if first.chars().count() >= MIN_FIRST && !heads.contains(&head) {
                heads.push(head);
            }
        }
        heads.retain(|head| is_head(head));
        heads
    }

    /// The rest after the longest known first part.
    fn after_known<'a>(&self, word: &'a str) -> Option<&'a str> {
        self.first
            .split(' ')
            .filter_map(|first| word.strip_prefix(first))
            .min_by_key(|head| head.len())
            .filter(|head| !head.is_empty())
    }
}

/// The last words of a foreign word that Japanese writes by sound: `タオル` (towel) in `バスタオル`.
fn katakana(word: &str) -> Vec<&str> {
    if NO_JAPANESE.contains(&word) {
        return Vec::new();
    }
    let is_long = |head: &str| head.chars().count() >= 3;
    let known = SHORT_JAPANESE
        .iter()
        .filter_map(|first| word.strip_prefix(first))
        .filter(|head| is_long(head));
    known.chain(ends(word, 3, is_long)).collect()
}

/// Returns whether Korean or Japanese may write a word together with the next one, as in
/// `블루투스이어폰` and `ランプシェード`: in general, or in a longer word that begins with it.
pub(crate) fn continues(word: &str, longer: Option<&str>) -> bool {
    let is_korean = word.chars().all(is_hangul);
    let shortest = if is_korean { 2 } else { 3 };
    let is_word = |text: &str| text.chars().count() >= shortest;
    let rest = longer.and_then(|longer| longer.strip_prefix(word));
    (is_korean || word.chars().all(is_katakana))
        && is_word(word)
        && (longer.is_none()
            || rest
                .is_some_and(|rest| is_korean || (is_word(rest) && !rest.starts_with(CONTINUING))))
}

/// The ends of a word after at least `first` letters.
fn ends(word: &str, first: usize, is_head: impl Fn(&str) -> bool) -> Vec<&str> {
    word.char_indices()
        .skip(first)
        .map(|(at, _)| &word[at..])
        .filter(|head| is_head(head) && !head.starts_with(CONTINUING))
        .collect()
}

/// Signs of Japanese that begin no word.
const CONTINUING: [char; 11] = [
    'ー', 'ン', 'ッ', 'ャ', 'ュ', 'ョ', 'ァ', 'ィ', 'ゥ', 'ェ', 'ォ',
];

/// Bath, mug, hair, mini, key, door, gas and rubber.
const SHORT_JAPANESE: [&str; 8] = [
    "バス", "マグ", "ヘア", "ミニ", "キー", "ドア", "ガス", "ゴム",
];

/// Playing a trumpet needs no pet, and chocolate has no rate.
const NO_JAPANESE: [&str; 3] = ["トランペット", "チョコレート", "スケジュール"];

fn is_katakana(c: char) -> bool {
    matches!(c, '\u{30a1}'..='\u{30fa}' | 'ー')
}

fn is_hangul(c: char) -> bool {
    matches!(c, '\u{ac00}'..='\u{d7a3}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compounds_end_in_what_a_thing_is() {
        for (language, compound, head) in [
            ("de", "tischlampe", "lampe"),
            ("de", "schreibtischlampe", "lampe"),
            ("de", "küchenuhr", "uhr"),
            ("de", "deckenleuchte", "leuchte"),
            ("de", "bücherregal", "regal"),
            ("de", "teekanne", "kanne"),
            ("de", "olivenöl", "öl"),
            ("de", "umhängetasche", "tasche"),
            ("de", "fleecejacke", "jacke"),
            ("de", "yogamatte", "matte"),
            ("de", "zartbitterschokolade", "schokolade"),
            ("nl", "tafellamp", "lamp"),
            ("nl", "boekenkast", "kast"),
            ("nl", "theepot", "pot"),
            ("sv", "golvlampa", "lampa"),
            ("sv", "ryggsäck", "säck"),
            ("da", "regnjakke", "jakke"),
            ("da", "køkkenur", "ur"),
            ("da", "vinglas", "glas"),
            ("nb", "kjøkkenklokke", "klokke"),
            ("fi", "pöytälamppu", "lamppu"),
            ("fi", "teekannu", "kannu"),
            ("is", "borðlampi", "lampi"),
            ("ko", "블루투스이어폰", "이어폰"),
            ("ko", "책가방", "가방"),
            ("ja", "テーブルランプ", "ランプ"),
            ("ja", "バスタオル", "タオル"),
        ] {
            let found = heads(compound, language);
            assert!(found.contains(&head), "{compound}: {found:?}");
        }
    }

    #[test]
    fn other_words_have_no_last_word() {
        for (language, word, nonsense) in [
            ("de", "gebühr", "uhr"),
            ("de", "aufruhr", "uhr"),
            ("de", "kommode", "mode"),
            ("de", "krawatte", "watte"),
            ("de", "schokolade", "lade"),
            ("de", "kasserolle", "rolle"),
            ("de", "frottee", "tee"),
            ("de", "preis", "eis"),
            ("de", "rohr", "ohr"),
            ("de", "karton", "ton"),
            ("nl", "karpet", "pet"),
            ("nl", "karton", "ton"),
            ("da", "natur", "ur"),
            ("da", "pris", "is"),
            ("en", "carpet", "pet"),
            ("ja", "トランプ", "ランプ"),
            ("ja", "ガラス", "ラス"),
            ("ja", "アイス", "イス"),
        ] {
            let found = heads(word, language);
            assert!(!found.contains(&nonsense), "{word}: {found:?}");
        }
    }
}
