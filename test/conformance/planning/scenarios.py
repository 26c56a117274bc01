"""The tables that are planned, with the scans that depend on their history."""

from collections.abc import Callable

from scans import Scan
from tables import Table, described

# Each transform with each kind of column that it takes.
_SPECS = [
    ["identity name"],
    ["identity flag", "identity price"],
    ["bucket[3] big", "truncate[10] small"],
    ["bucket[3] price", "truncate[100] price"],
    ["bucket[3] day", "month day"],
    ["year day", "truncate[10] big"],
    ["bucket[3] at", "year at"],
    ["hour at"],
    ["bucket[3] instant", "day instant"],
    ["month instant"],
    ["bucket[3] clock", "identity day"],
    ["bucket[3] name", "truncate[2] name"],
    ["bucket[3] key", "identity place.city"],
    ["bucket[3] hash", "identity key"],
    ["bucket[3] raw", "truncate[1] raw"],
    ["bucket[3] small"],
]
# The ids of the fields of position deletes.
_PATH, _POSITION = 2147483546, 2147483545


def types(new: Callable[..., Table]) -> tuple[Table, list[Scan]]:
    """All types, without partitions."""
    table = new(2)
    table.append(12)
    table.append(12)
    return table, []


def transforms(new: Callable[..., Table]) -> tuple[Table, list[Scan]]:
    """All transforms, one partition spec after another."""
    table = new(2)
    for spec in _SPECS:
        table.partition_by(*spec)
        table.append(2)
    return table, []


def fixed(new: Callable[..., Table]) -> tuple[Table, list[Scan]]:
    """Partitions of a fixed column, whose values Java writes with their length, against Avro's rules."""
    table = new(2)
    table.partition_by("identity hash")
    table.append(6)
    return table, []


def legacy(new: Callable[..., Table]) -> tuple[Table, list[Scan]]:
    """The first version of the format, then the second, with changes of the schema."""
    table = new(1)
    table.partition_by("identity small", "bucket[3] name")
    table.append(6)
    schema = table.java.updateSchema().renameColumn("name", "title").deleteColumn("raw").renameColumn("place.zip", "Post Code")
    for column, kind in {"small": "long", "single": "double", "price": "decimal(12, 2)"}.items():
        schema = schema.updateColumn(column, table.primitive(kind))
    schema.commit()
    table.append(6)
    table.partition_by("truncate[1] title")  # the older fields stay, with the transform void
    table.java.updateSchema().addColumn("raw", table.primitive("string")).addColumn("name", table.primitive("int")).commit()
    table.add_values("raw", ["", "a", "new"])
    table.add_values("name", [-1, 0, 5])
    table.append(6)
    table.java.updateProperties().set("format-version", "2").commit()
    table.partition_by("identity raw")
    table.append(6)
    return table, []


def deletes(new: Callable[..., Table]) -> tuple[Table, list[Scan]]:
    """Position and equality deletes, for partitions and for the whole table."""
    table = new(2)
    ids = {name: table.schema().find_field(name).field_id for name in ("small", "name")}
    first = table.append(4)
    table.delete(equality(table, first[0], [ids["small"]]), positions(table, first[:2]))
    table.partition_by("identity flag")
    second = table.append(8)
    table.delete(*(equality(table, file, [ids["small"], ids["name"]]) for file in second[:3]))
    table.delete(*(positions(table, [file]) for file in second[3:6]))
    third = table.append(4)
    table.delete(positions(table, [f for f in second + third if f["partition"] == third[0]["partition"]]))
    # A global equality delete has no partition.
    table.partition_by()
    table.delete(equality(table, first[1], [ids["small"]]))
    table.append(2)
    return table, []


def vectors(new: Callable[..., Table]) -> tuple[Table, list[Scan]]:
    """Deletion vectors of the third version of the format, several in one file."""
    table = new(2)
    old = table.append(4)
    table.delete(positions(table, old[:1]))
    table.java.updateProperties().set("format-version", "3").commit()
    table.partition_by("bucket[2] big")
    files = table.append(8)
    table.delete(*(vector(table, file, i) for i, file in enumerate(files[::2])))
    table.delete(vector(table, old[1], 0))
    return table, []


def history(new: Callable[..., Table]) -> tuple[Table, list[Scan]]:
    """Branches, tags, time travel, expired snapshots and ranges of appends."""
    table = new(2)
    java = table.java
    snapshots = []

    def done() -> None:
        snapshots.append(java.currentSnapshot().snapshotId())

    for _ in range(3):
        table.append(2)
        done()
    java.manageSnapshots().createBranch("dev", snapshots[1]).createTag("first", snapshots[2]).commit()
    table.append(3, "dev")
    java.updateSchema().renameColumn("small", "smaller").commit()
    table.partition_by("identity flag")
    table.append(3)
    done()
    removed = java.newDelete()
    for file in table.files[:3]:
        removed.deleteFile(file["file-path"])
    removed.commit()
    done()
    table.append(2)
    done()
    java.expireSnapshots().expireSnapshotId(snapshots[0]).cleanExpiredFiles(False).commit()
    refs = {name: java.refs().get(name).snapshotId() for name in ("main", "dev", "first")}
    scans = [Scan(snapshot=s, snapshot_schema=True) for s in snapshots[1:]]
    scans += [Scan(snapshot=s, ref=name, snapshot_schema=name == "first") for name, s in refs.items()]
    # A tag has the names of its time, and a branch those of now.
    below = '{"type": "lt", "term": "%s", "value": 0}'
    scans.append(Scan(below % "small", snapshot=refs["first"], ref="first", snapshot_schema=True))
    scans.append(Scan(below % "smaller", snapshot=refs["dev"], ref="dev"))
    for i, begin in enumerate(snapshots):
        scans += [Scan(between=(begin, end), snapshot_schema=True) for end in snapshots[i + 1 :]]
    scans.append(Scan('{"type": "eq", "term": "flag", "value": true}', between=(snapshots[0], snapshots[-1]), snapshot_schema=True))
    return table, scans


ALL = [types, transforms, fixed, legacy, deletes, vectors, history]


def positions(table: Table, files: list[dict]) -> dict:
    """Describes a file with positions to delete in data files of one partition."""
    paths = sorted(file["file-path"] for file in files)
    file = described(table.path("deletes"), files[0]["spec-id"], files[0]["partition"], len(files), "position-deletes")
    last = (0).to_bytes(8, "little").hex()
    return file | {
        "lower-bounds": {"keys": [_PATH, _POSITION], "values": [paths[0].encode().hex().upper(), last]},
        "upper-bounds": {"keys": [_PATH, _POSITION], "values": [paths[-1].encode().hex().upper(), last]},
    }


def equality(table: Table, like: dict, ids: list[int]) -> dict:
    """Describes a file with rows to delete in the partition of a data file, which has the same values."""
    file = described(table.path("deletes"), table.java.spec().specId(), like["partition"], 1, "equality-deletes", equality_ids=ids)
    kept = {name: values for name, values in like.items() if name.endswith(("counts", "bounds"))}
    for name, values in kept.items():
        pairs = [(key, value) for key, value in zip(values["keys"], values["values"], strict=True) if key in ids]
        kept[name] = {"keys": [key for key, _ in pairs], "values": [value for _, value in pairs]}
    return file | kept


def vector(table: Table, of: dict, place: int) -> dict:
    """Describes a deletion vector of a data file."""
    return described(
        f"{table.java.location()}/data/vectors.puffin",
        of["spec-id"],
        of["partition"],
        1,
        "position-deletes",
        file_format="puffin",
        referenced_data_file=of["file-path"],
        content_offset=4 + 50 * place,
        content_size_in_bytes=50,
    )
