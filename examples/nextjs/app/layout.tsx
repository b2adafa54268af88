import Link from "next/link";
import { shop } from "@/lib/shop";
import "./style.css";

export default async function Layout({ children }: LayoutProps<"/">) {
  const name = (await (await shop()).GET("/v1/shop")).data?.name ?? "Shop";
  return (
    <html lang="en">
      <body>
        <title>{name}</title>
        <header><Link className="brand" href="/">{name}</Link><Link className="chip" href="/cart">Cart</Link></header>
        <main>{children}</main>
      </body>
    </html>
  );
}
