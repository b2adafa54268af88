//! `catalog generate`: writes a product export of any size. The same seed writes the same bytes.

use std::{
    collections::{BTreeMap, HashSet},
    fs::File,
    io::Write,
    path::PathBuf,
};

use anyhow::Context;
use catalog_products::record::slug;
use indicatif::{ProgressBar, ProgressStyle};
use rand::{
    RngExt, SeedableRng,
    seq::{IndexedRandom, SliceRandom},
};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;
use storefront_service::command_output;

const HEADER: [&str; 18] = [
    "Handle",
    "Title",
    "Body (HTML)",
    "Vendor",
    "Product Category",
    "Tags",
    "Published",
    "Option1 Name",
    "Option2 Name",
    "Option1 Value",
    "Option2 Value",
    "Variant Inventory Qty",
    "Variant Price",
    "Variant Prices In Other Currencies",
    "Variant Compare At Price",
    "Image Src",
    "Image Alt Text",
    "Variant Image",
];

/// `assets/goods.toml` explains the fields.
#[derive(Deserialize)]
struct Goods {
    styles: Vec<String>,
    details: Vec<String>,
    name_starts: Vec<String>,
    name_middles: Vec<String>,
    name_ends: Vec<String>,
    colors: BTreeMap<String, String>,
    materials: BTreeMap<String, String>,
    kinds: Vec<Kind>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Kind {
    drawing: String,
    category: String,
    makers: Vec<String>,
    title: String,
    price: u32,
    was: Option<u32>,
    left: Option<u32>,
    colors: Vec<String>,
    #[serde(default)]
    plain: bool,
    #[serde(default)]
    sizes: Vec<String>,
    #[serde(default)]
    step: u32,
    names: Vec<String>,
    materials: Vec<String>,
    text: String,
    tags: String,
}

/// One product, before it becomes rows.
struct Product<'a> {
    kind: &'a Kind,
    title: String,
    price: u32,
    was: Option<u32>,
    /// Units in stock. `None` stands for plenty.
    left: Option<u32>,
    colors: Vec<&'a str>,
}

#[derive(Clone, Debug, clap::Args)]
pub struct GenerateArgs {
    /// Number of products
    #[arg(long, default_value_t = 300, value_parser = clap::value_parser!(u32).range(1..=20_000_000))]
    pub products: u32,
    /// The same seed writes the same catalog
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// File to write; without it, standard output
    #[arg(long)]
    pub out: Option<PathBuf>,
}

pub fn run(args: &GenerateArgs) -> anyhow::Result<u8> {
    let goods: Goods = toml::from_str(include_str!("../../assets/goods.toml"))?;
    match &args.out {
        Some(path) => {
            let file =
                File::create(path).with_context(|| format!("cannot write {}", path.display()))?;
            write(file, args, &goods)?;
        }
        None => write(command_output(), args, &goods)?,
    }
    Ok(0)
}

fn write(out: impl Write, args: &GenerateArgs, goods: &Goods) -> anyhow::Result<()> {
    let progress = ProgressBar::new(u64::from(args.products));
    progress.set_style(ProgressStyle::with_template(
        "{wide_msg} {pos}/{len} {bar:30}",
    )?);
    progress.set_message("generating products");
    let mut random = ChaCha8Rng::seed_from_u64(args.seed);
    let mut csv = csv::Writer::from_writer(out);
    csv.write_record(HEADER)?;
    let titles = titles(goods, &mut random);
    // Shops show their newest products first, and an import counts the last rows as the newest. So
    // the best-known products come last.
    let known = goods.kinds.len().min(args.products as usize);
    for number in 0..args.products as usize - known {
        let (kind, style, name) = &titles[number % titles.len()];
        let title = match (number / titles.len()).checked_sub(1) {
            None => join(&[&goods.styles[*style], name]),
            Some(again) => join(&[&goods.invented(again * goods.styles.len() + style), name]),
        };
        write_product(
            &mut csv,
            &vary(kind, title, goods, &mut random),
            goods,
            &mut random,
        )?;
        progress.inc(1);
    }
    for kind in goods.kinds[..known].iter().rev() {
        let colors = kind.colors.iter().map(String::as_str).collect();
        let product = Product {
            kind,
            title: kind.title.clone(),
            price: kind.price,
            was: kind.was,
            left: kind.left,
            colors,
        };
        write_product(&mut csv, &product, goods, &mut random)?;
        progress.inc(1);
    }
    csv.flush()?;
    progress.finish_and_clear();
    Ok(())
}

fn join(words: &[&str]) -> String {
    words
        .iter()
        .copied()
        .filter(|word| !word.is_empty())
        .collect::<Vec<_>>()
        .join(" ")
}

impl Goods {
    /// An invented name of a product line, such as `Corinavik`. Names repeat after 20,000, with a
    /// number.
    fn invented(&self, nth: usize) -> String {
        let starts = self.name_starts.len();
        let middles = self.name_middles.len();
        let ends = self.name_ends.len();
        let start = nth % starts;
        let rest = nth / starts;
        let end = rest % ends;
        let rest = rest / ends;
        let name = format!(
            "{}{}{}",
            self.name_starts[start],
            self.name_middles[rest % middles],
            self.name_ends[end]
        );
        if rest < middles {
            name
        } else {
            format!("{name} {}", rest / middles + 1)
        }
    }
}

/// A kind of goods, the number of a product line, and the rest of the title.
type Title<'a> = (&'a Kind, usize, String);

/// Returns all titles that the words can form, in random order. No two of them have the same
/// handle.
fn titles<'a>(goods: &'a Goods, random: &mut ChaCha8Rng) -> Vec<Title<'a>> {
    let mut known: HashSet<String> = goods
        .kinds
        .iter()
        .map(|kind| slug(&[&kind.title]))
        .collect();
    let mut titles = Vec::new();
    for kind in &goods.kinds {
        for (material, name) in kind
            .materials
            .iter()
            .flat_map(|material| kind.names.iter().map(move |name| (material, name)))
        {
            let rest = join(&[material, name]);
            for (nth, style) in goods.styles.iter().enumerate() {
                if known.insert(slug(&[&join(&[style, &rest])])) {
                    titles.push((kind, nth, rest.clone()));
                }
            }
        }
    }
    titles.shuffle(random);
    titles
}

/// Gives a title a price, colours and stock.
fn vary<'a>(
    kind: &'a Kind,
    title: String,
    goods: &'a Goods,
    random: &mut ChaCha8Rng,
) -> Product<'a> {
    let like_95 = |cents: u32| cents / 100 * 100 + 95;
    let price = like_95(kind.price * random.random_range(65..=140) / 100);
    let palettes: Vec<&str> = goods.colors.keys().map(String::as_str).collect();
    let count = if kind.plain {
        1
    } else {
        random.random_range(1..=4)
    };
    Product {
        kind,
        title,
        price,
        was: random
            .random_ratio(1, 8)
            .then(|| like_95(price * random.random_range(115..=135) / 100)),
        left: match random.random_range(0..100) {
            0..5 => Some(0),
            5..12 => Some(random.random_range(1..=3)),
            _ => None,
        },
        colors: palettes.sample(random, count).copied().collect(),
    }
}

/// Writes a row for each colour and size. The first one also describes the product.
fn write_product(
    csv: &mut csv::Writer<impl Write>,
    of: &Product<'_>,
    goods: &Goods,
    random: &mut ChaCha8Rng,
) -> anyhow::Result<()> {
    let kind = of.kind;
    let material = kind
        .materials
        .iter()
        .find(|material| !material.is_empty() && of.title.contains(material.as_str()));
    let care = material
        .and_then(|material| goods.materials.get(material))
        .map_or("", String::as_str);
    let maker = kind.makers.choose(random).map_or("", String::as_str);
    let tags = format!(
        "{}, {}",
        kind.tags,
        material.map_or("", String::as_str).to_lowercase()
    );
    let count = random.random_range(1..=4);
    let details: Vec<&str> = goods
        .details
        .sample(random, count)
        .map(String::as_str)
        .collect();
    let body = format!("<p>{} {}</p><p>{care}</p>", kind.text, details.join(" "));
    let option = if kind.plain { "Title" } else { "Color" };
    let size = if kind.sizes.is_empty() { "" } else { "Size" };
    let mut described = [
        &of.title,
        &body,
        maker,
        &kind.category,
        &tags,
        "true",
        option,
        size,
    ];
    let sizes = if kind.sizes.is_empty() {
        &[String::new()]
    } else {
        &kind.sizes[..]
    };
    for color in &of.colors {
        let name = if kind.plain {
            "Default Title"
        } else {
            &goods.colors[*color]
        };
        let image = format!("/images/{}-{color}.svg", kind.drawing);
        let alt = if kind.plain {
            of.title.clone()
        } else {
            format!("{}, {}", of.title, name.to_lowercase())
        };
        for (step, size) in (0..).zip(sizes) {
            let is_first = !described[0].is_empty();
            let units = match of.left {
                Some(left) => left * u32::from(is_first),
                // Some sizes are sold out.
                None if !size.is_empty() && random.random_ratio(1, 8) => 0,
                None => random.random_range(5..=120),
            };
            let price = |cents: u32| format!("{:.2}", f64::from(cents + step * kind.step) / 100.0);
            let now = price(of.price);
            let was = of.was.map(price).unwrap_or_default();
            let euros = format!("EUR {}", price(of.price * 19 / 20 / 100 * 100 + 95));
            let variant = [
                name,
                size,
                &units.to_string(),
                &now,
                &euros,
                &was,
                &image,
                &alt,
                &image,
            ];
            csv.write_record(
                [slug(&[&of.title]).as_str()]
                    .iter()
                    .chain(&std::mem::take(&mut described))
                    .chain(&variant),
            )?;
        }
    }
    Ok(())
}
