package iceberg_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
)

func TestHasWritersName(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]bool{
		"00000-3-UUID-0-00001.parquet":             true,
		"00000-3-UUID-00001-deletes.puffin":        true,
		"20270110_060152_00001_abcde-UUID.parquet": true,
		"UUID-m0.avro":                             true,
		"snap-1-1-UUID.avro":                       true,
		"1-UUID.stats":                             true,
		"part-0/UUID.parquet":                      true,
		"part-00000-UUID-c000.snappy.parquet":      false,
		"UUID/labels.csv":                          false,
		"000000_0":                                 false,
		"5f0c7a9e3b1d4c629e84a07d2b6f41c3.parquet": false,
	} {
		location := "s3://lake/t/data/" + strings.ReplaceAll(name, "UUID", "5f0c7a9e-3b1d-4c62-9e84-a07d2b6f41c3")
		if got := iceberg.HasWritersName(location); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}
