package folders

import (
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/fsmtest"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

func TestTallyWarnsOfMoreFoldersThanACredentialReaches(t *testing.T) {
	t.Parallel()
	log := fsmtest.NewLog(t)
	v, err := log.State()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	for _, tc := range []struct {
		root    string
		folders int
		warns   bool
	}{
		{"s3://lake/wh", 9, false}, {"s3://lake/wh", 10, true}, {"s3://lake/" + strings.Repeat("x", 200), 3, true},
		{"abfss://lake@account.dfs.core.windows.net/wh", 1, true}, {"file:///wh", 20, false},
	} {
		rec := &state.Table{Id: []byte{1}, Location: tc.root + "/t"}
		index := NewIndex(&ledger.Plan{View: v}, &Warehouse{Name: "default", Root: tc.root})
		index.SetPermissions(permit.Writer{})
		tally := index.SetOf(nil, "t", rec).Tally(Folders{{Location: rec.Location}})
		for i := range tc.folders {
			tally.Count(fmt.Sprintf("%s/%d/file", tc.root, i))
		}
		if found, warnings, err := tally.Folders(); err != nil || len(found) != tc.folders || (len(warnings) > 0) != tc.warns {
			t.Errorf("%+v: %d folders, %q, %v", tc, len(found), warnings, err)
		}
	}
}
