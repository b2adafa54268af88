import Link from "next/link";
import { redirect } from "next/navigation";
import { confirm, saveDraft } from "@/lib/actions";
import { Form } from "@/lib/form";
import { addressOf, PROBLEMS, quoteFor, savedForm } from "@/lib/shop";
import { Failure, money, Summary } from "@/lib/views";

export default async function Review({ searchParams }: PageProps<"/checkout/review">) {
  const draft = await savedForm("draft");
  if (!draft.has("email")) redirect("/checkout");
  const { data: quote, error } = await quoteFor(draft);
  if (error?.status === 401 || error?.type === `${PROBLEMS}empty-cart`) redirect("/cart");
  if (error) return <Failure problem={error} back="/checkout" />;
  draft.set("quote_id", quote.quote_id);
  const { name, line1, city, region, postal_code, country } = addressOf(draft);
  return (
    <article className="columns">
      <section>
        <h1>Review your order</h1>
        <h2>Deliver to <Link href="/checkout">Change</Link></h2>
        <address>{[name, line1, [city, region, postal_code, country].join(" "), draft.get("email")].join("\n")}</address>
        <h2>Shipping method</h2>
        <Form action={saveDraft}>
          {quote.shipping_methods.map(({ id, name, price }) => (
            <button key={id} type="submit" className="method" name="method" value={id} aria-pressed={id === quote.shipping_method}>
              <span>{name ?? id}</span> {price.amount ? money(price) : "Free"}
            </button>
          ))}
        </Form>
      </section>
      <section className="card">
        {"changed" in (await searchParams) && <p role="alert">The price has changed. Check the new total.</p>}
        {"unpaid" in (await searchParams) && <p role="alert">The payment is not complete. Try again.</p>}
        <Summary of={quote} />
        <Form action={confirm.bind(null, draft.toString())}>
          <button type="submit" className="button">Pay {money(quote.to_pay)}</button>
        </Form>
      </section>
    </article>
  );
}
