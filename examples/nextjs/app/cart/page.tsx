import Link from "next/link";
import { setQuantity } from "@/lib/actions";
import { Form } from "@/lib/form";
import { shop } from "@/lib/shop";
import { Failure, money } from "@/lib/views";

export default async function Cart() {
  const { data: cart, error } = await (await shop()).GET("/v1/cart");
  // A session that has ended has no cart.
  if (error && error.status !== 401) return <Failure problem={error} />;
  const lines = cart?.lines ?? [];
  return (
    <section className="narrow">
      <h1>{lines.length ? "Your cart" : "Your cart is empty"}</h1>
      {lines.map(({ sku, title, quantity, unit_price }) => (
        <Form key={sku} action={setQuantity.bind(null, sku)} className="line">
          <span>{title}<small>{money(unit_price)}</small></span>
          <button type="submit" className="chip" name="quantity" value={quantity - 1} aria-label={`Fewer: ${title}`}>−</button>
          <output>{quantity}</output>
          <button type="submit" className="chip" name="quantity" value={quantity + 1} aria-label={`More: ${title}`}>+</button>
        </Form>
      ))}
      {cart?.changes?.filter((note) => note.change === "sold_no_more").map(({ sku }) => (
        <Form key={sku} action={setQuantity.bind(null, sku)} className="line">
          <span>{sku}<small>No longer sold. Remove it to check out.</small></span>
          <button type="submit" className="chip" name="quantity" value={0} aria-label={`Remove: ${sku}`}>×</button>
        </Form>
      ))}
      {cart?.total && lines.length > 0 && <p className="line price"><span>Subtotal</span> {money(cart.total)}</p>}
      <Link className="button" href={lines.length ? "/checkout" : "/"}>{lines.length ? "Check out" : "Browse products"}</Link>
    </section>
  );
}
