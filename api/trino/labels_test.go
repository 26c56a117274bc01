package trino_test

import (
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
)

func TestLabelsHideTablesAndMaskColumns(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	pii := map[string]string{"pii": "yes"}
	l.Log.Put(t, state.LabelsKey("default", []string{"sales"}, "orders"), &state.Labels{Object: pii})
	l.Log.Put(t, state.LabelsKey("default", []string{"sales"}, "items"), &state.Labels{Fields: map[int32]*state.FieldLabels{2: {Labels: pii}}})
	l.PutPolicies("default", policies+`
forbid (principal in Floeberg::Group::"analysts", action, resource) when { resource has labels && resource.labels.contains("pii") };
@column_mask("{\"labels\":{\"pii\":\"mask-to-fixed-value\"}}")
permit (principal in Floeberg::Group::"analysts", action == Floeberg::Action::"LoadTable", resource in Floeberg::Namespace::"default/sales");`)
	l.only("eve root", "SelectFromColumns", on("lake/sales/orders"))
	same(t, l.masks("ann", "lake/sales/items", "id bigint", "region varchar", "salary integer"), "region: 'XXXXXXXX'")
	names := []string{"lake/sales/orders", "lake/sales/items"}
	for i := range 50 {
		names = append(names, fmt.Sprint("lake/sales/gone", i))
	}
	same(t, l.visible("ann", "FilterTables", names...), "lake/sales/items")
}
