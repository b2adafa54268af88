//! Tables of requests that the shop must refuse, with the expected problem.

use storefront_types::{Problem, ProblemType};
use test_support::Request;

use crate::{running::Running, stores::stores_agree};

/// A request, its description, the expected problem, and the name of the invalid parameter, if any.
pub(crate) struct Row {
    pub(crate) what: &'static str,
    pub(crate) ask: Request,
    pub(crate) kind: ProblemType,
    pub(crate) param: Option<&'static str>,
}

pub(crate) fn row(what: &'static str, ask: Request, kind: ProblemType) -> Row {
    Row {
        what,
        ask,
        kind,
        param: None,
    }
}

/// Expects `invalid-request` for the parameter `param`.
pub(crate) fn invalid(what: &'static str, ask: Request, param: &'static str) -> Row {
    Row {
        what,
        ask,
        kind: ProblemType::InvalidRequest,
        param: Some(param),
    }
}

/// Expects each problem with instructions for the client. Afterwards, both stores must agree, and
/// no stock may be reserved.
pub(crate) async fn all(running: &Running, rows: Vec<Row>) {
    for Row {
        what,
        ask,
        kind,
        param,
    } in rows
    {
        let answer = ask
            .try_send()
            .await
            .unwrap_or_else(|error| panic!("{what}: {error}"));
        let text = &answer.text;
        assert_eq!(answer.status, kind.status(), "{what}: {text}");
        assert_eq!(
            answer.header("content-type"),
            "application/problem+json",
            "{what}: {text}"
        );
        let problem: Problem =
            serde_json::from_str(text).unwrap_or_else(|error| panic!("{what}: {error} in {text}"));
        assert_eq!(problem.kind(), Some(kind), "{what}: {text}");
        assert_eq!(problem.status, kind.status(), "{what}: {text}");
        let names: Vec<&str> = problem
            .invalid_params
            .iter()
            .map(|param| param.name.as_str())
            .collect();
        if let Some(param) = param {
            assert_eq!(names, [param], "{what}: {text}");
            assert!(
                !problem.invalid_params[0].reason.is_empty(),
                "{what}: no reason"
            );
        }
        // For these problems, the title is enough.
        let plain = [
            ProblemType::NotFound,
            ProblemType::UnsupportedMediaType,
            ProblemType::MethodNotAllowed,
        ];
        let says = problem.detail.is_some() || !problem.invalid_params.is_empty();
        assert!(
            says || plain.contains(&kind),
            "{what}: no instructions: {text}"
        );
        let value = answer.json();
        let known = [
            "type",
            "title",
            "status",
            "detail",
            "code",
            "params",
            "invalid_params",
            "lines",
            "reason",
        ];
        assert!(
            value
                .as_object()
                .unwrap()
                .keys()
                .all(|name| known.contains(&name.as_str())),
            "{what}: {text}"
        );
    }
    stores_agree(running).await;
}
