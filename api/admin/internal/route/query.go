package route

import (
	"strconv"
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/ledger"
)

// ParseSeconds converts a number of seconds to a duration. It returns nil if n is nil.
func ParseSeconds(field string, n *jsonbody.Integer, least jsonbody.Integer) (*time.Duration, error) {
	if n == nil {
		return nil, nil
	}
	const most = 1 << 33 // more than any allowed duration, and far from an overflow
	if *n < least || *n > most {
		return nil, jsonbody.Fault(field, "must be a number of seconds, %d or more and at most %d", least, int64(most))
	}
	d := time.Duration(*n) * time.Second
	return &d, nil
}

// WarehouseQuery is the query parameter that names a warehouse.
const WarehouseQuery = "warehouse"

// Page parses which part of a listing is requested. All listings here are paged.
func Page(c *serve.Call) (ledger.Page, error) {
	p := ledger.Page{Paged: true, Token: c.Query.Get("page_token")}
	if !c.Query.Has("page_size") {
		return p, nil
	}
	text := c.Query.Get("page_size")
	size, err := strconv.ParseInt(text, 10, 32)
	if err != nil || size < 1 {
		return p, serve.BadRequest("Invalid query: page_size must be a positive number, not %q", text)
	}
	p.Size = int(size)
	return p, nil
}

// BoolParam parses a parameter that is true or false; default false.
func BoolParam(c *serve.Call, name string) (bool, error) {
	switch given := c.Query.Get(name); given {
	case "", "false":
		return false, nil
	case "true":
		return true, nil
	default:
		return false, serve.BadRequest("Invalid query: %s must be true or false, not %q", name, given)
	}
}

// NumberParam parses an unsigned integer parameter, such as a version. It returns nil if the parameter is missing.
func NumberParam(c *serve.Call, name string) (*uint64, error) {
	if !c.Query.Has(name) {
		return nil, nil
	}
	number, err := strconv.ParseUint(c.Query.Get(name), 10, 64)
	if err != nil {
		return nil, serve.BadRequest("Invalid query: %s must be a number, not %q", name, c.Query.Get(name))
	}
	return &number, nil
}

// TimeParam parses a parameter that is a time, a date or an age, or returns the zero time
// if it is missing.
func TimeParam(c *serve.Call, name string) (time.Time, error) {
	text := c.Query.Get(name)
	if text == "" {
		return time.Time{}, nil
	}
	t, err := timetext.ParsePointInTime(text, time.Now())
	if err != nil {
		return t, serve.BadRequest("Invalid query: %s: %v", name, err)
	}
	return t, nil
}
