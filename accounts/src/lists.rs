//! The shopper's address book and wish list.

use std::sync::Arc;

use accounts_api::{
    AddressBook, AddressChange, ListChange, MAX_ADDRESSES, MAX_WISHES, WishChange, WishList,
};
use axum::extract::State;
use http::{HeaderMap, StatusCode};
use orders_api::Address;
use sqlx::types::Json;
use storefront_service::{ProblemResponse, StrictJson, invalid, invalid_field, private};
use storefront_types::{Problem, ProductId, ShopperId};

use crate::state::{Accounts, Answer, database_error};

pub(crate) async fn read_addresses(
    accounts: &Accounts,
    id: ShopperId,
) -> Result<Vec<Address>, ProblemResponse> {
    let read =
        sqlx::query_scalar::<_, Json<Vec<Address>>>("select addresses from account where id = $1");
    let found = read
        .bind(id.uuid())
        .fetch_optional(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(found.map(|Json(addresses)| addresses).unwrap_or_default())
}

/// Returns the address book.
#[utoipa::path(get, path = accounts_api::paths::ADDRESSES,
    responses((status = 200, body = AddressBook), (status = 401, body = Problem)))]
pub(crate) async fn addresses(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let claims = accounts.shopper(&headers)?;
    Ok(private(
        StatusCode::OK,
        &AddressBook {
            items: read_addresses(&accounts, claims.sub).await?,
        },
    ))
}

/// Replaces the address book.
#[utoipa::path(put, path = accounts_api::paths::ADDRESSES, request_body = AddressBook,
    responses((status = 200, body = AddressBook), (status = 400, body = Problem), (status = 401, body = Problem)))]
pub(crate) async fn set_addresses(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    StrictJson(new): StrictJson<AddressBook>,
) -> Answer {
    let (book, _) = write_lists(&accounts, &headers, |book, _| *book = new).await?;
    Ok(private(StatusCode::OK, &book))
}

pub(crate) async fn change_addresses(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    StrictJson(change): StrictJson<AddressChange>,
) -> Answer {
    let (book, _) = write_lists(&accounts, &headers, |book, _| change.apply(book)).await?;
    Ok(private(StatusCode::OK, &book))
}

/// Changes the lists while the account's row is locked.
async fn write_lists(
    accounts: &Accounts,
    headers: &HeaderMap,
    change: impl FnOnce(&mut AddressBook, &mut WishList),
) -> Result<(AddressBook, WishList), ProblemResponse> {
    let id = accounts.shopper(headers)?.sub.uuid();
    let failed = |error| database_error(&error);
    let mut sql = accounts.sql.begin().await.map_err(failed)?;
    let read = sqlx::query_as::<_, (Json<Vec<Address>>, Json<Vec<ProductId>>)>(
        "select addresses, wish_list from account where id = $1 for no key update",
    );
    let found = read.bind(id).fetch_optional(&mut *sql).await;
    let (Json(known), Json(products)) = found.map_err(failed)?.unwrap_or_default();
    let mut book = AddressBook {
        items: known.clone(),
    };
    let mut wishes = WishList { products };
    change(&mut book, &mut wishes);
    check(&mut book, &known)?;
    let save = sqlx::query("update account set addresses = $2, wish_list = $3 where id = $1");
    let save = save
        .bind(id)
        .bind(Json(&book.items))
        .bind(Json(&wishes.products));
    save.execute(&mut *sql).await.map_err(failed)?;
    sql.commit().await.map_err(failed)?;
    Ok((book, wishes))
}

fn check(book: &mut AddressBook, known: &[Address]) -> Result<(), ProblemResponse> {
    if book.items.len() > MAX_ADDRESSES {
        return Err(invalid("items", "an address book has at most 20 addresses"));
    }
    for (nth, address) in book.items.iter_mut().enumerate() {
        // A stored address stays even if it is invalid, so that a shopper can add another one.
        if known.contains(address) {
            continue;
        }
        // Only the checkout knows whether the price needs a region.
        let mistakes = match address.clone().validated() {
            Ok(checked) => {
                *address = checked;
                address.postcode_mistakes()
            }
            Err(mistakes) => mistakes,
        };
        if let Some((field, reason)) = mistakes.into_iter().next() {
            return Err(invalid_field(&format!("items[{nth}].{field}"), reason));
        }
    }
    Ok(())
}

pub(crate) async fn read_wishes(
    accounts: &Accounts,
    id: ShopperId,
) -> Result<Vec<ProductId>, ProblemResponse> {
    let read = sqlx::query_scalar::<_, Json<Vec<ProductId>>>(
        "select wish_list from account where id = $1",
    );
    let found = read
        .bind(id.uuid())
        .fetch_optional(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(found.map(|Json(products)| products).unwrap_or_default())
}

/// Returns the wish list.
#[utoipa::path(get, path = accounts_api::paths::WISH_LIST,
    responses((status = 200, body = WishList), (status = 401, body = Problem)))]
pub(crate) async fn wish_list(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let claims = accounts.shopper(&headers)?;
    Ok(private(
        StatusCode::OK,
        &WishList {
            products: read_wishes(&accounts, claims.sub).await?,
        },
    ))
}

/// Replaces the wish list.
#[utoipa::path(put, path = accounts_api::paths::WISH_LIST, request_body = WishList,
    responses((status = 200, body = WishList), (status = 400, body = Problem), (status = 401, body = Problem)))]
pub(crate) async fn set_wish_list(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    StrictJson(list): StrictJson<WishList>,
) -> Answer {
    let claims = accounts.shopper(&headers)?;
    if list.products.len() > MAX_WISHES {
        return Err(invalid("products", "a wish list has at most 100 products"));
    }
    let save = sqlx::query("update account set wish_list = $2 where id = $1")
        .bind(claims.sub.uuid())
        .bind(Json(&list.products));
    save.execute(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(private(StatusCode::OK, &list))
}

pub(crate) async fn change_wish_list(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    StrictJson(change): StrictJson<WishChange>,
) -> Answer {
    let (_, list) = write_lists(&accounts, &headers, |_, list| change.apply(list)).await?;
    Ok(private(StatusCode::OK, &list))
}
