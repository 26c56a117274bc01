package app_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// A setting that differs between nodes is reported on all of them until it is the same again.
func TestSettingsThatDiffer(t *testing.T) {
	t.Parallel()
	nodes := threeNodes(t, flags{"bootstrap-key": adminKey, "verify-metadata": "on", "s3-endpoint": "http://user:planted-password@127.0.0.1:1"})
	restart := func(i int, changed flags) {
		t.Helper()
		set := maps.Clone(nodes[i].set)
		maps.Copy(set, changed)
		nodes[i].stop(t)
		nodes[i] = startReady(t, nodes[i].dir, set)
	}
	// get waits for a good response, because a busy machine can cause an election.
	get := func(i int, path string) (response string) {
		t.Helper()
		await.True(t, path+" to answer", func() bool {
			var code int
			code, response = nodes[i].try(t, "GET", path, "")
			return code == 200
		})
		return response
	}
	status := func(i int) string { return get(i, "/management/v1/cluster") }
	awaitAll := func(differ bool) {
		t.Helper()
		for i := range nodes {
			await.True(t, fmt.Sprintf("%s to find differences: %v", nodes[i].dir, differ), func() bool {
				return strings.Contains(get(i, "/ready"), "settings differ") == differ && strings.Contains(status(i), `"code":"settings-differ"`) == differ
			})
		}
	}
	awaitAll(false)

	restart(2, flags{
		"verify-metadata": "true", // equal to the other nodes' value
		"warehouse-name":  "south", "read-restrictions": "on", "s3-endpoint": "http://user:planted-password@127.0.0.1:2",
	})
	awaitAll(true)
	for i, n := range nodes {
		for _, want := range []string{
			"--warehouse-name differs (n1: default; n2: default; n3: south; fixed in the cluster: default)",
			"--read-restrictions differs (n1: off; n2: off; n3: on)", "--s3-endpoint differs (n1: http://(hidden)@127.0.0.1:1; n2: http://(hidden)@127.0.0.1:1; n3",
		} {
			// Poll, because the status omits a node that does not respond in time.
			await.True(t, want+" in the status", func() bool { return strings.Contains(status(i), want) })
			await.True(t, want+" in the log", func() bool { return strings.Contains(n.log.String(), want) })
		}
		if got := status(i) + n.log.String(); strings.Contains(got, "--verify-metadata differs") || strings.Contains(got, "planted") {
			t.Errorf("got %s", got)
		}
	}

	for i := range 2 { // a rolling change
		restart(i, flags{"read-restrictions": "on"})
	}
	restart(2, flags{"warehouse-name": "default", "s3-endpoint": nodes[0].set["s3-endpoint"]})
	awaitAll(false)
}
