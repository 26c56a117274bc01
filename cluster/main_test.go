package cluster_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

func TestMain(m *testing.M) { clustertest.VerifyTestMain(m) }
