//go:build integration || long_cluster

package ui_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/long"
)

func TestAccessListsManyHoldersInParts(t *testing.T) {
	t.Parallel()
	n, count := newNode(t), long.Size(60, 2000)
	var want, got []string
	for i := range count {
		want = append(want, fmt.Sprintf("team%04d", i))
		n.GiveKey(fmt.Sprintf("idle%04d", i), "nobody")
		n.grant("read", "group:"+want[i], "sales")
	}
	for next := salesAccess; next != ""; {
		w := n.open("admin", next)
		wantWords(t, w, "The list shows only a part")
		wantNoText(t, withoutSuggestions(w), "idle")
		for _, name := range regexp.MustCompile(`<bdi>(team\d+)</bdi> *</th>`).FindAllStringSubmatch(w.Body.String(), -1) {
			got = append(got, name[1])
		}
		if next = ""; strings.Contains(w.Body.String(), ">More<") {
			next = n.linkTo(w, "More")
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the pages have %v", got)
	}
	begun := time.Now()
	found := n.open("admin", salesAccess+"&name=KEY:")
	t.Logf("a page that tests %d keys takes %v", count, time.Since(begun))
	wantWords(t, found, "Origin | admin id-admin | key | own |")
}
