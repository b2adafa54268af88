"""Buys while random faults follow each other: half of the time in one region on three nodes, and the other half in three regions."""

import argparse
import math
import os
import random
import time

import installation
from commands import resources, shell
from shoppers import Shop

# Kubernetes notices a lost node after 50 s. Some come back before that, and some after.
OUTAGE_S = (10, 70)


def report(fault: str) -> None:
    print(time.strftime("%T"), fault)


def kill_pods(choice: random.Random) -> None:
    """Kills the programs of two pods. Even `kubectl delete --force` would first send them SIGTERM."""
    pods = resources("api/v1/pods?fieldSelector=status.phase=Running")
    for pod in choice.sample(pods, 2):
        report(f"{pod['metadata']['name']} in {pod['metadata']['namespace']} is killed")
        container = pod["status"]["containerStatuses"][0]["containerID"].removeprefix("containerd://")
        shell(f"machine kill-container {pod['spec']['nodeName'].removeprefix('node-')} {container}")
    time.sleep(OUTAGE_S[0])


def crash_node(choice: random.Random) -> None:
    number = choice.randint(1, 3)
    seconds = choice.randint(*OUTAGE_S)
    pods = resources(f"api/v1/pods?fieldSelector=status.phase=Running,spec.nodeName=node-{number}")
    names = sorted({f"{pod['metadata']['namespace']}/{pod['spec']['containers'][0]['name']}" for pod in pods})
    report(f"node {number} is down for {seconds} s, with {' '.join(names)}")
    shell(f"machine crash {number}; sleep {seconds}; machine boot {number}")


def torment(shop: Shop, seconds: float, choice: random.Random) -> None:
    end = time.monotonic() + seconds
    with shop.load():
        while time.monotonic() < end:
            for fault in kill_pods, crash_node:
                fault(choice)
                installation.recovery(shop)
    shop.has_every_order()


def main() -> None:
    shops = {"one_region": installation.one_region, "three_regions": installation.three_regions}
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
        torment(install(), arguments.minutes * 60 / len(installs), choice)


if __name__ == "__main__":
    installation.explain_failure(main)
