import Link from "next/link";
import { shop } from "@/lib/shop";
import { Failure, money, Photo } from "@/lib/views";

export default async function Products({ searchParams }: PageProps<"/">) {
  const query = { cursor: (await searchParams).cursor?.toString(), limit: 24 };
  const { data, error } = await (await shop()).GET("/v1/products", { params: { query } });
  if (error) return <Failure problem={error} />;
  return (
    <>
      <h1>All products</h1>
      <div className="products">
        {data.items.map((product) => (
          <Link key={product.id} href={`/products/${product.handle}`} prefetch={false}>
            <Photo image={product.image} />
            <h2>{product.title}</h2>
            <p>{money(product.sale_price ?? product.price)}</p>
          </Link>
        ))}
      </div>
      {data.next_cursor && <Link className="chip" href={{ query: { cursor: data.next_cursor } }}>Next page</Link>}
    </>
  );
}
