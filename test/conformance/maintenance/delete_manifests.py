"""Makes PyIceberg write manifests of delete files."""

from pyiceberg import manifest
from pyiceberg.types import IntegerType, ListType, NestedField, StructType

# PyIceberg would write the ids as longs, which Java can't read.
EQUALITY_IDS = NestedField(135, "equality_ids", ListType(136, IntegerType()))
manifest.DATA_FILE_TYPE[2] = StructType(*(EQUALITY_IDS if f.name == EQUALITY_IDS.name else f for f in manifest.DATA_FILE_TYPE[2].fields))


class DeleteManifestWriter(manifest.ManifestWriterV2):
    def content(self) -> manifest.ManifestContent:
        return manifest.ManifestContent.DELETES

    @property
    def _meta(self) -> dict[str, str]:
        return super()._meta | {"content": "deletes"}
