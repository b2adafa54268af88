// Announces what the shopper does as DOM events, for the scripts of a theme. Sends nothing anywhere.
(() => {
  const detailOf = (name) => JSON.parse(document.querySelector(`template[data-event="${name}"]`)?.dataset.detail ?? null);
  const announce = (name, detail = detailOf(name)) => {
    if (detail) document.dispatchEvent(new CustomEvent(`storefront:${name}`, { bubbles: true, detail }));
  };
  // Shoppers reload the page of an order, and go back to the return from the payment.
  const REMEMBERED = 20;
  const isNew = (number) => {
    try {
      const known = localStorage.getItem("purchases")?.split(" ") ?? [];
      if (known.includes(number)) return false;
      localStorage.setItem("purchases", [number, ...known].slice(0, REMEMBERED).join(" "));
      return true;
    } catch {
      return performance.getEntriesByType("navigation")[0]?.type === "navigate";
    }
  };
  // By then, all deferred scripts have added their listeners.
  document.addEventListener("DOMContentLoaded", () => {
    announce("view_item");
    const purchase = detailOf("purchase");
    if (purchase && isNew(purchase.transaction_id)) announce("purchase", purchase);
  });
  // The cart at the side has changed.
  addEventListener("cart", () => announce("add_to_cart"));
  document.addEventListener("click", ({ target }) => {
    if (target.closest('a[href$="/checkout"]')) announce("begin_checkout");
  });
})();
