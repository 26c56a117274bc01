//go:build long_clients

package conformance_test

import (
	"context"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestTrinoOnAFolder runs Trino with the settings for a warehouse that is a directory.
func TestTrinoOnAFolder(t *testing.T) {
	t.Parallel()
	c := cluster.Start(t, cluster.Options{Nodes: 1})
	url := newTrinoTools(t).start(t, map[string]string{"floeberg": snippet(t, "Trino", c.Nodes[0].URL, cluster.Key)})
	j := &jobs{meanwhile: func(context.Context) error { return nil }}
	j.run(t, environment(t, "pyiceberg"), "trino/job.py", map[string]any{"url": url})
}
