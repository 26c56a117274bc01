package access_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestRefusedPurgeAndUndoNameTheGrant(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	analyst := n.WithNewKey(t, "ann", "analysts")
	n.RunAll(t, "namespace create sales", "grant read sales --to group:analysts")
	n.CreateTable(t, "sales", "orders")
	analyst.Expect(t, clitest.ExitFailed, "table drop sales.orders --purge --now --yes", "DropTable", "the grant own on table sales.orders")

	before := n.NewestPointInTime(t)
	n.RunAll(t, "table rename sales.orders sales.old")
	analyst.Expect(t, clitest.ExitFailed, "undo sales --to "+before+" --yes", "You lack the permission", "the grant write on namespace sales")
}
