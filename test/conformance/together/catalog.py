"""Reaches the cluster without an Iceberg client: by HTTP, and with the floeberg CLI."""

import json
import os
import subprocess
from dataclasses import dataclass

import urllib3
from model import Fault


@dataclass(frozen=True)
class Column:
    name: str
    type: str
    required: bool = False
    id: int = 0

    def __repr__(self) -> str:
        return f"{self.name} {self.type}{' required' * self.required}"


class Metadata:
    """A table as the catalog has sent it. Writers take types and partitions from here."""

    def __init__(self, raw: dict) -> None:
        self.raw, self.uuid, self.format = raw, raw["table-uuid"], raw["format-version"]
        self.folder = raw["location"].removeprefix("file://")
        schema = next(s for s in raw["schemas"] if s["schema-id"] == raw["current-schema-id"])
        self.columns = [Column(f["name"], f["type"], f["required"], f["id"]) for f in schema["fields"]]
        self.partition = next(s["fields"] for s in raw["partition-specs"] if s["spec-id"] == raw["default-spec-id"])
        # The ids of the columns by which any spec partitions.
        self.sources = {f["source-id"] for spec in raw["partition-specs"] for f in spec["fields"]}
        self.snapshots = {s["snapshot-id"]: s for s in raw.get("snapshots", [])}
        self.current = raw.get("current-snapshot-id") if raw.get("current-snapshot-id") in self.snapshots else None
        self.tags = {name: ref["snapshot-id"] for name, ref in raw.get("refs", {}).items() if ref["type"] == "tag"}

    def layout(self) -> list:
        return [self.raw[key] for key in ("current-schema-id", "schemas", "default-spec-id", "partition-specs")]


def warehouse(revision: int | None) -> str:
    return "default" if revision is None else f"default@r{revision}"


class Catalog:
    def __init__(self, config: dict, namespace: str) -> None:
        self.config, self.namespace, self.keys = config, namespace, {"admin": config["token"]}
        self.http = urllib3.PoolManager(maxsize=2, retries=False, timeout=300, headers={"Authorization": "Bearer " + config["token"]})

    def request(self, method: str, path: str, body: dict | None = None, allowed: int | None = None) -> dict | None:
        """Returns the response, or None if it has the allowed error status."""
        answer = self.http.request(method, self.config["uri"] + path, json=body)
        if answer.status == allowed:
            return None
        if answer.status >= 300:
            raise Fault(f"{method} {path}: {answer.status} {answer.data.decode()}")
        return json.loads(answer.data or "{}")

    def manage(self, method: str, path: str, body: dict | None = None, allowed: int | None = None) -> dict | None:
        return self.request(method, "/management/v1" + path, body, allowed)

    def revision(self) -> int:
        return self.manage("GET", "/history")["newest_revision"]

    def tables(self, revision: int | None) -> str:
        return f"/v1/{warehouse(revision)}/namespaces/{self.namespace}/tables"

    def names(self, revision: int | None = None) -> set[str]:
        return {table["name"] for table in self.request("GET", self.tables(revision))["identifiers"]}

    def load(self, name: str, revision: int | None = None) -> Metadata | None:
        """Returns None if the catalog refuses a table of the past."""
        answer = self.request("GET", f"{self.tables(revision)}/{name}", allowed=revision and 410)
        return answer and Metadata(answer["metadata"])

    def run(self, *args: str, key: str = "admin") -> subprocess.CompletedProcess[str]:
        env = os.environ | {"FLOEBERG_ADDR": self.config["uri"], "FLOEBERG_KEY": self.keys[key]}
        return subprocess.run([self.config["program"], *args, "--output", "json"], env=env, capture_output=True, text=True, check=False)

    def must_run(self, *args: str) -> dict:
        done = self.run(*args)
        if done.returncode:
            raise Fault(f"floeberg {' '.join(args)}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout or "{}")
