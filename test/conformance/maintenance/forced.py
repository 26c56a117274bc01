"""Says which results a compaction with --force may change. Without that flag it may change none."""

import re
from collections import Counter

from pyiceberg.schema import index_by_id
from readers import Readers


def is_allowed_change(readers: Readers, engine: str, where: str, before: list[str], after: list[str]) -> bool:
    table = readers.catalog.load_table(readers.name)
    types: dict[int, set[str]] = {}
    for schema in table.schemas().values():
        for field in index_by_id(schema).values():
            types.setdefault(field.field_id, set()).add(str(field.field_type))
    named = {i for i in types if table.schema().find_column_name(i) in re.findall(r"[\w.]+", where)}
    suspect = any(types[i] & {"float", "double", "uuid"} or types[i] == {"int", "long"} for i in named)
    if engine == "PyIceberg":
        return suspect
    partitioned = any(field.source_id in named for spec in table.specs().values() for field in spec.fields)
    # Spark may only gain rows that its pruning had lost, and lose rows that the filter does not select.
    old, new, right = Counter(before), Counter(after), Counter(readers.without_pruning(where))
    return (suspect or partitioned) and old & right <= new <= old | right
