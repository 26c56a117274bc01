package ui_test

import (
	"net/http"
	"testing"
)

func TestBreakGlassIsNoWarehouse(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/audit"] = `{"records":[{"event":"decision","decision":"allow","action":"ManagePolicies","resource":{"kind":"PolicySet"},"policies":["break-glass"]}]}`
	wantText(t, get(t, a, "/ui/audit"), http.StatusOK, `href="/ui/policies">break-glass<`)
}
