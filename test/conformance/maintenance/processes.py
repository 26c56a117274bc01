"""Measures the processor time and the memory of processes on Linux."""

import os
import subprocess
import time
from pathlib import Path


def read(path: Path | str) -> str:
    try:
        return Path(path).read_text()
    except OSError:  # the process has ended
        return ""


def family(pid: int) -> list[int]:
    children = [int(child) for task in Path(f"/proc/{pid}/task").glob("*") for child in read(task / "children").split()]
    return [pid, *(member for child in children for member in family(child))]


def seconds(root: int) -> float:
    """Returns the processor time of a process and its descendants, also of those that have ended."""
    return sum(int(n) for pid in family(root) for n in read(f"/proc/{pid}/stat").rpartition(")")[2].split()[11:15]) / os.sysconf("SC_CLK_TCK")


def peak_mib(pid: int) -> int:
    return next((int(line.split()[1]) >> 10 for line in read(f"/proc/{pid}/status").splitlines() if line.startswith("VmHWM")), 0)


def measure_command(cluster: int, command: list[str]) -> tuple[float, int, str]:
    """Runs a command. Returns the processor time of the cluster meanwhile, the peak memory of its workers, and the output."""
    nodes, mib, cpu = set(family(cluster)), 0, seconds(cluster)
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as running:
        while running.poll() is None:
            mib = max([mib, *(peak_mib(pid) for pid in family(cluster) if pid not in nodes)])
            time.sleep(0.05)
        printed = running.communicate()[0]
    assert running.returncode == 0, printed
    return seconds(cluster) - cpu, mib, printed
