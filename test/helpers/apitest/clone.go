package apitest

import (
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/test/helpers/clonetest"
)

// Clone clones the current snapshot of a table in the warehouse "default" into "other", under the same name. It checks no permission.
func (s *Site) Clone(path ...string) *catalog.Table {
	s.T.Helper()
	return clonetest.Clone(s.T, s.Catalog(), "default", "other", catalog.Path(path).Identifier())
}
