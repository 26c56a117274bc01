package manual_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/manual"
)

func TestMissing(t *testing.T) {
	t.Parallel()
	b := manual.Block{Prints: "tolerance  1\nnode3 … healthy …\n"}
	for output, want := range map[string]string{
		"term 2\ntolerance 1\n\nnode3   voter  healthy  0s\n": "",
		"tolerance 10\nnode3 voter healthy 0s\n":              "tolerance  1\n",
		"tolerance 1\nnode3 voter unhealthy 0s\n":             "node3 … healthy …\n",
		"tolerance 1\nnode3 voter\nnode4 voter healthy 0s\n":  "node3 … healthy …\n",
		"node3 voter healthy 0s\ntolerance 1\n":               "node3 … healthy …\n",
	} {
		if got := b.Missing(output); got != want {
			t.Errorf("%q lacks %q, want %q", output, got, want)
		}
	}
}
