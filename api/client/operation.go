package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
)

// Call calls an operation that has no request body. The response is nil after an error.
func Call[Response any](ctx context.Context, c *Client, op management.Operation[management.None, Response]) (*Response, error) {
	return Send(ctx, c, op, management.None{})
}

// Send calls an operation with a request body. The response is nil after an error.
func Send[Request, Response any](ctx context.Context, c *Client, op management.Operation[Request, Response], body Request) (*Response, error) {
	if op.Declaration.Change == "" {
		return SendOnce(ctx, c, uuid.New(), op, body)
	}
	return SendOnce(ctx, c, c.opts.NewKey(), op, body)
}

// SendOnce is like Send with a given Idempotency-Key, for a change that the caller may repeat.
func SendOnce[Request, Response any](ctx context.Context, c *Client, key uuid.UUID, op management.Operation[Request, Response], body Request) (*Response, error) {
	d := &op.Declaration
	path, err := c.operationPath(ctx, d, op.Arguments)
	if err != nil {
		return nil, err
	}
	r := &request{method: d.Method, path: path, query: op.Arguments.Query}
	if d.Method != http.MethodGet {
		r.key = key.String()
	}
	if d.Request != nil {
		if r.body, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	response := new(Response)
	var into any
	if d.Response != nil {
		into = response
	}
	if err := c.call(ctx, r, into); err != nil {
		return nil, err
	}
	return response, nil
}

// List yields all pages of an operation that has the parameter page_token. It ends after an error.
func List[Page any](ctx context.Context, c *Client, op management.Operation[management.None, Page]) iter.Seq2[*Page, error] {
	d := &op.Declaration
	path, err := c.operationPath(ctx, d, op.Arguments)
	if err = cmp.Or(err, checkParameter(d, "page_token")); err != nil {
		return func(yield func(*Page, error) bool) { yield(nil, err) }
	}
	return Pages(ctx, c, path, op.Arguments.Query, func(page *Page) string {
		return reflect.ValueOf(page).Elem().FieldByName("NextPageToken").String()
	})
}

// operationPath returns the escaped path of a call.
func (c *Client) operationPath(ctx context.Context, d *management.Declaration, args management.Arguments) (_ string, err error) {
	for name := range args.Query {
		if err := checkParameter(d, name); err != nil {
			return "", err
		}
	}
	unused, segments := args, strings.Split(d.Path, "/")
	namespace, last := args.Name, ""
	if n := len(namespace); n > 0 && (slices.Contains(segments, "{table}") || slices.Contains(segments, "{view}")) {
		namespace, last = namespace[:n-1], namespace[n-1]
	}
	for i, segment := range segments {
		var value string
		switch {
		case !strings.HasPrefix(segment, "{"):
			continue
		case segment == "{warehouse}" && args.Warehouse != nil:
			value, unused.Warehouse = *args.Warehouse, nil
		case segment == "{warehouse}":
			if value, err = c.Warehouse(ctx); err != nil {
				return "", err
			}
		case segment == "{namespace}":
			value, unused.Name = strings.Join(namespace, defaultSeparator), nil
		case segment == "{table}", segment == "{view}":
			value = last
		default:
			value, unused.ID = args.ID, ""
		}
		if value == "" {
			return "", &missingArgumentError{operation: d.ID, parameter: strings.Trim(segment, "{}")}
		}
		segments[i] = Segment(value)
	}
	// Refuse an unused argument. If it were ignored, a change could affect more objects than the caller intends.
	if unused.Warehouse != nil || len(unused.Name) > 0 || unused.ID != "" {
		return "", fmt.Errorf("%s: the path %s has no parameter for an argument of In, Of or At", d.ID, d.Path)
	}
	return strings.Join(segments, "/"), nil
}

func checkParameter(d *management.Declaration, name string) error {
	if !slices.ContainsFunc(d.Query, func(p management.Parameter) bool { return p.Name == name }) {
		return fmt.Errorf("%s has no query parameter %q", d.ID, name)
	}
	return nil
}

// missingArgumentError reports an empty path parameter. It matches os.ErrInvalid.
type missingArgumentError struct{ operation, parameter string }

func (e *missingArgumentError) Error() string {
	return fmt.Sprintf("%s: the %s is missing", e.operation, e.parameter)
}

func (e *missingArgumentError) Unwrap() error { return os.ErrInvalid }
