import { redirect } from "next/navigation";
import { addressOf, PROBLEMS, SITE_URL, savedForm, shop } from "@/lib/shop";
import { Failure } from "@/lib/views";

/** Sends the confirmed checkout: at first, after each wait, and on the return from the payment page. It buys once. */
export default async function Thanks({ searchParams }: PageProps<"/thanks">) {
  const form = await savedForm("confirmed");
  const key = form.get("key") ?? redirect("/cart");
  const query = await searchParams;
  const ticket = query.ticket?.toString();
  const { data: order, error, response } = await (await shop()).POST("/v1/orders/checkout", {
    params: { header: { "Idempotency-Key": key, "Waiting-Ticket": ticket || undefined } },
    body: {
      quote_id: form.get("quote_id"),
      delivery_address: addressOf(form),
      contact: { email: form.get("email") ?? "" },
      return_url: `${SITE_URL}/thanks`,
      cancel_url: `${SITE_URL}/checkout/review`,
    },
  });
  if (order) redirect(`/orders/${order.id}`);
  if (error.next_action) redirect(query.cart ? "/checkout/review?unpaid" : error.next_action.url); // a return has `cart`
  if (error.order_id) redirect(`/orders/${error.order_id}`);
  if (error.type === `${PROBLEMS}price-changed`) redirect("/checkout/review?changed");
  const isFinal = ![429, 502, 503, 504].includes(response.status);
  if (isFinal) return <Failure problem={error} back={error.invalid_params?.length ? "/checkout" : "/cart"} />;
  // After `waiting-line` or `unknown-outcome`, only the same request tells whether there is an order.
  const again = `/thanks?${new URLSearchParams({ ticket: error.ticket ?? ticket ?? "" })}`;
  return (
    <section className="narrow">
      <meta httpEquiv="refresh" content={`${response.headers.get("Retry-After") ?? 2};url=${again}`} />
      <h1>{error.position ? `You are number ${error.position} in line` : "Confirming your order"}</h1>
      <p role="status">Keep this page open. It continues by itself, and you pay only once.</p>
    </section>
  );
}
