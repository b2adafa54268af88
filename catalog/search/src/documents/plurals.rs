//! Irregular plurals, which stemmers miss. Pure.

/// Plurals with their singular. The analyzer writes `men's` as `mens`.
const ENGLISH: &[(&str, &str)] = &[
    ("antennae", "antenna"),
    ("appendices", "appendix"),
    ("aquaria", "aquarium"),
    ("atlases", "atlas"),
    ("bureaux", "bureau"),
    ("buses", "bus"),
    ("cacti", "cactus"),
    ("calves", "calf"),
    ("canvases", "canvas"),
    ("chateaux", "chateau"),
    ("children", "child"),
    ("childrens", "child"),
    ("criteria", "criterion"),
    ("dwarves", "dwarf"),
    ("elves", "elf"),
    ("feet", "foot"),
    ("fungi", "fungus"),
    ("gases", "gas"),
    ("gateaux", "gateau"),
    ("geese", "goose"),
    ("halves", "half"),
    ("handkerchieves", "handkerchief"),
    ("hooves", "hoof"),
    ("housewives", "housewife"),
    ("indices", "index"),
    ("irises", "iris"),
    ("knives", "knife"),
    ("larvae", "larva"),
    ("leaves", "leaf"),
    ("lenses", "lens"),
    ("lice", "louse"),
    ("lives", "life"),
    ("loaves", "loaf"),
    ("matrices", "matrix"),
    ("men", "man"),
    ("mens", "man"),
    ("mice", "mouse"),
    ("nuclei", "nucleus"),
    ("octopi", "octopus"),
    ("oxen", "ox"),
    ("people", "person"),
    ("plateaux", "plateau"),
    ("scarves", "scarf"),
    ("selves", "self"),
    ("sheaves", "sheaf"),
    ("shelves", "shelf"),
    ("tableaux", "tableau"),
    ("teeth", "tooth"),
    ("terraria", "terrarium"),
    ("thieves", "thief"),
    ("trousseaux", "trousseau"),
    ("vertices", "vertex"),
    ("wharves", "wharf"),
    ("wives", "wife"),
    ("wolves", "wolf"),
    ("women", "woman"),
    ("womens", "woman"),
];

/// Endings of longer words, such as `bookshelves` and `snowmen`.
const ENGLISH_ENDINGS: &[&str] = &[
    "children",
    "feet",
    "geese",
    "kerchieves",
    "knives",
    "loaves",
    "men",
    "mice",
    "shelves",
    "teeth",
    "wolves",
    "women",
    "calves",
    "wives",
];

/// Words that only look like the plural of one with `man`.
const NO_MEN: &[&str] = &[
    "abdomen", "acumen", "albumen", "bitumen", "cyclamen", "lumen", "omen", "ramen", "regimen",
    "semen", "specimen", "stamen", "yemen",
];

const SWEDISH: &[(&str, &str)] = &[
    ("bocker", "bok"),
    ("fotter", "fot"),
    ("gass", "gas"),
    ("hander", "hand"),
    ("klader", "klad"),
    ("man", "man"),
    ("moss", "mus"),
    ("natter", "natt"),
    ("rotter", "rot"),
    ("stader", "stad"),
    ("strander", "strand"),
    ("tander", "tand"),
    ("tanger", "tang"),
];

const DANISH: &[(&str, &str)] = &[
    ("born", "barn"),
    ("boger", "bog"),
    ("fodder", "fod"),
    ("gaes", "gas"),
    ("haender", "hand"),
    ("kraefter", "kraft"),
    ("maend", "mand"),
    ("naetter", "nat"),
    ("staenger", "stang"),
    ("taender", "tand"),
    ("taenger", "tang"),
];

const NORWEGIAN: &[(&str, &str)] = &[
    ("boker", "bok"),
    ("fotter", "fot"),
    ("gjess", "gas"),
    ("hender", "hand"),
    ("klaer", "klede"),
    ("menn", "mann"),
    ("netter", "natt"),
    ("stenger", "stang"),
    ("tenger", "tang"),
    ("tenner", "tann"),
    ("traer", "tre"),
];

const DUTCH: &[(&str, &str)] = &[
    ("eieren", "ei"),
    ("kalveren", "kalf"),
    ("kinderen", "kind"),
    ("koeien", "koe"),
    ("lammeren", "lam"),
    ("leden", "lid"),
    ("schepen", "schip"),
    ("steden", "stad"),
];

const FRENCH: &[(&str, &str)] = &[
    ("yeux", "oeil"),
    ("travaux", "travail"),
    ("vitraux", "vitrail"),
    ("emaux", "email"),
    ("coraux", "corail"),
];

const ITALIAN: &[(&str, &str)] = &[
    ("uomini", "uomo"),
    ("uova", "uovo"),
    ("dita", "dito"),
    ("lenzuola", "lenzuolo"),
    ("paia", "paio"),
];

const PORTUGUESE: &[(&str, &str)] = &[
    ("paes", "pao"),
    ("caes", "cao"),
    ("lencois", "lencol"),
    ("aneis", "anel"),
    ("papeis", "papel"),
    ("pasteis", "pastel"),
    ("barris", "barril"),
    ("funis", "funil"),
];

const RUSSIAN: &[(&str, &str)] = &[
    ("дети", "ребенок"),
    ("люди", "человек"),
    ("стулья", "стул"),
    ("деревья", "дерево"),
    ("листья", "лист"),
];

/// Returns the singular of an irregular plural, or the word itself. The word has no accents.
pub(crate) fn singular<'a>(language: &str, word: &'a str) -> std::borrow::Cow<'a, str> {
    let plurals = match language {
        "en" => ENGLISH,
        "sv" => SWEDISH,
        "da" => DANISH,
        "no" | "nb" | "nn" => NORWEGIAN,
        "nl" => DUTCH,
        "fr" => FRENCH,
        "it" => ITALIAN,
        "pt" => PORTUGUESE,
        "ru" => RUSSIAN,
        _ => return word.into(),
    };
    let find = |text: &str| plurals.iter().find(|(plural, _)| *plural == text);
    if let Some((_, singular)) = find(word) {
        return (*singular).into();
    }
    if language == "en" && !NO_MEN.iter().any(|other| word.ends_with(other)) {
        let ending = ENGLISH_ENDINGS
            .iter()
            .find(|ending| word.ends_with(**ending));
        if let Some((ending, (_, singular))) =
            ending.and_then(|ending| Some((ending, find(ending)?)))
        {
            return format!("{}{singular}", &word[..word.len() - ending.len()]).into();
        }
    }
    word.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn irregular_plurals_have_a_singular() {
        for (language, plural, expected) in [
            ("en", "knives", "knife"),
            ("en", "bookshelves", "bookshelf"),
            ("en", "snowmen", "snowman"),
            ("en", "olives", "olives"),
            ("en", "gloves", "gloves"),
            ("en", "ramen", "ramen"),
            ("en", "lamps", "lamps"),
            ("sv", "bocker", "bok"),
            ("xx", "knives", "knives"),
        ] {
            assert_eq!(singular(language, plural), expected);
        }
    }
}
