"""Saves what the diagnosis of a failed step needs."""

import contextlib
import json
import os
import shutil
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from lab import MACHINES, STATE, Machine, control_groups

SAMPLE_INTERVAL_S = 1
# A line of the load names this many units, and each inventory node.
BUSIEST_UNITS = 6
JOURNAL_LIMIT_S = 120
REPORTS = "/root/.local/share/storefront/chaos"

# Microseconds for which a unit has run, and for which it has waited for a CPU.
Times = tuple[int, int]


def clock(time_s: float) -> str:
    return f"{time.strftime('%T', time.localtime(time_s))}.{int(time_s % 1 * 1000):03}"


def stalled_us(pressure: Path) -> int:
    """0 if the kernel does not count it."""
    try:
        return int(pressure.read_text().split("total=")[1].split()[0])
    except OSError:
        return 0


def host_stalls() -> dict[str, int]:
    return {resource: stalled_us(Path("/proc/pressure", resource)) for resource in ("cpu", "io", "memory")}


def unit_times() -> dict[str, Times]:
    times = {}
    for hierarchy in control_groups():
        for machine in MACHINES:
            for folder, _, _ in os.walk(hierarchy / machine.namespace):
                unit = Path(folder)
                # Only cgroup v2 has these files, and a unit can end meanwhile.
                with contextlib.suppress(OSError):
                    if unit.suffix in (".service", ".scope"):
                        used_us = int((unit / "cpu.stat").read_text().split()[1])
                        times[f"{machine.name}/{unit.stem.removeprefix('storefront@')}"] = (used_us, stalled_us(unit / "cpu.pressure"))
    return times


def load_lines(done: threading.Event) -> Iterator[str]:
    began_s, stalls, units = time.monotonic(), host_stalls(), unit_times()
    while not done.wait(SAMPLE_INTERVAL_S):
        ended_s, new_stalls, new_units = time.monotonic(), host_stalls(), unit_times()
        percent_us = (ended_s - began_s) * 10_000
        shares = {}
        for name, times in new_units.items():
            before = units.get(name, (0, 0))
            # A restart begins at 0.
            shares[name] = [(now - then if times[0] >= before[0] else now) / percent_us for now, then in zip(times, before, strict=True)]
        ranked = sorted(shares, key=shares.__getitem__, reverse=True)
        named = [name for rank, name in enumerate(ranked) if rank < BUSIEST_UNITS or "inventory" in name]
        load, _, _, runnable, _ = Path("/proc/loadavg").read_text().split()
        pressure = " ".join(f"{resource}={(new_stalls[resource] - before_us) / percent_us:.0f}" for resource, before_us in stalls.items())
        busiest = " ".join(f"{name}={shares[name][0]:.0f}/{shares[name][1]:.0f}" for name in named)
        yield f"{clock(time.time())} load={load} runnable={runnable.split('/')[0]} {pressure} | {busiest}\n"
        began_s, stalls, units = ended_s, new_stalls, new_units


def sample_load(path: Path, done: threading.Event) -> None:
    with path.open("w", buffering=1) as log:
        log.write("# Percent of the time in which a task waited for cpu, io or memory | MACHINE/UNIT=percent running/percent waiting for a CPU\n")
        log.writelines(load_lines(done))


def journal(machine: Machine, since_s: float) -> Iterator[tuple[float, str]]:
    command = f"journalctl --since @{since_s:.0f} --all --output json --output-fields MESSAGE,_SYSTEMD_UNIT,SYSLOG_IDENTIFIER"
    try:
        output = subprocess.run([*machine.ssh(), command], check=True, stdin=subprocess.DEVNULL, capture_output=True, timeout=JOURNAL_LIMIT_S).stdout
    except subprocess.SubprocessError as error:
        yield since_s, f"{machine.name} gives no journal: {error.__class__.__name__}"
        return
    for entry in map(json.loads, output.splitlines()):
        message = entry.get("MESSAGE")
        # With a control character, it is a list of bytes.
        text = bytes(message).decode(errors="replace") if isinstance(message, list) else message
        yield int(entry["__REALTIME_TIMESTAMP"]) / 1e6, f"{machine.name} {entry.get('_SYSTEMD_UNIT') or entry.get('SYSLOG_IDENTIFIER')}: {text}"


def save_failure(folder: Path, since_s: float) -> None:
    entries = sorted((entry for machine in MACHINES for entry in journal(machine, since_s)), key=lambda entry: entry[0])
    (folder / "journal.log").write_text("".join(f"{clock(time_s)} {text}\n" for time_s, text in entries))
    for machine in MACHINES:
        for report in machine.file(REPORTS).glob("*/"):
            if report.stat().st_mtime >= since_s:
                shutil.copytree(report, folder / f"{machine.name}-{report.name}")


@contextlib.contextmanager
def of_step(name: str) -> Iterator[None]:
    folder = STATE / "steps" / name
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    began_s = time.time()
    done = threading.Event()
    sampler = threading.Thread(target=sample_load, args=(folder / "load.log", done))
    sampler.start()
    try:
        yield
    except Exception:
        done.set()
        print(f"── {name} failed. Saving the journals, the load and the reports in {folder}")
        save_failure(folder, began_s)
        raise
    finally:
        done.set()
        sampler.join()
