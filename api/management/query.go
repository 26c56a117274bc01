package management

import (
	"strconv"
	"time"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/ledger"
)

// jsonReply returns a reply with a value, or the error.
func jsonReply[T any](value T, err error) (*serve.Reply, error) {
	if err != nil {
		return nil, err
	}
	return serve.JSON(0, value)
}

// page parses which part of a listing is requested. All listings here are paged.
func page(c *serve.Call) (ledger.Page, error) {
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

// boolParam parses a parameter that is true or false; default false.
func boolParam(c *serve.Call, name string) (bool, error) {
	switch given := c.Query.Get(name); given {
	case "", "false":
		return false, nil
	case "true":
		return true, nil
	default:
		return false, serve.BadRequest("Invalid query: %s must be true or false, not %q", name, given)
	}
}

// numberParam parses a parameter that is a version or a generation, or returns nil if it is
// missing.
func numberParam(c *serve.Call, name string) (*uint64, error) {
	if !c.Query.Has(name) {
		return nil, nil
	}
	number, err := strconv.ParseUint(c.Query.Get(name), 10, 64)
	if err != nil {
		return nil, serve.BadRequest("Invalid query: %s must be a number, not %q", name, c.Query.Get(name))
	}
	return &number, nil
}

// timeParam parses a parameter that is a time, a date or an age, or returns the zero time
// if it is missing.
func timeParam(c *serve.Call, name string) (time.Time, error) {
	text := c.Query.Get(name)
	if text == "" {
		return time.Time{}, nil
	}
	t, err := timetext.ParseMoment(text, time.Now())
	if err != nil {
		return t, serve.BadRequest("Invalid query: %s: %v", name, err)
	}
	return t, nil
}
