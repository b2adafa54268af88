"""Runs commands in the cluster, and reads its resources."""

import json
import subprocess
import time
import urllib.request
from collections.abc import Callable
from typing import Any

Resource = dict[str, Any]
# `kubectl proxy`, because a start of kubectl for each question would keep a processor busy
API = "http://127.0.0.1:8001"
# The guide gives an installation 20 minutes.
COMMAND_LIMIT_S = 1500
# Debug programs on two busy processors need about a minute for a start.
WAIT_LIMIT_S = 300


class Failure(Exception):
    pass


def shell(script: str, stdin: str = "") -> str:
    """Returns the output of a script. Its first command that fails ends it."""
    command = ["bash", "-e", "-o", "pipefail", "-c", script]
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=COMMAND_LIMIT_S, check=False)
    if done.returncode:
        raise Failure(f"exit code {done.returncode} of\n{script}\n{done.stdout}{done.stderr}")
    return done.stdout


def resources(path: str) -> list[Resource]:
    """Reads from the cache of the API server, which would otherwise decode each resource from etcd."""
    separator = "&" if "?" in path else "?"
    with urllib.request.urlopen(f"{API}/{path}{separator}resourceVersion=0", timeout=30) as response:
        return list(json.load(response)["items"])


def apply(path: str, resource: Resource) -> None:
    url = f"{API}/{path}/{resource['metadata']['name']}?fieldManager=test"
    request = urllib.request.Request(url, json.dumps(resource).encode(), {"Content-Type": "application/apply-patch+yaml"}, method="PATCH")
    urllib.request.urlopen(request, timeout=30).close()


def expect(condition: object, otherwise: str) -> None:
    if not condition:
        raise Failure(otherwise)


def eventually(attempt: Callable[[], object]) -> None:
    """Repeats an attempt until it raises no error."""
    deadline = time.monotonic() + WAIT_LIMIT_S
    while True:
        try:
            attempt()
            return
        except (Failure, OSError):
            if time.monotonic() > deadline:
                raise
            time.sleep(2)
