//! Sanitises HTML at a bounded cost. Pure.
//!
//! Parsing HTML is quadratic in the depth, and misnested tags make the parser copy elements.
//! Counting tags cannot predict this, because the parser closes, ignores and reopens tags by itself.
//! So ammonia's parser first does a dry run, which builds no tree and stops at the first limit.

mod attributes;

use std::{borrow::Cow, cell::Cell, rc::Rc};

use catalog_api::messages;
use html5ever::{
    Attribute, ParseOpts, QualName,
    interface::{ElementFlags, NodeOrText, QuirksMode, TreeSink},
    local_name, ns, parse_fragment,
    tendril::{StrTendril, TendrilSink},
};
use storefront_types::Message;

/// Elements that are open at once. Page builders nest a few dozen.
const MAX_DEPTH: usize = 512;

/// The parser also holds the document, its root and the context of the fragment.
const IMPLICIT_NODES: usize = 3;

/// The longest description has room for 25,000 `<br>`.
const MAX_NODES: usize = 50_000;

/// Text between the tags: as much as all pages of a shop together. Attributes do not count, because
/// people paste images of several megabytes as `data:` URLs, which sanitising removes.
const MAX_TEXT_BYTES: usize = 1024 * 1024;

/// Copies of unclosed tags may be this many times as long as the input, up to [`MAX_TEXT_BYTES`].
const MAX_GROWTH: usize = 32;

/// Comparisons of the parser. A table that fills the longest description needs under a million.
const MAX_STEPS: usize = 10_000_000;

/// The dry run checks the limits after this much input.
const CHUNK_BYTES: usize = 256;

/// HTML within both bounds is always cheap, so most rows of an import need no dry run.
const SMALL_BYTES: usize = 4_096;
const SMALL_TAGS: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub enum HtmlError {
    Long,
    Deep,
    Complex,
}

impl HtmlError {
    pub fn message(self) -> Message {
        match self {
            Self::Long => messages::html_too_long(),
            Self::Deep => messages::html_too_deep(MAX_DEPTH),
            Self::Complex => messages::html_too_complex(),
        }
    }
}

/// Removes scripts and other active content.
pub fn clean(html: &str) -> Result<String, HtmlError> {
    check(html)?;
    Ok(ammonia::clean(html))
}

/// Removes all tags. The text stays escaped.
pub fn strip_tags(html: &str) -> Result<String, HtmlError> {
    check(html)?;
    Ok(ammonia::Builder::empty().clean(html).to_string())
}

fn check(html: &str) -> Result<(), HtmlError> {
    if html.len() <= SMALL_BYTES && html.matches('<').count() <= SMALL_TAGS {
        return Ok(());
    }
    let cost = Cost::default();
    cost.steps.set(attributes::comparisons(html));
    let mut parser = parse_fragment(&cost, ParseOpts::default(), div(), Vec::new(), false);
    let mut rest = html;
    while !rest.is_empty() {
        let (chunk, after) = rest.split_at(rest.floor_char_boundary(CHUNK_BYTES));
        parser.process(chunk.into());
        cost.check(html.len())?;
        rest = after;
    }
    parser.finish();
    cost.check(html.len())
}

fn div() -> QualName {
    QualName::new(None, ns!(html), local_name!("div"))
}

/// What it would take to build the tree.
#[derive(Default)]
struct Cost {
    /// Each node has a clone. Without a tree, only the nodes that the parser holds open are alive.
    open: Rc<()>,
    most_open: Cell<usize>,
    most_attributes: Cell<usize>,
    nodes: Cell<usize>,
    tag_bytes: Cell<usize>,
    text_bytes: Cell<usize>,
    steps: Cell<usize>,
}

struct Node {
    name: QualName,
    flags: ElementFlags,
    _open: Rc<()>,
}

fn add(counter: &Cell<usize>, amount: usize) {
    counter.set(counter.get().saturating_add(amount));
}

impl Cost {
    fn check(&self, input_bytes: usize) -> Result<(), HtmlError> {
        let copied_bytes = self.tag_bytes.get().saturating_sub(input_bytes);
        if self.most_open.get() > MAX_DEPTH + IMPLICIT_NODES {
            Err(HtmlError::Deep)
        } else if self.text_bytes.get() > MAX_TEXT_BYTES {
            Err(HtmlError::Long)
        } else if self.nodes.get() > MAX_NODES
            || self.steps.get() > MAX_STEPS
            || copied_bytes > MAX_TEXT_BYTES.min(MAX_GROWTH * input_bytes)
        {
            Err(HtmlError::Complex)
        } else {
            Ok(())
        }
    }

    fn node(&self, name: QualName, flags: ElementFlags) -> Rc<Node> {
        let open = Rc::strong_count(&self.open);
        self.most_open.update(|most| most.max(open));
        add(&self.nodes, 1);
        // The parser compares the attributes of a new element with those of the open ones.
        add(&self.steps, open * self.most_attributes.get());
        Rc::new(Node {
            name,
            flags,
            _open: Rc::clone(&self.open),
        })
    }

    /// ammonia's tree finds a node by a linear search among its siblings.
    fn search_siblings(&self) {
        add(&self.steps, self.nodes.get());
    }
}

impl TreeSink for &Cost {
    type Handle = Rc<Node>;
    type Output = ();
    type ElemName<'a>
        = &'a QualName
    where
        Self: 'a;

    fn create_element(
        &self,
        name: QualName,
        attributes: Vec<Attribute>,
        flags: ElementFlags,
    ) -> Rc<Node> {
        add(&self.tag_bytes, "<>".len() + name.local.len());
        for Attribute { name, value } in &attributes {
            add(&self.tag_bytes, name.local.len() + value.len());
        }
        self.most_attributes
            .update(|most| most.max(attributes.len()));
        self.node(name, flags)
    }

    fn get_document(&self) -> Rc<Node> {
        self.node(div(), ElementFlags::default())
    }

    fn create_comment(&self, _: StrTendril) -> Rc<Node> {
        self.node(div(), ElementFlags::default())
    }

    fn create_pi(&self, _: StrTendril, data: StrTendril) -> Rc<Node> {
        self.create_comment(data)
    }

    fn elem_name<'a>(&'a self, node: &'a Rc<Node>) -> &'a QualName {
        add(&self.steps, 1);
        &node.name
    }

    fn same_node(&self, one: &Rc<Node>, other: &Rc<Node>) -> bool {
        add(&self.steps, 1);
        Rc::ptr_eq(one, other)
    }

    fn append(&self, _: &Rc<Node>, child: NodeOrText<Rc<Node>>) {
        if let NodeOrText::AppendText(text) = child {
            add(&self.text_bytes, text.len());
        }
    }

    fn append_before_sibling(&self, sibling: &Rc<Node>, child: NodeOrText<Rc<Node>>) {
        self.search_siblings();
        self.append(sibling, child);
    }

    fn append_based_on_parent_node(
        &self,
        table: &Rc<Node>,
        _: &Rc<Node>,
        child: NodeOrText<Rc<Node>>,
    ) {
        self.append_before_sibling(table, child);
    }

    fn remove_from_parent(&self, _: &Rc<Node>) {
        self.search_siblings();
    }

    /// Each `<html>` adds its attributes to the root, and reads those that it has.
    fn add_attrs_if_missing(&self, _: &Rc<Node>, attributes: Vec<Attribute>) {
        add(&self.nodes, attributes.len());
        self.search_siblings();
    }

    fn get_template_contents(&self, template: &Rc<Node>) -> Rc<Node> {
        Rc::clone(template)
    }

    fn is_mathml_annotation_xml_integration_point(&self, node: &Rc<Node>) -> bool {
        node.flags.mathml_annotation_xml_integration_point
    }

    fn reparent_children(&self, _: &Rc<Node>, _: &Rc<Node>) {}
    fn append_doctype_to_document(&self, _: StrTendril, _: StrTendril, _: StrTendril) {}
    fn set_quirks_mode(&self, _: QuirksMode) {}
    fn parse_error(&self, _: Cow<'static, str>) {}
    fn finish(self) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn depth_is_what_the_parser_holds_open() {
        for level in [
            "<div>",
            "<DIV/>",
            "<b>",
            "<div></span>",
            "<span><div></span>",
            "<div title='</div>'>",
            "<div><!-- </div> -->",
            "<ul><li>",
            "<table><td>",
            "<svg>",
            "<template>",
        ] {
            assert_eq!(
                check(&level.repeat(MAX_DEPTH + 1)),
                Err(HtmlError::Deep),
                "{level}"
            );
        }
    }

    #[test]
    fn shallow_html_can_be_expensive_too() {
        let names: String = (0..5_000).map(|nth| format!(" a{nth}='>'")).collect();
        for html in [
            format!("<p><a href={}>{}", "x".repeat(5_000), "<p>x".repeat(500)),
            format!("<table>{}", "<br>".repeat(5_000)),
            format!("<p{names}>"),
            format!("<!-- <a b=\" --></p{names}"),
        ] {
            assert_eq!(check(&html), Err(HtmlError::Complex), "{html:.30}");
        }
        assert_eq!(check(&"x".repeat(MAX_TEXT_BYTES + 1)), Err(HtmlError::Long));
    }

    #[test]
    fn sloppy_html_of_real_shops_passes() {
        for html in [
            "<div>".repeat(MAX_DEPTH),
            "<p>Größe<br><img src=a>".repeat(1_000),
            "<li><font face=Arial><b>one".repeat(1_000),
            "<b><i>one</b></i>".repeat(1_000),
            format!("<table>{}", "<tr><td>1<td>2".repeat(3_000)),
            format!(
                "<img src=\"data:image/png;base64,{}\">",
                "Ab/9".repeat(300_000)
            ),
        ] {
            assert_eq!(check(&html), Ok(()), "{html:.30}");
        }
    }
}
