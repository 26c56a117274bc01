package route

import (
	"encoding/json"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
)

// Reply is a serve.Reply with a body of type T.
type Reply[T any] serve.Reply

// JSON returns a reply with a body. Index is the log index of the state that the body shows, or 0.
func JSON[T any](index uint64, body T) (*Reply[T], error) {
	reply, err := serve.JSON(index, body)
	return (*Reply[T])(reply), err
}

// JSONReply returns err if it is not nil, and otherwise a reply with the body and no log index.
func JSONReply[T any](body *T, err error) (*Reply[T], error) {
	if err != nil {
		return nil, err
	}
	reply, err := serve.JSON(0, body)
	return (*Reply[T])(reply), err
}

// RawJSON returns the reply of an operation that declares no schema for its response.
func RawJSON(body any) (*Reply[json.RawMessage], error) {
	reply, err := serve.JSON(0, body)
	return (*Reply[json.RawMessage])(reply), err
}

// NoContent returns err if it is not nil, and otherwise a reply without a body.
func NoContent(index uint64, err error) (*Reply[management.None], error) {
	reply, err := serve.NoContent(index, err)
	return (*Reply[management.None])(reply), err
}

// OptionalText returns nil for an empty text.
func OptionalText(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

// OptionalTime returns nil for the zero time.
func OptionalTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}
