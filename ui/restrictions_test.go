package ui_test

import (
	"net/http"
	"net/url"
	"testing"
)

func TestOwnerManagesMasksAndFilters(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("own", "key:olga", "sales")
	n.grant("read", "key:ann", "sales")
	for _, access := range []string{salesAccess, ordersAccess} {
		wantNoText(t, n.open("ann", access), "Masks and row filters")
		masks := n.linkTo(n.open("olga", access), "Masks and row filters")
		filters := n.linkTo(n.open("olga", masks), "New row filter")
		wantText(t, n.submit("olga", masks, url.Values{"column": {"id"}, "for": {"<b>"}}), http.StatusOK, "write group:NAME", `value="&lt;b&gt;"`)
		mask := url.Values{"column": {"id"}, "for": {"key:ann, group:analysts"}}
		wantWords(t, n.submit("ann", masks, mask), "ManageGrants")
		wantWords(t, n.submit("olga", masks, url.Values{"column": {"id"}, "preview": {"yes"}}), "Nothing was changed", "sales.eu.orders", "no shared Trino", "No masks or row filters")
		wantWords(t, n.submit("olga", masks, mask), "The mask applies", "for group:analysts, key:ann", "sales.eu.orders", "direct access: ann")
		wantWords(t, n.submit("olga", masks, mask), "already exists")
		wantWords(t, n.submit("olga", filters, url.Values{"column": {"id"}, "values": {"1, 2"}, "for": {"key:ann"}}), "The filter applies", "SHOW STATS")
		for _, noun := range []string{"mask", "filter"} {
			drop := n.linkTo(n.open("olga", masks), "Drop "+noun+" on id")
			wantWords(t, n.open("olga", drop), "sees the hidden data")
			wantWords(t, n.submit("olga", drop, url.Values{}), "The "+noun+" was dropped.")
			wantWords(t, n.submit("olga", drop, url.Values{}), "Nothing was dropped")
		}
		wantWords(t, n.open("olga", masks), "No masks or row filters")
	}
}
