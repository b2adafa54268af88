"use server";

import { refresh } from "next/cache";
import { redirect } from "next/navigation";
import { explain, quoteFor, savedForm, setCookie, shop } from "./shop";

export async function addToCart(_: string, form: FormData) {
  const body = { sku: String(form.get("sku")), quantity: 1 };
  const api = await shop();
  let added = await api.POST("/v1/cart/add", { body });
  // The session has ended. A request without one starts the next.
  if (added.error?.status === 401) added = await api.POST("/v1/cart/add", { body, headers: { Authorization: null } });
  const session = added.response.headers.get("Session-Token");
  if (session) await setCookie("shop-session", session);
  return added.error ? explain(added.error) : redirect("/cart");
}

export async function setQuantity(sku: string, _: string, form: FormData) {
  const body = { sku, quantity: Number(form.get("quantity")) };
  const { error } = await (await shop()).POST("/v1/cart/update", { body });
  refresh();
  return error ? explain(error) : "";
}

/** Saves the fields before the shop checks them, so that an error loses nothing. */
export async function saveDraft(_: string, form: FormData) {
  const draft = await savedForm("draft");
  for (const [name, value] of form) if (!name.startsWith("$ACTION")) draft.set(name, String(value));
  await setCookie("draft", draft.toString());
  const { error } = await quoteFor(draft);
  return error ? explain(error) : redirect("/checkout/review");
}

/** Records the address and the quote that the page showed. `/thanks` sends them until the shop has decided. */
export async function confirm(shown: string) {
  await setCookie("confirmed", `${shown}&key=${crypto.randomUUID()}`);
  return redirect("/thanks");
}
