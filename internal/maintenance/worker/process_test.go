package worker

import "testing"

func TestGCPercent(t *testing.T) {
	for _, c := range []struct {
		liveMB, limitMB int64
		want            int
	}{{0, 1024, 200}, {32, 1024, 100}, {128, 1024, 25}, {700, 1024, 25}, {16, 64, 25}} {
		if got := gcPercent(c.liveMB<<20, c.limitMB<<20); got != c.want {
			t.Errorf("%d of %d MB in use: got %d, want %d", c.liveMB, c.limitMB, got, c.want)
		}
	}
}
