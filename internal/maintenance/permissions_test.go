package maintenance_test

import (
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

// seesAll is the catalog.Permissions of a writer that may see and undo all of the history.
type seesAll struct{ permit.Writer }

func (seesAll) Sees(catalog.ObjectVersion) (catalog.Visibility, error) { return catalog.Whole, nil }
func (seesAll) Prefilter(string) catalog.Prefilter                     { return catalog.Unfiltered }
func (seesAll) Loads(catalog.ObjectVersion) (bool, error)              { return true, nil }
func (seesAll) UndoDenial(*catalog.UndoStep) (string, error)           { return "", nil }
func (seesAll) TopNamespaces(string) ([]string, bool, error)           { return nil, true, nil }
