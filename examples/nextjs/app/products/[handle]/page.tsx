import Link from "next/link";
import { notFound } from "next/navigation";
import { addToCart } from "@/lib/actions";
import { Form } from "@/lib/form";
import { shop } from "@/lib/shop";
import { Failure, money, Photo } from "@/lib/views";

export default async function Product({ params, searchParams }: PageProps<"/products/[handle]">) {
  const path = { id_or_handle: decodeURIComponent((await params).handle) };
  const { data: product, error } = await (await shop()).GET("/v1/products/{id_or_handle}", { params: { path } });
  if (error) return error.status === 404 ? notFound() : <Failure problem={error} />;
  const { sku } = await searchParams;
  const chosen = product.variants.find((variant) => variant.sku === sku) ?? product.variants[0] ?? notFound();
  const isSoldOut = chosen.stock?.available === 0 && !chosen.stock.made_later;
  // Leads to a variant with this value, and keeps the other options if it can.
  const choice = (option: number, value: string) => {
    const wanted = chosen.options.map((own, n) => (n === option ? value : own.value));
    const all = product.variants.filter(({ options }) => options[option]?.value === value);
    const { sku } = all.find(({ options }) => options.every((own, n) => own.value === wanted[n])) ?? all[0] ?? chosen;
    return <Link key={value} className="chip" href={{ query: { sku } }} replace scroll={false} aria-current={sku === chosen.sku}>{value}</Link>;
  };
  return (
    <article className="columns">
      <Photo image={chosen.image ?? product.images[0]} />
      <section>
        <h1>{product.title}</h1>
        <p className="price">{money(chosen.sale_price ?? chosen.price)}</p>
        {product.options.map(({ name, values }, option) => (
          <nav key={name} aria-label={name}><h2>{name}</h2>{values.map((value) => choice(option, value))}</nav>
        ))}
        <Form action={addToCart}>
          <button type="submit" className="button" name="sku" value={chosen.sku} disabled={isSoldOut}>
            {isSoldOut ? "Sold out" : "Add to cart"}
          </button>
        </Form>
        {/* biome-ignore lint/security/noDangerouslySetInnerHtml: the shop sanitizes descriptions */}
        <div dangerouslySetInnerHTML={{ __html: product.description }} />
      </section>
    </article>
  );
}
