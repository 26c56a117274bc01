package api_test

import (
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

func TestNewestSnapshots(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	first, second, third := l.append("n.t", "main"), l.append("n.t", "main"), l.append("n.t", "main")
	const path = ownPath + "/namespaces/n/tables/t/snapshots?limit="
	list := apitest.Decode[management.SnapshotList](t, l.do(200, "GET", path+"2", nil))
	if s := list.Snapshots; list.Total != 3 || len(s) != 2 || s[0].ID != third || s[1].ID != second || *s[1].ParentID != first || s[0].Summary["operation"] != "append" {
		t.Errorf("%+v", list)
	}
	for _, limit := range []string{"0", "1001", "x"} {
		l.refused(400, "from 1 to 1000", "GET", path+limit, nil)
	}
}
