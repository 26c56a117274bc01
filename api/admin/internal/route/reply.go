package route

import (
	"time"

	"github.com/floeberg/floeberg/api/serve"
)

// JSONReply returns a reply with a value, or the error.
func JSONReply[T any](value T, err error) (*serve.Reply, error) {
	if err != nil {
		return nil, err
	}
	return serve.JSON(0, value)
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
