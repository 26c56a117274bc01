package rest

import (
	"fmt"
	"slices"
	"testing"
)

// FuzzClickHouseVersion checks that only the product name and the version in a User-Agent decide whether a drop is refused.
func FuzzClickHouseVersion(f *testing.F) {
	f.Add(uint8(26), uint8(12), "1.1 (official build)")
	f.Add(uint8(26), uint8(2), "12")
	f.Add(uint8(27), uint8(1), "")
	f.Fuzz(func(t *testing.T, year, month uint8, suffix string) {
		version := fmt.Sprintf("%d.%d.%s", year, month, suffix)
		want := slices.Compare([]uint8{year, month}, []uint8{26, 12}) >= 0
		if err := refuseClickHouseDrop("ClickHouse/" + version); (err != nil) != want {
			t.Errorf("ClickHouse %q: %v", version, err)
		}
		if err := refuseClickHouseDrop("Trino/" + version); err != nil {
			t.Errorf("Trino %q: %v", version, err)
		}
	})
}
