import { saveDraft } from "@/lib/actions";
import { countryValues } from "@/lib/api";
import { Form } from "@/lib/form";
import { addressOf, savedForm } from "@/lib/shop";

const names = new Intl.DisplayNames("en", { type: "region" });
const countries = countryValues.map((code) => ({ code, name: names.of(code) ?? code }));
countries.sort((a, b) => a.name.localeCompare(b.name));

export default async function Address() {
  const draft = await savedForm("draft");
  const { country } = addressOf(draft);
  const field = (name: string, label: string, autoComplete: string, more = {}) => (
    <label>{label}<input {...{ name, autoComplete }} required defaultValue={draft.get(name) ?? ""} {...more} /></label>
  );
  return (
    <section className="narrow">
      <h1>Delivery address</h1>
      <Form action={saveDraft} className="address">
        {field("email", "Email", "email", { type: "email" })}
        {field("name", "Full name", "name")}
        {field("line1", "Street and number", "address-line1")}
        {field("city", "City", "address-level2")}
        {field("postal_code", "Postal code", "postal-code", { required: false })}
        {field("region", "State or region", "address-level1", { required: false })}
        <label>
          Country
          <select key={country} name="country" autoComplete="country" defaultValue={country}>
            {countries.map(({ code, name }) => <option key={code} value={code}>{name}</option>)}
          </select>
        </label>
        {/* Another address can have other shipping methods. */}
        <button type="submit" className="button" name="method" value="">Continue</button>
      </Form>
    </section>
  );
}
