package spelling_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/base/spelling"
)

func TestDistance(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 64)
	for _, c := range []struct {
		a, b string
		want int
	}{
		{"", "", 0}, {"", "abc", 3}, {"kafka", "kafak", 1}, {"kafka", "kafk", 1}, {"kafka", "Kafka", 1}, {"kitten", "sitting", 3},
		{long, long[1:], 1}, {long + "x", long + "x", 0}, {long + "x", long, 129},
	} {
		if there, back := spelling.Distance(c.a, c.b), spelling.Distance(c.b, c.a); there != c.want || back != c.want {
			t.Errorf("%q and %q: %d and %d, want %d", c.a, c.b, there, back, c.want)
		}
	}
}
