package apply_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestOwnerOfANamespaceAppliesManyTableSections(t *testing.T) {
	t.Parallel()
	n := startServer(t)
	n.RunAll(t, "namespace create sales", "namespace create hr", "grant own sales --to group:sales")
	owner := n.withNewKey(t, "sales-ci", "sales")
	var sections strings.Builder
	for i := range 10 {
		n.createContacts(t, "sales", fmt.Sprint("t", i))
		fmt.Fprintf(&sections, "[table.default.\"sales.t%d\"]\nread = [\"group:team%d\"]\n", i, i)
	}
	owner.apply(t, clitest.ExitDone, sections.String(), "", "made 10 changes")

	var sent sync.Map
	counted := owner.behind(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if _, twice := sent.LoadOrStore(r.URL.String(), true); twice || strings.HasPrefix(r.URL.Path, "/v1/default/") {
			t.Errorf("needless request: %s", r.URL)
		}
		node.ServeHTTP(w, r)
	})
	counted.apply(t, clitest.ExitDone, sections.String(), "--dry-run", "no changes")

	// The sections are read concurrently, but the error is that of the first one.
	for i := range 10 {
		fmt.Fprintf(&sections, "[table.default.\"hr.t%d\"]\n", i)
	}
	owner.unchanging(t).apply(t, clitest.ExitFailed, sections.String(), "", `you may not see all grants of [table.default."hr.t0"]`)
}
