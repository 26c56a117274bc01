package app_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// Stopped nodes leave no goroutines.
func TestMain(m *testing.M) { clustertest.VerifyTestMain(m) }
