package rest

import (
	"errors"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/ledger"
)

// page parses the query parameters pageToken and pageSize of a listing.
func page(c *serve.Call) (ledger.Page, error) {
	p := ledger.Page{Paged: c.Query.Has("pageToken"), Token: c.Query.Get("pageToken")}
	if !c.Query.Has("pageSize") {
		return p, nil
	}
	text := c.Query.Get("pageSize")
	size, err := strconv.ParseInt(text, 10, 32)
	switch {
	case errors.Is(err, strconv.ErrRange) && size > 0:
		// The page size is only an upper bound, so a number that overflows is accepted. ParseInt has returned the largest int32 for it.
	case err != nil || size < 1:
		return p, serve.BadRequest("Invalid query: pageSize must be a positive number, not %q", text)
	}
	p.Size = int(size)
	return p, nil
}

// refsOnly reports whether the client asks only for the snapshots that a branch or tag refers to.
func refsOnly(c *serve.Call) (bool, error) {
	if !c.Query.Has("snapshots") {
		return false, nil
	}
	switch mode := c.Query.Get("snapshots"); strings.ToLower(mode) {
	case "all":
		return false, nil
	case "refs":
		return true, nil
	default:
		return false, serve.BadRequest("Invalid query: snapshots must be all or refs, not %q", mode)
	}
}

// purgeRequested reports whether the table's files must be deleted too. It also accepts "True", which Python clients send.
func purgeRequested(c *serve.Call) (bool, error) {
	if !c.Query.Has("purgeRequested") {
		return false, nil
	}
	switch text := c.Query.Get("purgeRequested"); strings.ToLower(text) {
	case "true":
		return true, nil
	case "false":
		return false, nil
	default:
		return false, serve.BadRequest("Invalid query: purgeRequested must be true or false, not %q", text)
	}
}
