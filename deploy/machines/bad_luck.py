"""Runs the drill of bad-luck.md on the shop of the step `create`."""

import os
import shlex
from functools import partial

from guide_commands import is_healthy, quote
from lab import AP, EU, eventually
from steps import RATE

UNIT = "bad-luck"
# A run takes at most three hours, and then judges its results.
RUN_TIMEOUT_S = 4 * 3600
# Shorter than the timeout of one command in the lab.
WAIT_S = 600


def bad_luck() -> None:
    """A random fault strikes every three minutes, for DURATION."""
    flags = shlex.join(["--for", os.environ.get("DURATION", "1h"), "--seed", os.environ.get("TEST_SEED", "1")])
    drill = f"{quote('bad-luck', 'storefront chaos run bad-luck')} {flags} {RATE}"
    show = f"systemctl show --value {UNIT} --property"
    EU.run(f"systemd-run --unit {UNIT} --property User=root --property RemainAfterExit=yes {drill}")
    try:
        eventually(partial(EU.run, f"timeout {WAIT_S} sh -c 'while test $({show} MainPID) != 0; do sleep 5; done'"), RUN_TIMEOUT_S)
        print(EU.run(f"journalctl --output cat _SYSTEMD_INVOCATION_ID=$({show} InvocationID)"))
        EU.run(f"systemctl is-active {UNIT}")
    finally:
        EU.attempt(f"systemctl stop {UNIT}; systemctl reset-failed {UNIT}")
    is_healthy(EU, AP)
