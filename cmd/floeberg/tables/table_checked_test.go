package tables_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/rowstest"
)

func TestStatusHasTheTimeOfTheLastCheck(t *testing.T) {
	t.Parallel()
	const status = "/management/v1/warehouses/default/namespaces/a/tables/t/properties?status=true"
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a --property floeberg.maintenance=off")
	tableWithRows(t, n, "t", "", rowstest.Row{})
	for _, step := range []struct{ flags, want string }{
		{"--dry-run", `"checked_at":null`}, {"--only compact", `"checked_at":null`}, {"--only orphans", `"checked_at":"`},
	} {
		n.Expect(t, clitest.ExitDone, "table maintain a.t "+step.flags)
		if _, body := clitest.Request(t, clitest.AdminKey, http.MethodGet, n.URL+status, ""); !strings.Contains(body, step.want) {
			t.Errorf("after %s, the status is %s", step.flags, body)
		}
	}
}
