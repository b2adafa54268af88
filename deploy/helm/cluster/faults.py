#!/usr/bin/env -S python3 -Bu
"""Buys while random faults follow each other: half of the time in three regions, and the other half in one region on three nodes."""

import argparse
import functools
import itertools
import math
import os
import random
import time

import installation
from commands import eventually, expect, resources, shell
from shoppers import Shop

# Kubernetes notices a lost node after 50 s. Some come back before that, and some after.
OUTAGE_S = (10, 70)


def report(fault: str) -> None:
    print(time.strftime("%T"), fault)


def kill(namespace: str, name: str) -> None:
    """Kills the program of a pod. Even `kubectl delete --force` would first send it SIGTERM."""
    [pod] = resources(f"api/v1/namespaces/{namespace}/pods?fieldSelector=metadata.name={name}")
    status = pod["status"]["containerStatuses"][0]
    expect("running" in status["state"], f"{name} does not run")
    shell(f"machine kill-container {pod['spec']['nodeName'].removeprefix('node-')} {status['containerID'].removeprefix('containerd://')}")
    report(f"{name} in {namespace} is killed")


def kill_pods(choice: random.Random) -> None:
    pods = resources("api/v1/pods?fieldSelector=status.phase=Running")
    names = sorted((pod["metadata"]["namespace"], pod["metadata"]["name"]) for pod in pods if "deletionTimestamp" not in pod["metadata"])
    for namespace, name in choice.sample(names, 2):
        # After a short outage of its node, a pod may still name its old container.
        eventually(functools.partial(kill, namespace, name))
    time.sleep(OUTAGE_S[0])


def crash_node(choice: random.Random) -> None:
    number = choice.randint(1, 3)
    seconds = choice.randint(*OUTAGE_S)
    pods = resources(f"api/v1/pods?fieldSelector=status.phase=Running,spec.nodeName=node-{number}")
    names = sorted({f"{pod['metadata']['namespace']}/{pod['spec']['containers'][0]['name']}" for pod in pods})
    report(f"node {number} is down for {seconds} s, with {' '.join(names)}")
    shell(f"machine crash {number}; sleep {seconds}; machine boot {number}")


def torment(shop: Shop, seconds: float, choice: random.Random) -> None:
    began = time.monotonic()
    faults = itertools.cycle([kill_pods, crash_node])
    with shop.load():
        while time.monotonic() < began + seconds:
            next(faults)(choice)
            installation.recovery(shop)
            report(f"the shop is whole, after {(time.monotonic() - began) / 60:.1f} minutes with {len(shop.accepted)} orders")
    shop.has_every_order()


def main() -> None:
    shops = {"three_regions": installation.three_regions, "one_region": installation.one_region}
    parser = argparse.ArgumentParser("run faults")
    parser.add_argument("minutes", type=float)
    parser.add_argument("--only", choices=shops)
    arguments = parser.parse_args()
    if not 0 < arguments.minutes < math.inf:
        parser.error("give more than 0 minutes")
    installs = [shops[arguments.only]] if arguments.only else list(shops.values())
    seed = os.environ.get("SEED") or str(random.randrange(10**6))
    print(f"SEED={seed}")
    choice = random.Random(seed)
    for install in installs:
        with installation.installed(install) as shop:
            torment(shop, arguments.minutes * 60 / len(installs), choice)


if __name__ == "__main__":
    installation.explain_failure(main)
