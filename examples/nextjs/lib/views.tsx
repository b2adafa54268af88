import Image from "next/image";
import Link from "next/link";
import { explain, type Schemas, SHOP_URL } from "./shop";

export function money({ amount, currency }: Schemas["Money"]) {
  const format = new Intl.NumberFormat("en", { style: "currency", currency });
  return format.format(amount / 10 ** (format.resolvedOptions().maximumFractionDigits ?? 2));
}

export function Photo({ image }: { image?: Schemas["Image"] | null }) {
  const src = image && new URL(image.src, SHOP_URL).href;
  return <div className="photo">{src && <Image src={src} alt={image.alt ?? ""} fill unoptimized />}</div>;
}

export function Failure({ problem, back = "/" }: { problem: Schemas["Problem"]; back?: string }) {
  return (
    <section className="narrow">
      <h1>That did not work</h1>
      <p role="alert">{explain(problem)}</p>
      <Link className="button" href={back}>Go back</Link>
    </section>
  );
}

export function Summary({ of }: { of: Schemas["CheckoutQuote"] | Schemas["Order"] }) {
  const row = (key: string, label: string, amount: number) => (
    <div key={key}><dt>{label}</dt><dd>{money({ ...of.total, amount })}</dd></div>
  );
  return (
    <dl className="summary">
      {of.lines.map((line) => row(line.sku, `${line.quantity} × ${line.title}`, line.quantity * line.unit_price.amount))}
      {of.discounts.map(({ id, name, amount }) => row(id, name ?? "Discount", -amount.amount))}
      {row("shipping", "Shipping", of.shipping.amount)}
      {of.fee && row("fee", "Payment fee", of.fee.amount.amount)}
      {row("tax", of.tax_included ? "Included tax" : "Tax", of.tax.amount)}
      {row("total", "Total", of.total.amount)}
    </dl>
  );
}
