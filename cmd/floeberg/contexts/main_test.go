package contexts_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }
