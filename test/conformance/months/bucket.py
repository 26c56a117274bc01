"""Reads the bucket with the store's own key, and finds the marker values in all its objects."""

import contextlib
import functools
import gzip
import re
import tempfile

import pyarrow as pa
import pyarrow.parquet as pq
from pyarrow import fs
from pyiceberg.avro.file import AvroFile
from pyiceberg.io.pyarrow import PyArrowFileIO


def avro_blocks(body):
    with tempfile.NamedTemporaryFile(buffering=0) as copy, contextlib.suppress(EOFError):
        copy.write(body)
        with AvroFile(PyArrowFileIO().new_input(copy.name)) as file:
            codec = file.header.compression_codec()
            while True:
                file.decoder.read_int()
                block = file.decoder.read_bytes()
                yield codec.decompress(block) if codec else block
                file.decoder.skip(16)


def decoded(body):
    if body.startswith(b"PAR1"):
        return repr(pq.read_table(pa.BufferReader(body)).to_pydict()).encode()
    if body.startswith(b"Obj"):
        return b"".join(avro_blocks(body))
    return gzip.decompress(body) if body.startswith(b"\x1f\x8b") else b""


class Bucket:
    def __init__(self, store):
        self.store = fs.S3FileSystem(**store)
        self.markers_in = functools.cache(self.read_markers)

    def sizes(self):
        return {f.path: f.size for f in self.store.get_file_info(fs.FileSelector("lake/warehouse", recursive=True)) if f.is_file}

    def read_markers(self, path):
        try:
            with self.store.open_input_stream(path, compression=None) as file:
                body = file.read()
        except OSError:
            if self.store.get_file_info(path).is_file:
                raise
            return set()
        return {marker.decode() for marker in re.findall(rb"zq\d{6}qz", body + decoded(body))}
