//! The title, labels and paper of a document, by the country of its seller. Pure.

use texts::country::{DocumentTitle, Paper, TaxStyle};

use super::{
    content::Content,
    words::{CountryWords, Words},
};

/// What the language and the style of a document decide.
pub(super) struct Look {
    pub(super) words: Words,
    /// The label of the seller's tax number.
    pub(super) tax_number: String,
    /// The head of the columns with tax rates.
    pub(super) rate: &'static str,
    /// Width and height in points.
    pub(super) paper: (f32, f32),
}

impl Look {
    /// A document without a style has the labels of the EU.
    pub(super) fn of(content: &Content) -> Self {
        let language = content.language.as_str();
        let words = *Words::of(language);
        let mut look = Self {
            words,
            tax_number: words.tax_number.to_owned(),
            rate: words.tax,
            paper: paper::A4,
        };
        let Some(style) = &content.seller.style else {
            return look;
        };
        if style.paper == Paper::Letter {
            look.paper = paper::LETTER;
        }
        let is_english = std::ptr::eq(Words::of(language), Words::of("en"));
        let own = CountryWords::of(language);
        let has_own = is_english || !std::ptr::eq(own, CountryWords::of("en"));
        // The other languages are written for VAT invoices, which suit a neutral country better than
        // English does.
        let fits = style.tax == TaxStyle::Vat || (style.tax == TaxStyle::Neutral && !has_own);
        if !is_english && fits && style.title == DocumentTitle::Invoice {
            return look;
        }
        if !has_own {
            look.words = *Words::of("en");
        }
        look.tax_number = match style.tax {
            TaxStyle::Neutral if !is_english => own.tax_id.to_owned(),
            _ => style.tax_number.clone(),
        };
        look.rate = own.rate;
        let words = &mut look.words;
        words.fee = own.fee;
        words.tax = match style.tax {
            TaxStyle::SalesTax => own.sales_tax,
            TaxStyle::Vat => own.vat,
            TaxStyle::Gst if content.seller.country == "CA" => own.gst_hst,
            TaxStyle::Gst => own.gst,
            TaxStyle::ConsumptionTax => own.consumption_tax,
            TaxStyle::Neutral => own.tax,
        };
        if style.tax != TaxStyle::Vat {
            words.vat_number = own.tax_id;
        }
        match style.title {
            DocumentTitle::Invoice => {}
            DocumentTitle::TaxInvoice => words.invoice = own.tax_invoice,
            DocumentTitle::Receipt => {
                // These countries add the tax at the end, so no price is called net.
                words.unit_price = own.unit_price;
                words.discount = own.discount;
                words.net = own.amount;
                words.total = own.total;
                // A receipt says that the buyer has paid.
                if !content.particulars.is_billed && content.commission.is_none() {
                    words.invoice = own.receipt;
                    words.credit_note = own.refund_receipt;
                    words.corrects = own.corrects_receipt;
                    words.invoice_date = own.receipt_date;
                }
            }
        }
        look
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use texts::country::Profile;

    use super::*;
    use crate::document::style::Style;

    fn look(country: Option<&str>, language: &str, is_billed: bool) -> Look {
        let style = country.map(|code| Style::of(Profile::of(code.parse().unwrap())));
        let content = json!({
            "language": language, "time_zone": "UTC", "currency": "USD", "ordered_at": "2026-12-01T00:00:00Z",
            "seller": {"country": country.unwrap_or("US"), "style": style},
            "particulars": {"is_billed": is_billed}, "rows": [], "taxes": [], "total": 0,
        });
        Look::of(&serde_json::from_value(content).unwrap())
    }

    #[test]
    fn the_sellers_country_decides_title_and_labels() {
        for (country, language, expected) in [
            (None, "en", "Invoice, Tax, Net unit price, Tax number"),
            (Some("US"), "en", "Receipt, Sales tax, Unit price, EIN"),
            (Some("US"), "it", "Receipt, Sales tax, Unit price, EIN"),
            (
                Some("CA"),
                "fr-CA",
                "Reçu, TPS/TVH, Prix unitaire, GST/HST number",
            ),
            (
                Some("GB"),
                "en-GB",
                "Invoice, VAT, Net unit price, VAT number",
            ),
            (Some("AU"), "en", "Tax invoice, GST, Net unit price, ABN"),
            (Some("IN"), "hi", "Tax invoice, GST, Net unit price, GSTIN"),
            (
                Some("DE"),
                "de",
                "Rechnung, Steuer, Einzelpreis netto, Steuernummer",
            ),
        ] {
            let look = look(country, language, false);
            let words = look.words;
            let labels = [
                words.invoice,
                words.tax,
                words.unit_price,
                look.tax_number.as_str(),
            ];
            assert_eq!(labels.join(", "), expected);
            let is_letter = matches!(country, Some("US" | "CA"));
            assert_eq!(look.paper == paper::LETTER, is_letter, "{country:?}");
        }
    }

    #[test]
    fn a_document_that_asks_for_money_is_no_receipt() {
        let words = look(Some("US"), "en", true).words;
        assert_eq!(words.invoice, "Invoice");
        assert_eq!(words.credit_note, "Credit note");
        assert_eq!(words.tax, "Sales tax");
    }
}
