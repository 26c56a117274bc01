"""Runs job.py with the packages of several environments. One environment with all of them would take minutes to install.

usage: start.py CONFIG

CONFIG is described in job.py. Its "interpreters" are those of the other environments.
"""

import importlib
import json
import sys
from pathlib import Path

config = json.loads(Path(sys.argv[1]).read_text())
sys.path += [str(folder) for python in config["interpreters"] for folder in Path(python).parents[1].glob("lib/*/site-packages")]
importlib.import_module("job").main(config)
