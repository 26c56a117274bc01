"""Judges the readings after a compaction.

Each client must read the same rows without a filter. With a filter, it must read what it read before, or what the filter selects
of all its rows, or what it reads after Spark's own compaction. That holds for each row, because some files may have stayed.

DuckDB applies some equality deletes to rows of other partitions. That error need not survive: see is_corrected.
"""

import re
from collections import Counter
from collections.abc import Iterable
from functools import partial

from readers import Query, Readers, Readings, attempt


def judge(readers: Readers, uncompacted: int, before: Readings, after: Readings, counts: Counter[str]) -> list[str]:
    """Returns the faults. uncompacted is the snapshot that was current for the readings before."""
    faults, disputed = [], {}
    for query, got in after.items():
        engine, _, where = query
        if isinstance(want := before[query], Exception):
            counts[f"{engine} could not read"] += 1
        elif got == want:
            counts[f"{engine} read"] += 1
        elif where == "true" and is_corrected(before, want, got):
            counts[f"{engine} had applied deletes wrongly"] += 1
        elif where == "true":
            faults.append(describe(query, want, got))
        elif isinstance(got, Exception):
            disputed[query] = set()
        elif rows := unexplained(got, [want, attempt(partial(readers.without_pruning, engine, where))]):
            disputed[query] = rows
        else:
            counts[f"{engine} read as specified"] += 1
    for query, by_spark in after_spark(readers, uncompacted, list(disputed)).items():
        got = after[query]
        if repr(got) != repr(by_spark) if isinstance(got, Exception) else disputed[query] & unexplained(got, [before[query], by_spark]):
            faults.append(describe(query, before[query], got) + f"; after Spark's compaction: {str(by_spark)[:1000]}")
        counts[f"{query[0]} read as after Spark"] += 1
    return faults


def is_corrected(before: Readings, want: list[str], got: list[str] | Exception) -> bool:
    """Reports whether a client read other ids than Spark and PyIceberg before, reads theirs now, and has no other change."""
    by_spark, by_pyiceberg = before["Spark", None, "true"], before["PyIceberg", None, "true"]
    if not isinstance(got, list) or not isinstance(by_spark, list) or (isinstance(by_pyiceberg, list) and ids(by_pyiceberg) != ids(by_spark)):
        return False
    lost, gained = Counter(want) - Counter(got), Counter(got) - Counter(want)
    return ids(got) == ids(by_spark) != ids(want) and not ids(lost.elements()) & ids(gained.elements())


def ids(rows: Iterable[str]) -> Counter[str]:
    return Counter(match[1] if (match := re.search(r"""['"]id['"]: ?(-?\d+)""", row)) else row for row in rows)


def unexplained(got: list[str], allowed: list[list[str] | Exception]) -> set[str]:
    """Returns the rows that a reading has more or less often than each allowed one."""
    found, others = Counter(got), [Counter(rows) for rows in allowed if isinstance(rows, list)]
    return {row for row in found.keys() | others[0].keys() if all(found[row] != other[row] for other in others)}


def after_spark(readers: Readers, uncompacted: int, queries: list[Query]) -> Readings:
    """Has Spark compact an earlier snapshot, reads the result, and restores the current snapshot."""
    if not queries:
        return {}
    current = readers.catalog.load_table(readers.name).metadata.current_snapshot_id

    def call(procedure: str, arguments: str) -> None:
        readers.spark.sql(f"CALL floeberg.system.{procedure}(table => '{readers.name}', {arguments})").collect()

    call("set_current_snapshot", f"snapshot_id => {uncompacted}")
    try:
        call("rewrite_data_files", "options => map('rewrite-all', 'true')")
        return readers.read(queries)
    except Exception as e:
        return dict.fromkeys(queries, e)
    finally:
        call("set_current_snapshot", f"snapshot_id => {current}")


def describe(query: Query, want: list[str] | Exception, got: list[str] | Exception) -> str:
    difference = (
        got if isinstance(got, Exception) or isinstance(want, Exception) else f"lost {Counter(want) - Counter(got)}, gained {Counter(got) - Counter(want)}"
    )
    return "{}, snapshot {}, where {}: ".format(*query) + str(difference)[:2000]
