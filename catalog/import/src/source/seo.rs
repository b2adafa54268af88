//! Reads the title and the description for search engines. Pure.

use catalog_api::messages;
use catalog_products::rules::{MAX_SEO_DESCRIPTION, MAX_TEXT};
use tables::damage::{CellDamage, of_cell};
use texts::clean;

use crate::{header::Cells, row::Row, values};

/// Returns whether a text has a placeholder of Yoast or Rank Math, such as `%%sitename%%` or `%sep%`.
fn is_template(text: &str) -> bool {
    let parts: Vec<&str> = text.split('%').collect();
    let is_name =
        |part: &&str| part.len() > 2 && part.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'_'));
    parts.len() > 2 && parts[1..parts.len() - 1].iter().any(is_name)
}

/// A text that the shop cannot show costs its cell.
pub(super) fn read(cells: &Cells<'_>, row: &mut Row) {
    let mut take = |column: &str, most: usize| {
        let cell = cells.get(column)?;
        let text = clean::line(&values::plain(&cell.text));
        let remark = if text.chars().count() > most {
            messages::seo_text_too_long(&*cell.column, most)
        } else if of_cell(&text) == Some(CellDamage::FailedFormula) {
            messages::failed_formula(&text)
        } else if is_template(&text) {
            messages::seo_text_is_template(&*cell.column)
        } else {
            return Some(cell.with(text));
        };
        row.remarks.push(remark);
        None
    };
    let title = take("seo title", MAX_TEXT);
    let description = take("seo description", MAX_SEO_DESCRIPTION);
    row.seo_title = title;
    row.seo_description = description;
}

#[cfg(test)]
mod tests;
