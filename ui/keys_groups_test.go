package ui_test

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/google/uuid"
)

// newFormID returns the hidden field with the id of a new form.
func newFormID() []string { return []string{uuid.Must(uuid.NewV7()).String()} }

func TestKeyWithoutGroups(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	wantWords(t, n.submit("admin", "/ui/keys/new", url.Values{"form": newFormID(), "name": {"etl"}}), "Copy the new key now", "Groups: –")
}

func TestGroupsOfKeyChange(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.GiveKey("ann", "analysts", "crew")
	page := n.linkTo(n.open("admin", "/ui/keys"), "Groups: “ann” (id-ann)")
	wantText(t, n.open("admin", page), http.StatusOK, `value="analysts, crew"`)
	wantWords(t, n.submit("admin", page, url.Values{"groups": {"raeder"}}), `did you mean "reader"`, "The groups are correct")
	n.GiveKey("ann", "analysts", "crew", "meanwhile")
	done := n.submit("admin", page, url.Values{"groups": {"reader, crew"}})
	wantWords(t, done, "The key has its new groups")
	wantWords(t, n.open("admin", n.linkTo(done, "Continue")), "id-ann | crew, meanwhile, reader |")
	wantText(t, n.open("ann", ordersPage), http.StatusOK)
}

func TestKeyFormOffersForceOnlyForSimilarGroups(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	const checkbox = "The groups are correct"
	wantWords(t, n.submit("admin", "/ui/keys/new", url.Values{"form": newFormID(), "name": {"etl"}, "groups": {"raeder"}}), checkbox)

	// This error quotes the invalid group, so its text contains the word "force". The form must still not offer the checkbox.
	refused := n.submit("admin", "/ui/keys/new", url.Values{"form": newFormID(), "name": {"etl"}, "groups": {"sales\x01force"}})
	wantWords(t, refused, "Invalid key")
	wantNoText(t, refused, checkbox)
}
