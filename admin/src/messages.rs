//! The coded messages of the problems that `admin` raises itself.

pub(crate) use storefront_types::messages::*;

storefront_types::declare_messages! {
    upstream_timeout() =
        "the service did not answer in time; look at the result before you repeat a change";
    sign_in_required() = "sign in, or send a valid API key";
    cross_site_request() = "a page of another site sent this request";
    upload_too_large(max) = "a body may have at most {max} MiB";
}
