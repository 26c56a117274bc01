//go:build !linux

package local

import (
	"errors"
	"os"
)

func openBeneath(int, string, int) (*os.File, error) { return nil, errors.ErrUnsupported }
