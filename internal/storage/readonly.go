package storage

import (
	"fmt"
	"slices"
)

var errReadOnly = fmt.Errorf("%w: this cluster has read-only access; %w", ErrDenied, ErrNotWritten)

// readOperations are the operations that a read-only store allows.
var readOperations = []string{"get", "exists", "list", "download"}

// IsReadOnly reports whether the store refuses all changes now.
func (c Config) IsReadOnly() bool { return c.ReadOnly != nil && c.ReadOnly() }

func (f *router) checkAllowed(operation string) error {
	if !slices.Contains(readOperations, operation) && f.readOnly() {
		return fmt.Errorf("%s: %w", operation, errReadOnly)
	}
	return nil
}
