package maintenance_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

func TestPreviewsLimitHangingWorkers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		stores := func(context.Context, string) (*maintenance.Access, error) { return &maintenance.Access{}, nil }
		hang := func(ctx context.Context, _ worker.Node) error {
			<-ctx.Done()
			return ctx.Err()
		}
		previews, ended := maintenance.NewPreviews(stores, hang, 2), make(chan error)
		for range 2 { // The second round needs the slots of the first.
			for range 3 {
				go func() {
					_, err := previews.Read(t.Context(), &catalog.Table{}, nil, 1)
					ended <- err
				}()
			}
			for _, want := range []string{"busy with other previews", "within 20s", "within 20s"} {
				if got := ledger.MessageOf(<-ended); !strings.Contains(got, want) {
					t.Errorf("got %q, want %q", got, want)
				}
			}
		}
	})
}
