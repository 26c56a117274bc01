package app_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
)

const firstWarehouse = "/management/v1/warehouses/default"

func (n *node) awaitText(t *testing.T, path, text string) {
	t.Helper()
	await.True(t, text+" in "+path, func() bool {
		_, got := n.try(t, "GET", path, "")
		return strings.Contains(got, text)
	})
}

func TestFirstWarehouseMovesOnlyWhileEmpty(t *testing.T) {
	t.Parallel()
	dir, root := t.TempDir(), t.TempDir()
	unusable := filepath.Join(t.TempDir(), "file")
	write(t, unusable, nil)
	n := start(t, dir, flags{"auth": "off", "warehouse": unusable})
	n.awaitText(t, firstWarehouse, unusable)
	restart := func(setting string) {
		n.stop(t)
		n = startReady(t, dir, flags{"auth": "off", "warehouse": setting})
	}
	restart(t.TempDir())
	n.must(t, 200, "POST", namespaces, `{"namespace":["a"]}`)
	n.must(t, 200, "POST", namespaces, `{"namespace":["a","b"]}`)
	restart(root)
	n.awaitText(t, firstWarehouse, root)
	restart("") // no setting
	const tables = namespaces + "/a%1Fb/tables"
	if got := n.must(t, 200, "POST", tables, table); !strings.Contains(got, root+"/a/b/") {
		t.Fatal(got)
	}
	stays := func() {
		restart(t.TempDir())
		n.awaitText(t, "/management/v1/cluster", "keeps its tables in file://"+root+": it has tables")
	}
	stays()
	n.must(t, 204, "DELETE", tables+"/floes?purgeRequested=true", "")
	stays() // only history has the table
	n.awaitProblems(t, "warehouse-misplaced")
	restart(root)
	n.awaitProblems(t, "-warehouse-misplaced")
}

func TestFirstWarehouseMovesWhenAllMembersAgree(t *testing.T) {
	t.Parallel()
	old, root, seed := t.TempDir(), t.TempDir(), port.Address(t)
	first := startReady(t, t.TempDir(), flags{"auth": "off", "warehouse": old, "gossip-listen": seed, "cluster-listen": port.Address(t)})
	second := startReady(t, t.TempDir(), flags{"auth": "off", "warehouse": root, "node-id": "n2", "join": seed, "nonvoter": "true"})
	first.awaitText(t, "/management/v1/cluster", "start node n1 with this --warehouse")
	second.awaitText(t, firstWarehouse, old)
	first.stop(t)
	first.set["warehouse"] = root
	startReady(t, first.dir, first.set)
	second.awaitText(t, firstWarehouse, root)
}
