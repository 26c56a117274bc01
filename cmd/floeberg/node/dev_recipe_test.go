package node

import (
	"regexp"
	"strconv"
	"testing"

	"github.com/floeberg/floeberg/internal/app/dev"
)

// The help text of "floeberg dev" has an example that starts a second cluster. Each node of a dev cluster uses its own block of 100 ports, so
// the example's port must be above all blocks of the first cluster.
func TestSecondDevClusterOfTheHelpHasItsOwnPorts(t *testing.T) {
	t.Parallel()
	cmd := DevCommand()
	first, _ := strconv.Atoi(cmd.Flag("port").DefValue)
	second, _ := strconv.Atoi(regexp.MustCompile(`dev --port (\d+)`).FindStringSubmatch(cmd.Long)[1])
	if second < first+100*dev.MaxNodes {
		t.Errorf("port %d is among those of a cluster at port %d", second, first)
	}
}
