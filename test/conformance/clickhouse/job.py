"""Runs ClickHouse on the table fleet.ships, which must have the rows of the example for PyIceberg.

usage: job.py CONFIG

CONFIG is a JSON file: "database" is the program that creates the database "floeberg"; "begun"
and "end" are described in rounds.py.
"""

import json
import sys

from chdb import session
from rounds import rounds


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    clickhouse = session.Session()

    def rows(statement: str) -> str:
        return str(clickhouse.query(statement, "CSV")).strip()

    for statement in config["database"].split(";"):
        if statement.strip():
            rows(statement)
    ships = "floeberg.`fleet.ships`"
    assert rows(f"SELECT name FROM {ships} ORDER BY name") == '"Fram"\n"Maud"'
    for n in rounds(config):
        rows(f"INSERT INTO {ships} (name, built) VALUES ('Gjøa', 1872), ('Belgica', {n})")
        rows(f"ALTER TABLE {ships} ADD COLUMN depth{n} Nullable(Int32)")
        rows(f"ALTER TABLE {ships} UPDATE depth{n} = 3 WHERE built = {n}")
        rows(f"ALTER TABLE {ships} DELETE WHERE name = 'Gjøa'")
        seen = rows(f"SELECT count(), count(depth{n}), max(built) FROM {ships}")
        assert seen == f"{n + 3},1,1917", seen


if __name__ == "__main__":
    main()
