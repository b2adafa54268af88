//! The JSON form and the OpenAPI schema of a problem.
//!
//! Callers write `Problem` and `InvalidParam` as struct literals, so neither can get new fields.
//! In memory, the codes are in `Problem::members`. This module moves them to their places in JSON.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::{
    PartialSchema, ToSchema,
    openapi::{RefOr, Schema},
};

/// The member that lists the invalid parameters which have a code. No other member can have the
/// name of a field.
const CODED_PARAMS: &str = "invalid_params";

/// An invalid field, header or query parameter.
#[derive(Serialize, Deserialize, ToSchema)]
pub(super) struct InvalidParam {
    /// Path of the field, such as `lines[0].quantity`, or the name of the header or query
    /// parameter.
    pub(super) name: String,
    /// Says what is wrong and which values are valid.
    pub(super) reason: String,
    /// Identifies `reason`, such as `too_long`. Show `reason` if it is absent or unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) code: Option<String>,
    /// The values in `reason`, by name.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub(super) params: Map<String, Value>,
}

/// An error response, sent as `application/problem+json`.
#[derive(Serialize, Deserialize, ToSchema)]
pub(super) struct Problem {
    #[serde(rename = "type")]
    type_uri: String,
    title: String,
    status: u16,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    detail: Option<String>,
    /// Identifies `detail`, such as `refund_too_high`. Show `detail` if it is absent or unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    code: Option<Value>,
    /// The values in `detail`, by name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Object)]
    params: Option<Value>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    invalid_params: Vec<InvalidParam>,
    /// The cart or order lines that caused the problem. Each service documents its own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(ignore)]
    lines: Vec<Value>,
    /// Further members of this type of problem, which each service documents.
    #[serde(flatten)]
    #[schema(ignore)]
    members: Map<String, Value>,
}

/// The members that any service can send.
#[derive(ToSchema)]
#[expect(dead_code, reason = "only the OpenAPI document uses it")]
struct CommonMembers {
    /// `missing-permission`: what the caller lacks.
    permission: String,
    /// Seconds until the next attempt, as in `Retry-After`.
    retry_after_s: u64,
    /// `version-conflict`: the current version.
    version: i64,
}

impl InvalidParam {
    pub(super) fn add_to(self, problem: &mut super::Problem) {
        if self.code.is_some() {
            let coded = problem.members.entry(CODED_PARAMS);
            if let Value::Array(coded) = coded.or_insert_with(|| json!([])) {
                coded.push(json!(self));
            }
        }
        problem.invalid_params.push(super::InvalidParam {
            name: self.name,
            reason: self.reason,
        });
    }

    /// Joins by name and reason, because callers can edit `Problem::invalid_params`.
    pub(super) fn all_of(problem: &super::Problem) -> Vec<Self> {
        let coded = problem.members.get(CODED_PARAMS).and_then(Value::as_array);
        let coded: BTreeMap<_, _> = coded
            .into_iter()
            .flatten()
            .filter_map(|param| Some(((param["name"].as_str()?, param["reason"].as_str()?), param)))
            .collect();
        let with_code = |super::InvalidParam { name, reason }: &super::InvalidParam| {
            let found = coded.get(&(name.as_str(), reason.as_str()));
            let found = found.and_then(|param| Self::deserialize(*param).ok());
            found.unwrap_or_else(|| Self {
                name: name.clone(),
                reason: reason.clone(),
                code: None,
                params: Map::new(),
            })
        };
        problem.invalid_params.iter().map(with_code).collect()
    }
}

impl From<super::Problem> for Problem {
    fn from(mut problem: super::Problem) -> Self {
        let invalid_params = InvalidParam::all_of(&problem);
        problem.members.remove(CODED_PARAMS);
        Self {
            type_uri: problem.type_uri,
            title: problem.title,
            status: problem.status,
            detail: problem.detail,
            code: problem.members.remove(super::CODE),
            params: problem.members.remove(super::PARAMS),
            invalid_params,
            lines: problem.lines,
            members: problem.members,
        }
    }
}

impl From<Problem> for super::Problem {
    fn from(wire: Problem) -> Self {
        let mut members = wire.members;
        members.extend(wire.code.map(|code| (super::CODE.to_owned(), code)));
        members.extend(wire.params.map(|params| (super::PARAMS.to_owned(), params)));
        let mut problem = Self {
            type_uri: wire.type_uri,
            title: wire.title,
            status: wire.status,
            detail: wire.detail,
            invalid_params: Vec::new(),
            lines: wire.lines,
            members,
        };
        for param in wire.invalid_params {
            param.add_to(&mut problem);
        }
        problem
    }
}

impl PartialSchema for super::InvalidParam {
    fn schema() -> RefOr<Schema> {
        InvalidParam::schema()
    }
}

impl ToSchema for super::InvalidParam {}

impl PartialSchema for super::Problem {
    fn schema() -> RefOr<Schema> {
        let mut schema = Problem::schema();
        if let RefOr::T(Schema::Object(problem)) = &mut schema
            && let RefOr::T(Schema::Object(common)) = CommonMembers::schema()
        {
            problem.properties.extend(common.properties);
        }
        schema
    }
}

impl ToSchema for super::Problem {
    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        Problem::schemas(schemas);
    }
}
