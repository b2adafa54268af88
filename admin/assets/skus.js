// Fields for a SKU suggest the newest products. This script finds the others while staff type.
(() => {
	// More words narrow the search.
	const MAX_FOUND = 20;
	const PAUSE_MS = 200;

	const list = document.getElementById("skus");
	const newest = [...list.options];

	// Browsers hide suggestions that lack the typed text, such as "Oak lamp" for "lamp oak".
	const suggestion = ({ sku, title, variant }, typed) => {
		const name = `${title} ${variant}`.trim();
		const has = (text) => text.toLowerCase().includes(typed.toLowerCase());
		return new Option(has(name) || has(sku) ? name : `${name} (${typed})`, sku);
	};

	const find = async (typed) => {
		const wanted = { q: typed, state: "published", limit: MAX_FOUND };
		const query = new URLSearchParams(wanted);
		const answer = await fetch(`/admin/v1/products/variants?${query}`);
		if (!answer.ok) throw new Error(answer.status);
		const { items } = await answer.json();
		return items.map((item) => suggestion(item, typed));
	};

	for (const field of document.querySelectorAll("input[list=skus]")) {
		const show = async () => {
			const typed = field.value.trim();
			// Without an answer, staff can still type the SKU.
			const found = typed ? await find(typed).catch(() => newest) : newest;
			if (typed === field.value.trim()) list.replaceChildren(...found);
		};
		let timer;
		for (const event of ["input", "focus"]) {
			field.addEventListener(event, () => {
				clearTimeout(timer);
				timer = setTimeout(show, PAUSE_MS);
			});
		}
	}
})();
