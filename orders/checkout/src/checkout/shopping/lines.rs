//! Looks at a cart, and changes its lines.

use catalog_api::PriceQuote;
use orders_api::{Cart, CartRefusal};
use storefront_types::{Currency, Sku};
use tokio::time::timeout;

use crate::{
    cart::{Addition, CartError, CartRecord, Owner, WantedCurrency},
    checkout::{checkouts::Checkouts, quoting::own_units::LEADER_TIMEOUT},
};

impl Checkouts {
    /// Brings a cart up to date with the inventory: takes out what an unfinished checkout has bought,
    /// follows its hold, and joins parked carts.
    pub(crate) async fn follow_inventory(
        &mut self,
        owner: &Owner,
        mut cart: CartRecord,
    ) -> CartRecord {
        if self.carts.may_miss_sale(&cart) {
            let settled = Box::pin(self.settle_by_inventory(owner, cart.id));
            cart = settled.await.unwrap_or(cart);
        }
        let may_be_sold = !cart.lines.is_empty() && self.carts.may_lack_changes(owner, &cart);
        let needs_leader = may_be_sold
            || (cart.is_undecided() && Box::pin(self.unsold_nearby(cart.id)).await.is_none());
        // A far region can need longer than the shopper waits. The next look then has the result.
        let settling = needs_leader.then(|| {
            let checkouts = self.clone();
            let owner = owner.clone();
            let cart = cart.clone();
            tokio::spawn(async move { checkouts.settle_undecided(&owner, cart).await })
        });
        let settled = async { timeout(LEADER_TIMEOUT, settling?).await.ok()?.ok() };
        let (settled, ()) = tokio::join!(settled, self.follow_hold(owner, &cart));
        cart = settled.unwrap_or(cart);
        if !cart.parked.is_empty() {
            cart = Box::pin(self.join_parked(owner, cart)).await;
        }
        cart
    }

    /// The cart at current prices, or at the last known ones if no catalog answers. Afterwards, `self`
    /// knows what the cart holds.
    pub async fn current(
        &mut self,
        owner: &Owner,
        wanted: WantedCurrency,
    ) -> Result<CartRecord, CartError> {
        let cart = self.carts.load(owner).await?.record;
        let cart = self.follow_inventory(owner, cart).await;
        if self.carts.needs_check(&cart) {
            let carts = self.carts.clone();
            let owner = owner.clone();
            tokio::spawn(async move {
                if let Err(error) = carts.check(&owner).await {
                    tracing::info!(%error, "a cart is compared with PostgreSQL later");
                }
            });
        }
        if cart.lines.is_empty() {
            return Ok(cart);
        }
        let skus: Vec<Sku> = cart.lines.iter().map(|line| line.sku.clone()).collect();
        let prices = match self.catalog.prices(&self.services.context, &skus).await {
            Ok(prices) => prices,
            Err(error) => {
                tracing::warn!(%error, "a cart shows its last known prices");
                return Ok(cart);
            }
        };
        let now = self.carts.clock.now_s();
        let repriced = self.carts.change(owner, |cart| {
            // Another request may have added a line, whose price nobody asked for.
            let is_priced = cart.lines.iter().all(|line| skus.contains(&line.sku));
            Ok(is_priced && cart.reprice(&prices, wanted, now))
        });
        Ok(repriced.await?.0)
    }

    /// Adds units. The whole cart follows `currency`, that of the page on which the shopper saw the
    /// price.
    pub async fn add(
        &mut self,
        owner: &Owner,
        quote: &PriceQuote,
        quantity: u32,
        currency: Option<Currency>,
    ) -> Result<Cart, CartError> {
        let cart = self
            .add_once(owner, quote, quantity, currency, None)
            .await?;
        Ok(self.show_changed(owner, cart).await)
    }

    /// Adds nothing if the cart knows the key of `addition`.
    pub(crate) async fn add_once(
        &mut self,
        owner: &Owner,
        quote: &PriceQuote,
        quantity: u32,
        currency: Option<Currency>,
        addition: Option<&Addition>,
    ) -> Result<CartRecord, CartError> {
        let carts = self.carts.clone();
        let add = async || {
            let added = carts.change(owner, |cart| {
                if let Some(addition) = addition {
                    if cart.additions.with_key_of(addition).is_some() {
                        return Ok(());
                    }
                    cart.additions.note(addition);
                }
                cart.add(quote, quantity, carts.clock.moment())
            });
            added.await.map(|(cart, ())| cart)
        };
        let mut added = add().await;
        if let Some(currency) = currency
            && match &added {
                Ok(cart) => cart.currency() != Some(currency) && !cart.refuses(addition),
                Err(error) => matches!(error, CartError::Change(CartRefusal::OtherCurrency)),
            }
        {
            // The box keeps this rare case out of the state that each request copies.
            let changed = Box::pin(self.current(owner, WantedCurrency::Given(currency))).await;
            added = match added {
                // The units are in the cart, whatever its currency is.
                Ok(cart) => Ok(changed.unwrap_or(cart)),
                Err(_) => add().await,
            };
        }
        added
    }

    /// Sets the quantity of a line. Quantity 0 removes it.
    pub async fn update(
        &mut self,
        owner: &Owner,
        sku: &Sku,
        quantity: u32,
    ) -> Result<Cart, CartError> {
        let updated = self.carts.change(owner, |cart| cart.update(sku, quantity));
        let (cart, ()) = updated.await?;
        Ok(self.show_changed(owner, cart).await)
    }

    /// Like [`Self::show`], after a change of the shopper.
    pub async fn show_changed(&mut self, owner: &Owner, cart: CartRecord) -> Cart {
        let cart = self.follow_inventory(owner, cart).await;
        self.show(owner, &cart).await
    }
}
