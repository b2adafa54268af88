//! Documents as PDF.

use catalog_api::{CatalogClient, color};
use paper::{Paper, PaperError, Sheet, Side, Style, write};

use super::{
    logos::Logos,
    shown::{Shown, ShownRow},
};

/// Lengths in points.
const MARGIN: f32 = 50.0;
/// The height of the foot of the page.
const FOOT: f32 = 20.0;
/// Between two columns or two parts.
const GAP: f32 = 8.0;
const PART: f32 = 24.0;
/// The heights of the logo, and of the bar in the shop's color.
const LOGO: f32 = 36.0;
const BAR: f32 = 3.0;

const SMALL: Style = Style {
    is_faint: true,
    ..Style::of_size(8.0)
};
const NORMAL: Style = Style::of_size(9.5);
const STRONG: Style = Style {
    is_bold: true,
    ..Style::of_size(10.5)
};
const TITLE: Style = Style {
    is_bold: true,
    ..Style::of_size(18.0)
};

/// The widths of quantity, unit price, discount, tax rate and net amount. The title has the rest.
const NUMBERS: [f32; 5] = [44.0, 78.0, 62.0, 40.0, 78.0];

const fn at_right(style: Style) -> Style {
    Style {
        side: Side::Right,
        ..style
    }
}

/// The end of the written part of the last sheet.
struct Writer<'a> {
    paper: &'a mut Paper,
    shown: &'a Shown,
    sheet: Sheet,
    sheets: u32,
    y: f32,
    /// The width between the margins.
    inner: f32,
    /// Where the lower margin begins.
    bottom: f32,
}

impl Writer<'_> {
    /// Puts texts beside each other, each with its place and width, and returns their height.
    fn row(&mut self, cells: &[(&str, f32, f32, Style)]) {
        let blocks: Vec<_> = cells
            .iter()
            .map(|(text, x, width, style)| (write(text, *style, *width), *x))
            .collect();
        let heights = blocks.iter().map(|(block, _)| block.height());
        let height = heights.fold(0.0, f32::max);
        if self.y + height > self.bottom - FOOT {
            self.turn_over();
        }
        for (block, x) in blocks {
            self.sheet.place(block, MARGIN + x, self.y);
        }
        self.y += height;
    }

    fn letterhead(&mut self, logos: &Logos) {
        if let Some(color) = self.shown.color.as_deref().and_then(color::parse) {
            self.sheet.bar(color, MARGIN, self.y, (self.inner, BAR));
            self.y += BAR + 2.0 * GAP;
        }
        if let Some(logo) = self.shown.logo.as_deref().and_then(|src| logos.get(src)) {
            let (width, height) = logo.fit(self.inner / 2.0, LOGO);
            let x = MARGIN + self.inner - width;
            self.sheet.image(logo, x, self.y, (width, height));
            self.y += height + GAP;
        }
    }

    fn rule(&mut self) {
        self.y += 3.0;
        self.sheet.rule(MARGIN, self.y, self.inner);
        self.y += 4.0;
    }

    /// Ends the sheet with its number, and begins the next one.
    fn turn_over(&mut self) {
        self.sheets += 1;
        let foot = format!("{} \u{b7} {}", self.shown.number, self.sheets);
        let foot = write(&foot, at_right(SMALL), self.inner);
        let mut sheet = std::mem::take(&mut self.sheet);
        sheet.place(foot, MARGIN, self.bottom);
        self.paper.add_of_size(sheet, self.shown.paper);
        self.y = MARGIN;
    }

    fn item(&mut self, cells: [&str; 6], style: Style) {
        let numbers = NUMBERS.iter().sum::<f32>();
        let mut x = self.inner - numbers;
        let mut row = vec![(cells[0], 0.0, x - GAP, style)];
        for (text, width) in cells[1..].iter().zip(NUMBERS) {
            row.push((text, x, width, at_right(style)));
            x += width;
        }
        self.row(&row);
    }
}

/// Adds a document to a paper, on sheets of its own.
pub(super) fn add(paper: &mut Paper, shown: &Shown, logos: &Logos) {
    paper.mark(&shown.number);
    let (width, height) = shown.paper;
    let inner = width - 2.0 * MARGIN;
    let half = inner / 2.0;
    let mut writer = Writer {
        paper,
        shown,
        sheet: Sheet::default(),
        sheets: 0,
        y: MARGIN,
        inner,
        bottom: height - MARGIN,
    };
    writer.letterhead(logos);
    let buyer = shown.buyer.join("\n");
    let seller = shown.seller.join("\n");
    writer.row(&[
        (&buyer, 0.0, half - GAP, NORMAL),
        (&seller, half, half, at_right(NORMAL)),
    ]);
    writer.y += PART;
    writer.row(&[(shown.title, 0.0, inner, TITLE)]);
    writer.y += GAP;
    let third = inner / 3.0;
    for facts in shown.facts.chunks(3) {
        let places = || (0_u8..).map(|nth| f32::from(nth) * third);
        let names: Vec<_> = facts
            .iter()
            .zip(places())
            .map(|((name, _), x)| (*name, x, third - GAP, SMALL))
            .collect();
        writer.row(&names);
        let values: Vec<_> = facts
            .iter()
            .zip(places())
            .map(|((_, value), x)| (value.as_str(), x, third - GAP, NORMAL))
            .collect();
        writer.row(&values);
        writer.y += 4.0;
    }
    writer.y += GAP;
    let words = shown.words;
    let discount = if shown.has_discounts {
        words.discount
    } else {
        ""
    };
    let heads = [
        words.item,
        words.quantity,
        words.unit_price,
        discount,
        shown.rate,
        words.net,
    ];
    writer.item(heads, SMALL);
    writer.rule();
    for row in &shown.rows {
        let ShownRow {
            title,
            quantity,
            unit_price,
            discount,
            rate,
            net,
        } = row;
        writer.item([title, quantity, unit_price, discount, rate, net], NORMAL);
        writer.rule();
    }
    writer.y += GAP;
    let sums = |writer: &mut Writer<'_>, cells: [&str; 3], style: Style| {
        let width = third - GAP;
        writer.row(&[
            (cells[0], 0.0, width, style),
            (cells[1], third, width, at_right(style)),
            (cells[2], 2.0 * third, third, at_right(style)),
        ]);
    };
    sums(&mut writer, [shown.rate, words.net, words.tax], SMALL);
    for tax in &shown.taxes {
        sums(&mut writer, [&tax.rate, &tax.net, &tax.tax], NORMAL);
    }
    writer.rule();
    let wide = 2.0 * third - GAP;
    let last = [(words.total, &shown.total, STRONG)].into_iter();
    let payments = shown.payments.iter();
    for (name, amount, style) in last.chain(payments.map(|(name, amount)| (*name, amount, NORMAL)))
    {
        writer.row(&[
            (name, 0.0, wide, style),
            (amount, 2.0 * third, third, at_right(style)),
        ]);
    }
    if let Some(exemption) = shown.exemption {
        writer.y += GAP;
        writer.row(&[(exemption, 0.0, inner, NORMAL)]);
    }
    if !shown.terms.is_empty() {
        writer.y += PART;
        writer.row(&[(words.payment, 0.0, inner, STRONG)]);
        for line in &shown.terms {
            writer.row(&[(line, 0.0, inner, NORMAL)]);
        }
    }
    if !shown.notice.is_empty() {
        writer.y += PART;
        writer.row(&[(&shown.notice, 0.0, inner, SMALL)]);
    }
    writer.turn_over();
}

/// Prints the documents of one order, on a thread that may take some time.
pub(super) async fn in_background(
    catalog: &CatalogClient,
    all: Vec<Shown>,
) -> Result<Vec<u8>, PaperError> {
    let mut logos = Logos::default();
    for shown in &all {
        logos.load(catalog, shown.logo.as_deref()).await;
    }
    let print = move || {
        let first = all
            .first()
            .ok_or(PaperError::from("there is no document"))?;
        let title = format!("{} {}", first.title, first.number);
        let mut paper = Paper::new(&title, &first.language);
        all.iter().for_each(|shown| add(&mut paper, shown, &logos));
        paper.finish()
    };
    let pdf = tokio::task::spawn_blocking(print).await;
    pdf.unwrap_or_else(|_| Err(PaperError::from("the task failed")))
}
