"""Runs Trino's statements on its catalog floeberg.

usage: job.py CONFIG

CONFIG is a JSON file: "url" is the address of Trino; "begun" and "end" are described in rounds.py.
"""

import json
import sys
from urllib.request import Request, urlopen

from rounds import work


def rows(url: str, statement: str) -> list:
    """Returns the rows of a statement, which Trino sends in several responses."""
    request = Request(url + "/v1/statement", statement.encode(), {"X-Trino-User": "test"})
    seen = []
    while True:
        with urlopen(request, timeout=60) as answer:
            page = json.load(answer)
        if "error" in page:
            raise RuntimeError(f"{statement}: {json.dumps(page['error'])[:3000]}")
        seen += page.get("data", [])
        if "nextUri" not in page:
            return seen
        request = Request(page["nextUri"])


with open(sys.argv[1]) as f:
    config = json.load(f)
work(config, "floeberg.trino", lambda statement: rows(config["url"], statement))
