package iceberg

import (
	"encoding/base64"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// statistics holds the decoded members of a statistics file or partition statistics file.
type statistics struct {
	snapshotID int64
	path       string
}

// parseStatistics parses and checks an element of statistics.
func parseStatistics(raw []byte) (statistics, error) {
	r := jsonread.Object(raw, "statistics file")
	s := statistics{r.Long("snapshot-id"), r.String("statistics-path")}
	r.Long("file-size-in-bytes")
	r.Long("file-footer-size-in-bytes")
	r.OptString("key-metadata")
	for _, elem := range r.Array("blob-metadata") {
		blob := jsonread.Object(elem, "blob metadata")
		blob.String("type")
		blob.Long("snapshot-id")
		blob.Long("sequence-number")
		blob.Ints("fields", blob.Array("fields"))
		if properties, ok := blob.Optional("properties"); ok {
			blob.ToStringMap("properties", properties)
		}
		if r.Err == nil {
			r.Err = blob.Err
		}
	}
	return s, r.Err
}

// parsePartitionStatistics parses and checks an element of partition-statistics.
func parsePartitionStatistics(raw []byte) (statistics, error) {
	r := jsonread.Object(raw, "partition statistics file")
	s := statistics{r.Long("snapshot-id"), r.String("statistics-path")}
	r.Long("file-size-in-bytes")
	return s, r.Err
}

type encryptionKey struct {
	id  string
	raw []byte
}

// parseEncryptionKey parses and checks an element of encryption-keys.
func parseEncryptionKey(raw []byte) (encryptionKey, error) {
	r := jsonread.Object(raw, "encryption key")
	k := encryptionKey{id: r.String("key-id")}
	metadata := r.String("encrypted-key-metadata")
	r.OptString("encrypted-by-id")
	if properties, ok := r.Optional("properties"); ok {
		r.ToStringMap("properties", properties)
	}
	if r.Err != nil {
		return k, r.Err
	}
	if _, err := base64.StdEncoding.DecodeString(metadata); err != nil {
		return k, formaterr.Invalidf("Cannot parse encrypted-key-metadata: not base64: %s", jsonread.Excerpt([]byte(metadata)))
	}
	k.raw = jsonread.AppendWithoutNulls(nil, raw)
	return k, nil
}
