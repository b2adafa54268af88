//! The colors that cards show as dots. Merchants name colors in words. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

/// Each color with its English and German names, in lower case.
const COLORS: [(&str, &[&str]); 32] = [
    ("#1a1a1a", &["black", "schwarz"]),
    ("#3d4144", &["charcoal", "anthracite", "anthrazit"]),
    ("#8b8e90", &["grey", "gray", "grau"]),
    (
        "#c4c7c9",
        &["silver", "light grey", "light gray", "silber", "hellgrau"],
    ),
    ("#ffffff", &["white", "weiß", "weiss"]),
    (
        "#f6f3ea",
        &["chalk", "cream", "ivory", "kreide", "creme", "elfenbein"],
    ),
    ("#d9c7a7", &["beige", "natural", "natur"]),
    ("#cfa15f", &["sand", "camel", "tan"]),
    ("#6e4a35", &["brown", "braun"]),
    (
        "#b5523a",
        &["clay", "rust", "terracotta", "ton", "rost", "terrakotta"],
    ),
    ("#c62f2f", &["red", "rot"]),
    ("#6d1f2f", &["burgundy", "wine", "bordeaux", "weinrot"]),
    ("#7d3b4c", &["plum", "pflaume"]),
    ("#ee9db8", &["pink", "rose", "rosa"]),
    ("#f07f68", &["coral", "koralle"]),
    ("#e8802a", &["orange"]),
    ("#f2cf3b", &["yellow", "gelb"]),
    ("#cfa42c", &["gold", "mustard", "senf"]),
    ("#a39a6b", &["khaki"]),
    ("#6b7038", &["olive", "oliv"]),
    ("#4b6b4a", &["moss", "moos"]),
    ("#3a8a4b", &["green", "grün"]),
    ("#1f4a32", &["dark green", "dunkelgrün"]),
    ("#a9dcc3", &["mint"]),
    ("#23665f", &["teal", "sea", "petrol", "meer"]),
    ("#38b9b4", &["turquoise", "türkis"]),
    ("#a5c9ea", &["light blue", "hellblau"]),
    ("#2f62c0", &["blue", "blau"]),
    ("#35597c", &["lake", "denim", "see"]),
    (
        "#25385c",
        &["navy", "ink", "dark blue", "marine", "tinte", "dunkelblau"],
    ),
    ("#70449a", &["purple", "violet", "lila", "violett"]),
    ("#c0addb", &["lavender", "lilac", "lavendel", "flieder"]),
];

/// The template filter `swatch`: a color such as `#4b6b4a`. Empty for an unknown name, because a
/// guessed color would promise other goods.
pub(super) fn swatch(name: &str) -> &'static str {
    let name = name.trim().to_lowercase();
    let found = COLORS
        .iter()
        .find(|(_, names)| names.contains(&name.as_str()));
    found.map_or("", |(color, _)| color)
}
