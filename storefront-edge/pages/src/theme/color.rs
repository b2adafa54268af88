//! Adjusts the brand color for enough contrast in light and dark mode. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

/// The ratio that WCAG 2.2 requires between text and its background.
const READABLE: f64 = 4.5;

/// The colors of the pages in `shop.css`.
const LIGHT_PAGE: Color = [0xf1, 0xf4, 0xef];
const DARK_PAGE: Color = [0x1c, 0x22, 0x1f];
const WHITE: Color = [0xff; 3];
const BLACK: Color = [0x0b, 0x14, 0x10];

type Color = [u8; 3];

fn parse(text: &str) -> Option<Color> {
    let digits = text
        .strip_prefix('#')
        .filter(|digits| digits.len() == 6 && digits.is_ascii())?;
    let part = |at: usize| u8::from_str_radix(&digits[at..at + 2], 16).ok();
    Some([part(0)?, part(2)?, part(4)?])
}

fn luminance(color: Color) -> f64 {
    let linear = color.map(|part| {
        let part = f64::from(part) / 255.0;
        if part <= 0.040_45 {
            part / 12.92
        } else {
            ((part + 0.055) / 1.055).powf(2.4)
        }
    });
    0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2]
}

fn contrast(one: Color, other: Color) -> f64 {
    let one = luminance(one);
    let other = luminance(other);
    (one.max(other) + 0.05) / (one.min(other) + 0.05)
}

/// Moves a color by some percent towards another one.
fn mix(color: Color, towards: Color, percent: u16) -> Color {
    std::array::from_fn(|nth| {
        let to = u16::from(towards[nth]);
        let from = u16::from(color[nth]);
        u8::try_from((from * (100 - percent) + to * percent) / 100).unwrap_or(u8::MAX)
    })
}

fn scheme(color: Color, page: Color, towards: Color) -> String {
    let readable = (0..=100)
        .step_by(5)
        .map(|percent| mix(color, towards, percent))
        .find(|color| contrast(*color, page) >= READABLE);
    let act = readable.unwrap_or(towards);
    let on = if contrast(act, WHITE) >= contrast(act, BLACK) {
        WHITE
    } else {
        BLACK
    };
    let css = |[red, green, blue]: Color| format!("#{red:02x}{green:02x}{blue:02x}");
    format!(
        ":root{{--act:{};--act-on:{};--act-over:{}}}",
        css(act),
        css(on),
        css(mix(act, towards, 25))
    )
}

/// Rules of the style sheet for this color.
pub(crate) fn rules(color: &str) -> String {
    let Some(color) = parse(color) else {
        return String::new();
    };
    let light = scheme(color, LIGHT_PAGE, BLACK);
    let dark = scheme(color, DARK_PAGE, WHITE);
    format!("\n{light}\n@media(prefers-color-scheme:dark){{{dark}}}\n")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_readable_color_stays() {
        assert!(rules("#17523f").starts_with("\n:root{--act:#17523f;--act-on:#ffffff;"));
        assert_eq!(rules("red"), "");
    }

    proptest! {
        #[test]
        fn every_color_becomes_readable(color in any::<Color>()) {
            for (page, towards) in [(LIGHT_PAGE, BLACK), (DARK_PAGE, WHITE)] {
                let rules = scheme(color, page, towards);
                let part = |name: &str| parse(&rules.split(name).nth(1).unwrap()[..7]).unwrap();
                prop_assert!(contrast(part("--act:"), page) >= READABLE);
                prop_assert!(contrast(part("--act:"), part("--act-on:")) >= READABLE);
            }
        }
    }
}
