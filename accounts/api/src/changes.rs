//! Changes of the address book and the wish list. Each is one request, so two browsers lose none.

use orders_api::Address;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use storefront_types::ProductId;

use crate::{AddressBook, MAX_WISHES, WishList, paths};

pub trait ListChange: Serialize + DeserializeOwned {
    type List: Serialize + DeserializeOwned;

    /// `POST` the change here. The response is the list.
    const PATH: &str;

    /// `GET` and `PUT` the whole list here.
    const LIST_PATH: &str;

    fn apply(&self, list: &mut Self::List);
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AddressChange {
    Add(Address),
    MakeDefault(Address),
    Remove(Address),
    /// The position, from 0. For themes whose forms do not name the address.
    RemoveAt(usize),
}

impl ListChange for AddressChange {
    type List = AddressBook;

    const PATH: &str = "/internal/v1/me/address-changes";
    const LIST_PATH: &str = paths::ADDRESSES;

    fn apply(&self, AddressBook { items }: &mut AddressBook) {
        match self {
            Self::Add(address) if items.contains(address) => {}
            Self::Add(address) => items.push(address.clone()),
            Self::MakeDefault(address) => {
                items.retain(|known| known != address);
                items.insert(0, address.clone());
            }
            Self::Remove(address) => items.retain(|known| known != address),
            Self::RemoveAt(nth) if *nth < items.len() => drop(items.remove(*nth)),
            Self::RemoveAt(_) => {}
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WishChange {
    /// The wishes of the guest who signed in.
    pub of_guest: Vec<ProductId>,
    /// A full list does not get it.
    pub add: Option<ProductId>,
    pub remove: Option<ProductId>,
}

impl WishChange {
    pub fn apply_up_to(&self, most: usize, products: &mut Vec<ProductId>) {
        let new = self.of_guest.iter().filter(|id| !products.contains(id));
        *products = new.chain(&*products).copied().collect();
        let added = (self.add).filter(|id| products.len() < most || products.contains(id));
        products.retain(|id| ![added, self.remove].contains(&Some(*id)));
        products.splice(..0, added);
        products.truncate(most);
    }
}

impl ListChange for WishChange {
    type List = WishList;

    const PATH: &str = "/internal/v1/me/wish-changes";
    const LIST_PATH: &str = paths::WISH_LIST;

    fn apply(&self, list: &mut WishList) {
        self.apply_up_to(MAX_WISHES, &mut list.products);
    }
}
