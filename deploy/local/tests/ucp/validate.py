"""Checks recorded answers against the official schemas of the Universal Commerce Protocol.

Usage: validate.py SPECIFICATION ANSWERS

SPECIFICATION is a copy of the protocol's repository at the tag v2026-04-08. ANSWERS is the file
that the tests write if UCP_ANSWERS names it. Needs the package `jsonschema`.
"""

import json
import sys
from collections import Counter
from pathlib import Path
from typing import Any

from jsonschema import Draft202012Validator
from referencing import Registry
from referencing.jsonschema import DRAFT202012

Json = dict[str, Any]

PREFIX = "dev.ucp.shopping."


def registry(source: Path) -> Registry:
    """The schemas refer to each other by relative paths, so each gets its path as its id."""
    resources = []
    for file in source.rglob("*.json"):
        schema = json.loads(file.read_text())
        schema.pop("$id", None)
        resources.append((file.as_uri(), DRAFT202012.create_resource(schema)))
    return Registry().with_resources(resources)


def schemas_of(answer: Json) -> list[str]:
    """The schema of an answer, with those of its active extensions."""
    envelope = answer["ucp"]
    if "services" in envelope:
        return ["ucp.json#/$defs/business_schema"]
    if envelope["status"] == "error":
        return ["shopping/types/error_response.json"]
    active = [name.removeprefix(PREFIX) for name in envelope["capabilities"]]
    if "catalog.search" in active:
        return ["shopping/catalog_search.json#/$defs/search_response"]
    if "catalog.lookup" in active:
        kind = "get_product" if "product" in answer else "lookup"
        return [f"shopping/catalog_lookup.json#/$defs/{kind}_response"]
    root = "cart" if "cart" in active else "checkout"
    extensions = [name for name in active if name != root]
    extended = [f"shopping/{name}.json#/$defs/{PREFIX}{root}" for name in extensions]
    return [f"shopping/{root}.json", *extended]


def main() -> int:
    source = Path(sys.argv[1]).resolve() / "source" / "schemas"
    known = registry(source)
    checked: Counter[str] = Counter()
    mistakes = 0
    for line in Path(sys.argv[2]).read_text().splitlines():
        answer = json.loads(line)["answer"]
        if "jsonrpc" in answer:
            answer = answer.get("result", {}).get("structuredContent")
        if answer is None:
            continue
        names = schemas_of(answer)
        checked[names[0]] += 1
        instance = answer["ucp"] if "services" in answer["ucp"] else answer
        for name in names:
            validator = Draft202012Validator(
                {"$ref": f"{source.as_uri()}/{name}"},
                registry=known,
                format_checker=Draft202012Validator.FORMAT_CHECKER,
            )
            for error in validator.iter_errors(instance):
                mistakes += 1
                print(f"{name}: {error.json_path}: {error.message}")
    for name, count in sorted(checked.items()):
        print(f"{count:5} {name}")
    print(f"{checked.total()} answers, {mistakes} mistakes")
    return 1 if mistakes or not checked else 0


if __name__ == "__main__":
    sys.exit(main())
