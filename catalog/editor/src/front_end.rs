//! The origins of own front ends and of scripts, and the server key. The origins are fields of the
//! shop in the admin API, and are stored beside `ShopProfile`, which refuses unknown fields.

use axum::extract::State;
use catalog_api::{FrontEndSettings, ShopProfile, messages, parse_origin, paths::admin as paths};
use catalog_products::{
    response::{Answer, database_error},
    settings::{notify, read, update},
    store::FRONT_END,
};
use http::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use sqlx::PgConnection;
use storefront_service::{ProblemResponse, Staff, database::Pool, parse_object, private};
use storefront_token::Permission;
use storefront_types::{FieldError, Problem, ProblemType};
use utoipa::{
    PartialSchema, ToSchema,
    openapi::{OpenApi, RefOr, Schema},
};

/// Each page has all script origins twice in a header, and proxies limit headers to some KiB.
const MAX_ORIGINS: usize = 20;

#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct Origins {
    /// Origins of your own front ends, such as `https://www.shop.example`. Their pages may call
    /// `/v1/`, and a payment may return to them. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 20)]
    front_end_origins: Vec<String>,
    /// Origins from which the shop's pages may load scripts, and to which they may connect. Absent if
    /// there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 20)]
    script_origins: Vec<String>,
}

#[derive(Serialize)]
pub(crate) struct WithOrigins {
    #[serde(flatten)]
    shop: ShopProfile,
    #[serde(flatten)]
    origins: Origins,
}

impl Origins {
    pub(crate) async fn read(sql: &mut PgConnection) -> Result<Self, sqlx::Error> {
        let (_, settings) = read::<FrontEndSettings>(sql, FRONT_END).await?;
        Ok(Self::of(settings))
    }

    fn of(settings: FrontEndSettings) -> Self {
        Self {
            front_end_origins: settings.front_end_origins,
            script_origins: settings.script_origins,
        }
    }

    pub(crate) fn beside(self, shop: ShopProfile) -> WithOrigins {
        WithOrigins {
            shop,
            origins: self,
        }
    }
}

/// The lists that a patch replaces.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct OriginsPatch {
    #[serde(skip_serializing_if = "Option::is_none")]
    front_end_origins: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    script_origins: Option<Vec<String>>,
}

impl OriginsPatch {
    /// Takes the lists out of the JSON of a shop. `null` is an empty list.
    pub(crate) fn take(document: &mut Value) -> Result<Self, Problem> {
        let take = |name: &str| {
            let (name, list) = document.as_object_mut()?.remove_entry(name)?;
            Some((name, if list.is_null() { json!([]) } else { list }))
        };
        let names = ["front_end_origins", "script_origins"];
        let own: Map<String, Value> = names.into_iter().filter_map(take).collect();
        let (patch, mut wrong) = parse_object::<Self>(own.into());
        let mut patch = patch.unwrap_or_default();
        let lists = [&mut patch.front_end_origins, &mut patch.script_origins];
        for (name, list) in names.into_iter().zip(lists) {
            if let Some(typed) = list {
                *typed = parse_list(name, typed, &mut wrong);
            }
        }
        match wrong.is_empty() {
            true => Ok(patch),
            false => Err(Problem::invalid_fields(wrong)),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.front_end_origins.is_none() && self.script_origins.is_none()
    }

    /// Staff without the permission may send the lists back as they have read them. The caller holds
    /// the lock of the settings.
    pub(crate) async fn apply(
        self,
        sql: &mut PgConnection,
        staff: &Staff,
    ) -> Result<Origins, ProblemResponse> {
        let before = read::<FrontEndSettings>(sql, FRONT_END).await;
        let (_, before) = before.map_err(database_error)?;
        let mut after = before.clone();
        after.front_end_origins = self.front_end_origins.unwrap_or(after.front_end_origins);
        after.script_origins = self.script_origins.unwrap_or(after.script_origins);
        if after != before {
            staff.require(Permission::ApiKeys)?;
            let replace = |settings: &mut FrontEndSettings| settings.clone_from(&after);
            update(sql, FRONT_END, replace).await?;
        }
        Ok(Origins::of(after))
    }
}

fn parse_list(name: &str, typed: &[String], wrong: &mut Vec<FieldError>) -> Vec<String> {
    let mut origins = Vec::new();
    if typed.len() > MAX_ORIGINS {
        wrong.push(FieldError::new(name, messages::too_many_origins(20)));
        return origins;
    }
    for (nth, text) in typed.iter().enumerate() {
        match parse_origin(text) {
            Some(origin) if origins.contains(&origin) => {}
            Some(origin) => origins.push(origin),
            None => wrong.push(FieldError {
                name: format!("{name}[{nth}]"),
                reason: messages::invalid_origin(),
            }),
        }
    }
    origins
}

/// Adds the origins to the schema of the shop.
pub(crate) fn document(api: &mut OpenApi) {
    let schemas = api.components.as_mut().map(|all| &mut all.schemas);
    let shop = schemas.and_then(|schemas| schemas.get_mut("ShopProfile"));
    if let Some(RefOr::T(Schema::Object(shop))) = shop
        && let RefOr::T(Schema::Object(origins)) = Origins::schema()
    {
        shop.properties.extend(origins.properties);
    }
}

#[derive(Serialize, ToSchema)]
pub(crate) struct FrontEndKey {
    /// For the header `Front-End-Key`. The shop keeps only its hash.
    secret: String,
}

/// Replaces the server key of your own front ends. The former key stops working within seconds.
///
/// The limits of a request with the header `Front-End-Key` apply to the shopper's address in its
/// `X-Forwarded-For`. The key grants nothing else.
#[utoipa::path(post, path = paths::FRONT_END_KEY, extensions(("x-permission" = json!("api-keys"))),
    responses((status = 201, body = FrontEndKey)))]
pub(crate) async fn replace_front_end_key(State(pool): State<Pool>) -> Answer {
    let mut random = [0; 32];
    getrandom::fill(&mut random).map_err(|_| ProblemResponse::from(ProblemType::Internal))?;
    let secret = format!("fek_{}", hex::encode(random));
    let mut sql = pool.begin().await.map_err(database_error)?;
    let replace = |settings: &mut FrontEndSettings| settings.set_key(&secret);
    update(&mut sql, FRONT_END, replace).await?;
    notify(&mut sql).await.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok(private(StatusCode::CREATED, &FrontEndKey { secret }))
}
