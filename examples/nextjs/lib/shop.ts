import { cookies, headers } from "next/headers";
import createClient from "openapi-fetch";
import { type components, countryValues, type paths } from "./api";

export type Schemas = components["schemas"];
export const SHOP_URL = process.env.SHOP_URL ?? "http://localhost:8080";
export const SITE_URL = process.env.SITE_URL ?? "http://localhost:3000";
export const PROBLEMS = "https://storefront.example/problems/";
const TIMEOUT_MS = 30_000; // above the shop's own timeouts, whose responses say more
const COOKIE_LIFETIME_S = 30 * 24 * 60 * 60; // as long as the shop keeps a cart

export async function setCookie(name: string, value: string) {
  const secure = SITE_URL.startsWith("https:");
  (await cookies()).set(name, value, { httpOnly: true, secure, sameSite: "lax", maxAge: COOKIE_LIFETIME_S });
}

/** The shop's API, called for the current shopper. */
export async function shop() {
  const session = (await cookies()).get("shop-session")?.value;
  const Authorization = session ? `Bearer ${session}` : undefined;
  // Your proxy appends the last entry. The shopper can forge those before it.
  const ip = (await headers()).get("X-Forwarded-For")?.split(",").at(-1)?.trim();
  const client = createClient<paths>({
    baseUrl: SHOP_URL,
    signal: AbortSignal.timeout(TIMEOUT_MS),
    headers: { Authorization, "Front-End-Key": process.env.FRONT_END_KEY, "X-Forwarded-For": ip },
  });
  client.use({
    // Without a response, the shop may still have executed the request.
    onError({ error }) {
      console.error(error);
      const title = "The shop does not answer. Try again in a moment.";
      return Response.json({ type: `${PROBLEMS}unknown-outcome`, title, status: 504 }, { status: 504 });
    },
  });
  return client;
}

export function explain({ invalid_params, detail, title }: Schemas["Problem"]) {
  return invalid_params?.map(({ name, reason }) => `${name.split(".").at(-1)}: ${reason}`).join("\n") || detail || title;
}

/** `draft` has what the shopper typed. `confirmed` has what they agreed to buy, and outlasts the payment page. */
export async function savedForm(cookie: "draft" | "confirmed") {
  return new URLSearchParams((await cookies()).get(cookie)?.value);
}

export function addressOf(form: URLSearchParams) {
  return {
    name: form.get("name") ?? "",
    line1: form.get("line1") ?? "",
    city: form.get("city") ?? "",
    postal_code: form.get("postal_code") || undefined,
    region: form.get("region") || undefined,
    country: countryValues.find((code) => code === form.get("country")) ?? "US",
  };
}

export async function quoteFor(form: URLSearchParams) {
  const body = { delivery_address: addressOf(form), shipping_method: form.get("method") || undefined };
  return (await shop()).POST("/v1/checkout/quote", { body });
}
