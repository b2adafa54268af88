"""Gives requests what a schema cannot describe."""

import json
import os
import re
import urllib.error
import urllib.request
import zlib
from typing import Any

import schemathesis


def get(path: str) -> tuple[str | None, Any]:
    """Returns the ETag and the JSON of a successful response."""
    request = urllib.request.Request(os.environ["ADMIN_URL"] + path, headers={"Authorization": f"Bearer {os.environ['API_KEY']}"})
    try:
        with urllib.request.urlopen(request, timeout=30) as response:
            return response.headers["ETag"], json.load(response)
    except (urllib.error.HTTPError, ValueError):
        return None, None


def aim_at_an_object(case: "schemathesis.Case[Any]") -> None:
    """Otherwise nearly all requests would end with 404 or 412, before the code that reads their body."""
    if item := re.match(r"(/admin/v1/[\w-]+)/\{(\w+)\}", case.path):
        collection, name = item.groups()
        page = get(collection)[1]
        known = [one[name] for one in page.get("items", []) if name in one] if isinstance(page, dict) else []
        if known:
            case.path_parameters[name] = known[zlib.crc32(repr(case.path_parameters).encode()) % len(known)]
    if "If-Match" in case.headers and (etag := get(case.formatted_path)[0]):
        case.headers["If-Match"] = etag


def before_call(_context: object, case: "schemathesis.Case[Any]", _options: object) -> None:
    if case.meta is None or not case.meta.generation.mode.is_positive:
        return
    if case.meta.phase.name == "coverage":
        # These requests must be accepted, and only the previous page has a valid cursor.
        if "cursor" in case.query:
            del case.query["cursor"]
    elif case.path.startswith("/admin/"):
        aim_at_an_object(case)


schemathesis.hook(before_call)
