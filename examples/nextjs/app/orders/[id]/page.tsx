import Link from "next/link";
import { shop } from "@/lib/shop";
import { Failure, Summary } from "@/lib/views";

export default async function Order({ params }: PageProps<"/orders/[id]">) {
  const { data: order, error } = await (await shop()).GET("/v1/orders/{id}", { params: { path: await params } });
  if (error) return <Failure problem={error} />;
  return (
    <section className="narrow">
      <h1>Thank you, {order.delivery_address.name}</h1>
      <p>Your order number is <strong>{order.number}</strong>. We will email you a confirmation.</p>
      <div className="card"><Summary of={order} /></div>
      <Link className="button" href="/">Continue shopping</Link>
    </section>
  );
}
