"""The planners that are compared. Each returns the files that a scan reads, by path."""

import json
from collections.abc import Iterable

import requests
from comparison import expression
from pyiceberg.catalog import load_catalog
from scans import Scan

# The column of position deletes that has the paths of the data files.
_PATH = 2147483546


class Server:
    """The catalog, asked as the REST specification says."""

    def __init__(self, uri: str, token: str):
        self._session = requests.Session()
        self._session.headers["Authorization"] = f"Bearer {token}"
        config = self._session.get(f"{uri}/v1/config").json()
        prefix = (config["defaults"] | config["overrides"]).get("prefix")
        self._root = f"{uri}/v1/{prefix}/namespaces" if prefix else f"{uri}/v1/namespaces"

    def plan(self, table: str, scan: Scan) -> tuple[dict[str, dict], dict]:
        """Returns the residual filters too, by path."""
        namespace, name = table.split(".")
        request = {"filter": json.loads(scan.filter), "case-sensitive": scan.case_sensitive, "use-snapshot-schema": scan.snapshot_schema}
        if scan.select:
            request["select"] = scan.select
        if scan.stats:
            request["stats-fields"] = scan.stats
        if scan.snapshot:
            request["snapshot-id"] = scan.snapshot
        if scan.between:
            request |= {"start-snapshot-id": scan.between[0], "end-snapshot-id": scan.between[1]}
        address = f"{self._root}/{namespace}/tables/{name}"
        answer = self._post(f"{address}/plan", request)
        assert answer["status"] == "completed", answer
        assert "plan-tasks" not in answer, "a small table takes several requests"
        return by_path(answer), {task["data-file"]["file-path"]: task["residual-filter"] for task in answer.get("file-scan-tasks", [])}

    def _post(self, url: str, body: dict) -> dict:
        response = self._session.post(url, json=body)
        assert response.ok, f"{response.status_code} {response.text}"
        return response.json()


class Java:
    """Iceberg's Java library."""

    def __init__(self, spark, uri: str, token: str, mode: str):
        """The mode is "client" if the library plans by itself, and "server" if it asks the catalog."""
        # Each name that is looked up takes a call, so keep the classes.
        iceberg = spark._jvm.org.apache.iceberg
        options = {"type": "rest", "uri": uri, "token": token, "scan-planning-mode": mode, "io.manifest.cache-enabled": "true"}
        self.catalog = iceberg.CatalogUtil.buildIcebergCatalog(mode, options, spark._jsc.hadoopConfiguration())
        self._identifier = iceberg.catalog.TableIdentifier
        self._expressions = iceberg.expressions.ExpressionParser
        self._lists = iceberg.relocated.com.google.common.collect.Lists
        self._response, self._completed = iceberg.rest.responses.PlanTableScanResponse, iceberg.rest.PlanStatus.COMPLETED
        self._parser = iceberg.rest.responses.PlanTableScanResponseParser
        self._tables: dict = {}

    def plan(self, name: str, scan: Scan) -> dict[str, dict]:
        if name not in self._tables:
            table = self.catalog.loadTable(self._identifier.parse(name))
            self._tables[name] = table, table.specs()
        table, specs = self._tables[name]
        if scan.between:
            planned = table.newIncrementalAppendScan().fromSnapshotExclusive(scan.between[0]).toSnapshot(scan.between[1])
        else:
            planned = table.newScan()
        if scan.ref:
            planned = planned.useRef(scan.ref)
        elif scan.snapshot:
            planned = planned.useSnapshot(scan.snapshot)
        planned = planned.filter(self._expressions.fromJson(scan.filter, planned.schema())).caseSensitive(scan.case_sensitive)
        # Engines need the deletes for all rows of a file. The server can't tell when, so it always sends them. Residual
        # filters are compared with the rows; the library fails for some of them if a partition is null.
        planned = planned.ignoreResiduals()
        if scan.stats:
            planned = planned.includeColumnStats(list(scan.stats))
        if scan.select:
            planned = planned.select(list(scan.select))
        tasks = self._lists.newArrayList(planned.planFiles())
        response = self._response.builder().withPlanStatus(self._completed).withSpecsById(specs)
        # The library confuses the deletion vectors in one file if it writes several tasks at once.
        parts = [[task] for task in tasks] if name.endswith("vectors") else [tasks]
        found = {}
        for part in parts:
            found |= by_path(json.loads(self._parser.toJson(response.withFileScanTasks(part).build())))
        return found


class PyIceberg:
    """PyIceberg's own planner. Only the paths of data files and delete files are compared."""

    def __init__(self, uri: str, token: str):
        self._catalog = load_catalog("planning", type="rest", uri=uri, token=token)
        self._tables: dict = {}

    def plan(self, name: str, scan: Scan) -> dict[str, list[str]] | None:
        """Returns None if PyIceberg fails: it compares null partitions with values, and exceeds the range of dates."""
        if name not in self._tables:
            self._tables[name] = self._catalog.load_table(name)
        table = self._tables[name]
        planned = table.scan(expression(table.schema(), scan.filter, scan.case_sensitive), case_sensitive=scan.case_sensitive)
        try:
            return {task.file.file_path: _position_deletes(file.file_path for file in task.delete_files) for task in planned.plan_files()}
        except OverflowError, TypeError:
            return None


def paths(plan: dict[str, dict]) -> dict[str, list[str]]:
    """Returns a plan in the form of PyIceberg.plan."""
    return {path: _position_deletes(file["file-path"] for file in task["deletes"]) for path, task in plan.items()}


def _position_deletes(files: Iterable[str]) -> list[str]:
    """Leaves out deletion vectors: PyIceberg only finds out when it reads them to which data file they belong."""
    return sorted(file for file in files if not file.endswith(".puffin"))


def by_path(answer: dict) -> dict[str, dict]:
    """Returns the tasks in a response by the path of the data file, with their delete files."""
    deletes = [_file(file) for file in answer.get("delete-files", [])]
    for file in deletes:
        # The only data file of position deletes is named by a field, or by equal bounds of the path.
        low, high = (file.pop(f"{end}-bounds", {}).get(_PATH, "") for end in ("lower", "upper"))
        if low and low == high:
            file["referenced-data-file"] = bytes.fromhex(low).decode()
        for count in ("value-counts", "null-value-counts", "nan-value-counts"):
            file.pop(count, None)
    tasks = {}
    for task in answer.get("file-scan-tasks", []):
        file = _file(task["data-file"])
        assert file["file-path"] not in tasks, f"{file['file-path']} is planned twice"
        tasks[file["file-path"]] = {
            "file": file,
            "deletes": sorted((deletes[i] for i in task.get("delete-file-references", [])), key=json.dumps),
        }
    return tasks


def _file(file: dict) -> dict:
    """Returns a file with its statistics by field id, without empty ones."""
    file = {name: dict(zip(value["keys"], value["values"], strict=True)) if isinstance(value, dict) else value for name, value in file.items()}
    return {name: value for name, value in file.items() if value != {}}
