//! Applies the merchant's color and theme settings to the style sheet. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use catalog_api::{ColorScheme, ImageRatio, ThemeSettings, color};

const ALWAYS: &str = "(min-width:0)";
const NEVER: &str = "(max-width:0)";

pub(crate) fn apply(sheet: &str, brand_color: Option<&str>, settings: &ThemeSettings) -> String {
    let mut sheet = format!(
        "{sheet}{}",
        brand_color.map(color::rules).unwrap_or_default()
    );
    sheet += match settings.image_ratio {
        ImageRatio::Portrait => "\n:root{--ratio:3/4}",
        ImageRatio::Landscape => "\n:root{--ratio:4/3}",
        _ => "",
    };
    match settings.color_scheme {
        ColorScheme::Light => force(sheet, "light"),
        ColorScheme::Dark => force(sheet, "dark"),
        _ => sheet,
    }
}

/// No rule can override what the device prefers, so this rewrites the media queries. That also works
/// for a theme's own style sheet.
fn force(mut sheet: String, chosen: &str) -> String {
    for scheme in ["light", "dark"] {
        let condition = if scheme == chosen { ALWAYS } else { NEVER };
        for space in ["", " "] {
            sheet = sheet.replace(
                &format!("(prefers-color-scheme:{space}{scheme})"),
                condition,
            );
        }
    }
    format!("{sheet}\n:root{{color-scheme:{chosen}}}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chosen_scheme_replaces_that_of_the_device() {
        let sheet = "@media (prefers-color-scheme: dark){a{}}";
        let mut settings = ThemeSettings::default();
        assert_eq!(apply(sheet, None, &settings), sheet);
        for (scheme, condition) in [(ColorScheme::Light, NEVER), (ColorScheme::Dark, ALWAYS)] {
            settings.color_scheme = scheme;
            let style = apply(sheet, Some("#a03020"), &settings);
            assert_eq!(style.matches(condition).count(), 2, "{style}");
            assert!(!style.contains("prefers-color-scheme"), "{style}");
        }
    }
}
