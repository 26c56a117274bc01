package rest

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
)

// etag returns the ETag of a table, as this client sees the table. The ETag also changes if the read restrictions in the response change.
// Those restrictions depend only on the table's metadata version and on the client's masks and filters, and the ETag includes both. The
// parameter access identifies the file access that the response grants.
func etag(c *serve.Call, t *catalog.Table, refsOnly bool, reading serve.Reading, access string) string {
	what := "all"
	if refsOnly {
		what = "refs"
	}
	what += reading.Identity() + access
	return tag(c, t, what)
}

// viewTag returns the ETag of a view.
func viewTag(c *serve.Call, v *catalog.View) string {
	return tag(c, v, "view")
}

// tag hashes the inputs of a response that are equal on all nodes:
//   - the warehouse and its settings
//   - the table or view, with its metadata version and labels
//   - the requested part and the access delegation
//   - the principal and its groups
//
// Two principals never share an ETag, because they may get different credentials or columns.
func tag(c *serve.Call, t *catalog.Table, what string) string {
	all := make([]byte, 0, 512)
	addNumber := func(n uint64) { all = binary.BigEndian.AppendUint64(all, n) }
	addText := func(text string) {
		addNumber(uint64(len(text)))
		all = append(all, text...)
	}
	addText(c.Warehouse)
	addNumber(t.WarehouseRevision)
	addText(string(t.ID))
	addNumber(t.Revision)
	addText(what)
	addText(c.Principal.ID)
	if name := c.Principal.VerifiedName; name != "" {
		addText(name)
	}
	addText(c.Principal.Tenant)
	addNumber(uint64(len(c.Principal.Groups)))
	groups := slices.Clone(c.Principal.Groups)
	slices.Sort(groups)
	for _, group := range groups {
		addText(group)
	}
	for _, way := range accessDelegation(c.Request.Header) {
		addText(string(way))
	}
	if t.Labels.Revision != 0 {
		addNumber(t.Labels.Revision)
	}
	if t.PastRevision != 0 {
		addText(string(catalog.AtRevision(t.PastRevision)))
	}
	if t.TodayRevision != 0 {
		addNumber(t.TodayRevision)
	}
	sum := sha256.Sum256(all)
	return `"` + hex.EncodeToString(sum[:16]) + `"`
}

// document returns the cache key for a table's metadata. The key is empty if the metadata was read from a file, because such
// metadata has no revision.
func document(t *catalog.Table, refsOnly bool) serve.Document {
	if t.Revision == 0 {
		return serve.Document{}
	}
	name := string(t.ID)
	if refsOnly {
		name += "refs"
	}
	return serve.Document{Name: name, Revision: t.Revision}
}
