//! The context of all pages: the request's language, and the shop's name, branding, languages and
//! categories.
//!
//! `/products` is a page in the shop's first language, and `/de/products` the same page in German.

use std::{
    collections::BTreeMap,
    sync::{Arc, PoisonError, RwLock},
    time::Duration,
};

use bytes::Bytes;
use catalog_api::{
    BrandImages, Branding, FrontEndSettings, ShopProfile, Texts, ThemeSettings, paths,
};
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode, Uri, header, uri::PathAndQuery};
use minijinja::{Error, Value, context, value::Serde};
use orders_api::PriceRules;
use serde::Serialize;
use storefront_service::{background_context, jobs::Job};
use texts::zone::Zone;
use tokio::sync::Notify;

use crate::{
    Shop,
    categories::{Categories, LastCategories},
    channels::LastChannels,
    navigation::{CONTACT, Entry, LastContent, ShopContent, Targets},
    policy::Policy,
    theme::{assets, compressed::Compressed, loader::Theme, style, texts::Phrases},
    view::{self, Language, split},
};

/// The merchant's choices, with the style sheet that follows from them.
#[derive(Debug)]
pub(crate) struct Brand {
    /// The catalog's response. An equal one changes nothing.
    source: Bytes,
    pub(crate) profile: ShopProfile,
    pub(crate) images: BrandImages,
    settings: ThemeSettings,
    pub(crate) price_rules: PriceRules,
    script_origins: Vec<String>,
    pub(crate) policy: Policy,
    pub(crate) style: String,
    pub(crate) compressed_style: Compressed,
    pub(crate) style_path: String,
}

pub struct Site {
    pub(crate) theme: Theme,
    /// Such as `https://shop.example`. Empty if the operator has not set it.
    pub(crate) url: String,
    /// The name of the shop until staff choose one.
    first_name: Option<String>,
    pub(crate) categories: LastCategories,
    pub(crate) channels: LastChannels,
    pub(crate) content: LastContent,
    brand: RwLock<Arc<Brand>>,
    /// The catalog may have another profile of the shop.
    pub(crate) outdated: Notify,
}

/// A language that the shopper can switch to.
#[derive(Serialize)]
struct Choice {
    code: String,
    /// In that language.
    name: String,
    link: String,
    is_current: bool,
}

/// The text in a language, or in the shop's first one.
pub(crate) fn text(texts: &Texts, language: Language, first: Language) -> Option<&str> {
    let found = texts
        .get(language.as_str())
        .or_else(|| texts.get(first.as_str()))
        .or_else(|| texts.values().next());
    found.map(String::as_str)
}

impl Site {
    /// Whether a sale may show the list price as the former one.
    pub(crate) fn may_compare_prices(&self, currency: storefront_types::Currency) -> bool {
        self.brand().price_rules.may_compare(currency)
    }

    pub fn new(theme: Theme, url: Option<&str>, first_name: Option<&str>) -> Self {
        let profile = ShopProfile::default().or_named(first_name);
        let brand = Brand::new(
            &theme,
            profile,
            Branding::default(),
            PriceRules::default(),
            Vec::new(),
            Bytes::new(),
        );
        let brand = Arc::new(brand);
        let url = url.unwrap_or_default().trim_end_matches('/').to_owned();
        Self {
            theme,
            url,
            first_name: first_name.map(str::to_owned),
            categories: LastCategories::default(),
            channels: LastChannels::default(),
            content: LastContent::default(),
            brand: RwLock::new(brand),
            outdated: Notify::new(),
        }
    }

    /// Returns whether these are still the merchant's choices. A page with others is outdated.
    pub(crate) fn has(&self, brand: &Arc<Brand>) -> bool {
        Arc::ptr_eq(
            &self.brand.read().unwrap_or_else(PoisonError::into_inner),
            brand,
        )
    }

    /// Grows with each change of the menus. A page with an older value is outdated.
    pub(crate) fn menu_version(&self) -> u64 {
        self.content.changes() + self.categories.menu_changes()
    }

    pub(crate) fn brand(&self) -> Arc<Brand> {
        self.brand
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    /// The name of the shop.
    pub fn name(&self) -> String {
        self.brand().profile.name.clone()
    }

    pub(crate) fn phrases(&self, language: Language) -> Option<Arc<Phrases>> {
        self.theme.phrases(language)
    }

    fn put(
        &self,
        source: Bytes,
        look: Branding,
        mut price_rules: PriceRules,
        script_origins: Vec<String>,
    ) {
        // The catalog applies them.
        price_rules.sales.clear();
        let brand = self.brand();
        if brand.source == source
            && brand.images == look.images
            && brand.settings == look.theme
            && brand.price_rules == price_rules
            && brand.script_origins == script_origins
        {
            return;
        }
        match serde_json::from_slice::<ShopProfile>(&source) {
            Ok(profile) => {
                let zone = price_rules.time_zone.as_deref();
                let zone = zone.and_then(|name| name.parse::<Zone>().ok());
                self.theme.set_zone(&zone.unwrap_or_default());
                self.theme.set_country(price_rules.business.profile());
                let profile = profile.or_named(self.first_name.as_deref());
                let brand = Arc::new(Brand::new(
                    &self.theme,
                    profile,
                    look,
                    price_rules,
                    script_origins,
                    source,
                ));
                *self.brand.write().unwrap_or_else(PoisonError::into_inner) = brand;
            }
            Err(error) => {
                tracing::warn!(%error, "the catalog describes the shop in a way that this version cannot read")
            }
        }
    }

    /// Languages that the merchant chose and the theme has.
    pub(crate) fn languages(&self) -> Vec<Language> {
        let chosen = self
            .brand()
            .profile
            .languages
            .iter()
            .filter_map(|code| Language::parse(code))
            .collect::<Vec<_>>();
        let chosen: Vec<Language> = chosen
            .into_iter()
            .filter(|language| self.theme.has(*language))
            .collect();
        if chosen.is_empty() {
            vec![Language::ENGLISH]
        } else {
            chosen
        }
    }

    /// Returns whether URLs can begin with this language.
    pub(crate) fn has_language(&self, language: Language) -> bool {
        self.theme.has(language)
    }

    pub(crate) fn first_language(&self) -> Language {
        self.languages()
            .first()
            .copied()
            .unwrap_or(Language::ENGLISH)
    }

    /// What precedes the paths of a language: nothing for the shop's first one.
    pub(crate) fn base(&self, language: Language) -> String {
        match language == self.first_language() {
            true => String::new(),
            false => format!("/{}", language.as_str()),
        }
    }

    /// The URL of the same page in another language. A product can have another name there.
    fn link(
        &self,
        visit: &Visit,
        language: Language,
        handles: Option<&BTreeMap<String, String>>,
    ) -> String {
        let base = self.base(language);
        let named = handles.and_then(|handles| handles.get(language.as_str()));
        let path = named.map_or_else(
            || visit.path.clone(),
            |handle| format!("/products/{}", view::encode(handle)),
        );
        if path == "/" && !base.is_empty() {
            base
        } else {
            format!("{base}{path}")
        }
    }

    /// Renders a page. `handles` are the names of its product in other languages.
    pub(crate) fn render(
        &self,
        visit: &Visit,
        template: &str,
        content: Value,
        handles: Option<&BTreeMap<String, String>>,
    ) -> Result<String, Error> {
        let brand = self.brand();
        let first = self.first_language();
        let profile = &brand.profile;
        let own = |texts| {
            text(texts, visit.language, first)
                .unwrap_or_default()
                .to_owned()
        };
        let languages = self.languages().into_iter().map(|language| Choice {
            code: language.as_str().to_owned(),
            name: self.theme.name_of(language),
            link: self.link(visit, language, handles),
            is_current: language == visit.language,
        });
        let categories = self.categories.get();
        let shop_content = self.content.get();
        let targets = brand.targets(&shop_content, &categories);
        let layout = shop_content.layout(profile);
        let menu_of = |items| {
            targets.menu(items, |texts| {
                text(texts, visit.language, first).unwrap_or_default()
            })
        };
        let (header, more) = match menu_of(layout.header.as_slice()) {
            header if header.is_empty() => targets.category_menu(visit.language.as_str()),
            header => (header, Vec::new()),
        };
        let footer = menu_of(layout.footer.as_slice());
        let menu: Vec<_> = footer
            .iter()
            .filter(|entry| entry.links.is_empty())
            .map(|entry| (&entry.title, &entry.link))
            .collect();
        let pages: BTreeMap<&String, String> = profile
            .pages
            .iter()
            .filter(|(name, _)| brand.lists_page(name))
            .map(|(name, page)| (name, own(&page.title)))
            .collect();
        let is_in_footer = |name: &str| {
            let link = format!("/pages/{name}");
            footer.iter().any(|entry| entry.leads_to(&link))
        };
        let other_pages: Vec<_> = pages
            .iter()
            .filter(|(name, _)| !is_in_footer(name))
            .collect();
        let columns: Vec<&Entry> = footer
            .iter()
            .filter(|entry| !entry.links.is_empty())
            .collect();
        let menus = context! {
            header => Serde(header), more => Serde(more), columns => Serde(columns), pages => Serde(other_pages),
            here => &visit.path, has_phone_style => self.theme.has_phone_menu,
        };
        let names: BTreeMap<&String, &str> = profile
            .categories
            .iter()
            .filter_map(|(slug, names)| Some((slug, names.get(visit.language.as_str())?.as_str())))
            .collect();
        let shop = context! {
            color_scheme => Serde(brand.settings.color_scheme), image_ratio => Serde(brand.settings.image_ratio),
            seo_title => brand.settings.seo_title.get(visit.language.as_str()).cloned(),
            seo_description => brand.settings.seo_description.get(visit.language.as_str()).cloned(),
            name => &profile.name, logo => &profile.logo, headline => own(&profile.headline), description => own(&profile.description),
            has_contact_page => brand.has_contact_page(),
            menu => Serde(menu), pages => Serde(pages), url => &self.url,
            prices => Serde(&brand.price_rules), has_withdrawal => brand.price_rules.has_withdrawal(),
            business => Serde(&brand.price_rules.business), country => Serde(brand.price_rules.business.profile()),
            has_newsletter => profile.newsletter_in_footer, banner => &brand.images.banner,
        };
        let content = context! {
            shop, menus, names => Serde(names), languages => Serde(languages.collect::<Vec<_>>()), style_path => &brand.style_path,
            icon_path => brand.icon(), top => Serde(categories.top()), ..content
        };
        self.theme
            .render(visit.language, !visit.base.is_empty(), template, content)
    }
}

impl Brand {
    /// Whether the shop makes its contact page. An address without a country may be meant only for
    /// invoices.
    pub(crate) fn has_contact_page(&self) -> bool {
        let business = &self.price_rules.business;
        let is_public = !business.email.is_empty()
            || !business.phone.is_empty()
            || business.country.is_some() && !business.address.is_empty();
        is_public && !self.profile.pages.contains_key(CONTACT)
    }

    /// A shop outside the EU links the notice of withdrawal only if one of its markets has that right.
    pub(crate) fn lists_page(&self, name: &str) -> bool {
        let may_be_in_eu = self
            .price_rules
            .business
            .profile()
            .is_none_or(|home| home.is_in_eu);
        name != "withdrawal" || may_be_in_eu || self.price_rules.has_withdrawal()
    }

    pub(crate) fn targets<'a>(
        &'a self,
        content: &'a ShopContent,
        categories: &'a Categories,
    ) -> Targets<'a> {
        Targets {
            profile: &self.profile,
            content,
            categories,
            has_contact_page: self.has_contact_page(),
        }
    }

    /// The URL of the merchant's icon, or of the built-in one.
    pub(crate) fn icon(&self) -> String {
        self.images.icon.clone().unwrap_or_else(assets::icon)
    }

    fn new(
        theme: &Theme,
        profile: ShopProfile,
        look: Branding,
        price_rules: PriceRules,
        script_origins: Vec<String>,
        source: Bytes,
    ) -> Self {
        let style = style::apply(&theme.style, profile.color.as_deref(), &look.theme);
        let style_path = format!(
            "/assets/shop-{}.css",
            &blake3::hash(style.as_bytes()).to_hex()[..12]
        );
        Self {
            source,
            profile,
            images: look.images,
            settings: look.theme,
            price_rules,
            policy: Policy::new(&script_origins),
            script_origins,
            style,
            compressed_style: Compressed::new(),
            style_path,
        }
    }
}

/// Pause after an error. A catalog that has just started does not know the shop yet.
const RETRY: Duration = Duration::from_secs(1);

/// Longest time between two reads. A purge of the catalog causes one at once.
const REFRESH: Duration = Duration::from_secs(3_600);

/// Keeps the merchant's choices current. Never ends.
pub async fn follow(shop: Shop, job: Job) {
    let site = &shop.pages.site;
    loop {
        let profile = read_from_catalog(&shop, paths::SHOP).await;
        let rules = read_from_catalog(&shop, orders_api::paths::PRICE_RULES).await;
        let brand = read_from_catalog(&shop, paths::BRAND).await;
        let front_end = read_from_catalog(&shop, paths::FRONT_END).await;
        let layout = read_from_catalog(&shop, paths::LAYOUT).await;
        let collections = read_from_catalog(&shop, paths::COLLECTIONS).await;
        match (profile, rules, brand, front_end, layout.zip(collections)) {
            (
                Some(Some(profile)),
                Some(rules),
                Some(brand),
                Some(front_end),
                Some((layout, collections)),
            ) => {
                let layout = layout.unwrap_or_default();
                let collections = collections.unwrap_or_default();
                site.content.put(ShopContent::parse(&layout, &collections));
                let front_end = front_end.and_then(|json| serde_json::from_slice(&json).ok());
                let front_end: FrontEndSettings = front_end.unwrap_or_default();
                let script_origins = front_end.script_origins.clone();
                shop.front_ends.update(front_end);
                let brand = brand.and_then(|brand| serde_json::from_slice(&brand).ok());
                let look: Branding = brand.unwrap_or_default();
                let rules = rules.and_then(|rules| serde_json::from_slice(&rules).ok());
                site.put(profile, look, rules.unwrap_or_default(), script_origins);
                job.succeeded();
                job.pause_until(REFRESH, site.outdated.notified()).await;
            }
            _ => {
                job.failed("no catalog describes the shop");
                job.pause(RETRY).await;
            }
        }
    }
}

/// Returns `None` if the catalog does not answer now, and `Some(None)` if it has no such data.
async fn read_from_catalog(shop: &Shop, path: &str) -> Option<Option<Bytes>> {
    let answer = shop
        .catalog
        .fetch(&background_context(), path, &HeaderMap::new())
        .await
        .ok()?;
    match answer.status {
        status if status.is_success() => Some(Some(answer.body)),
        StatusCode::NOT_FOUND => Some(None),
        _ => None,
    }
}

/// The URL of a page, and its language.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Visit {
    pub(crate) language: Language,
    /// Precedes the paths of all links: `/de`, or nothing for the shop's first language.
    pub(crate) base: String,
    /// Path and query as the browser sent them.
    pub(crate) target: String,
    /// The same without the language.
    pub(crate) path: String,
}

tokio::task_local! {
    /// The request that this task handles. Many functions make a page or lead to one, so they do
    /// not pass it on as an argument.
    static VISIT: Visit;
}

impl Visit {
    pub(crate) fn new(site: &Site, target: &str) -> Self {
        let (language, path) = split(target);
        let path = if path.starts_with('/') {
            path.to_owned()
        } else {
            format!("/{path}")
        };
        Self {
            base: String::new(),
            target: target.to_owned(),
            path,
            language: Language::ENGLISH,
        }
        .in_language(site, language.unwrap_or_else(|| site.first_language()))
    }

    fn in_language(self, site: &Site, language: Language) -> Self {
        let base = site.base(language);
        Self {
            language,
            base,
            ..self
        }
    }

    /// The result of a form has no URL, so its links to other languages lead to the home page.
    fn after(self, is_get: bool) -> Self {
        if is_get {
            self
        } else {
            Self {
                path: "/".to_owned(),
                ..self
            }
        }
    }

    /// The request that this task handles.
    pub(crate) fn current(site: &Site) -> Self {
        VISIT
            .try_with(Clone::clone)
            .unwrap_or_else(|_| Self::new(site, "/"))
    }

    pub fn run<T>(self, work: impl Future<Output = T>) -> impl Future<Output = T> {
        VISIT.scope(self, work)
    }
}

/// Asks a service in the language of the page, not in that of the browser, because invoices and
/// messages have it.
pub(crate) fn name_language(site: &Site, headers: &mut HeaderMap) {
    let language = Visit::current(site).language;
    if let Ok(language) = HeaderValue::from_str(language.as_str()) {
        headers.insert(header::ACCEPT_LANGUAGE, language);
    }
}

/// Prefixes a path of the shop with the language of the request.
pub(crate) fn local(path: &str) -> String {
    let base = VISIT
        .try_with(|visit| visit.base.clone())
        .unwrap_or_default();
    if path.starts_with('/') {
        format!("{base}{path}")
    } else {
        path.to_owned()
    }
}

/// Takes the language out of a request's URL, so that every language has the same routes.
pub fn enter<B>(site: &Site, mut request: Request<B>) -> (Request<B>, Visit) {
    let target = request
        .uri()
        .path_and_query()
        .map_or("/", PathAndQuery::as_str)
        .to_owned();
    let is_get = *request.method() == Method::GET;
    let (named, rest) = split(&target);
    if named.is_some_and(|language| site.theme.has(language)) && !rest.starts_with("/v1/") {
        let visit = Visit::new(site, &target);
        if let Some(uri) = with_path(request.uri(), &visit.path) {
            *request.uri_mut() = uri;
        }
        return (request, visit.after(is_get));
    }
    let visit = Visit {
        path: target.clone(),
        target,
        ..Visit::new(site, "/")
    }
    .after(is_get);
    // The links in mails, and those back from a payment provider, name no language.
    let is_from_elsewhere = request
        .headers()
        .get("sec-fetch-site")
        .is_some_and(|site| site == "none" || site == "cross-site");
    let language = (is_from_elsewhere && is_get)
        .then(|| preferred(site, request.headers()))
        .flatten();
    match language {
        Some(language) => (request, visit.in_language(site, language)),
        None => (request, visit),
    }
}

fn with_path(uri: &Uri, path: &str) -> Option<Uri> {
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = Some(path.parse().ok()?);
    Uri::from_parts(parts).ok()
}

/// The first language of the browser that the shop has.
fn preferred(site: &Site, headers: &HeaderMap) -> Option<Language> {
    let accepted = headers.get(header::ACCEPT_LANGUAGE)?.to_str().ok()?;
    let mut codes = accepted
        .split(',')
        .filter_map(|range| Language::parse(range.trim().get(..2)?));
    codes.find(|code| site.languages().contains(code))
}
