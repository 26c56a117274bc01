package node

import (
	"regexp"
	"strconv"
	"testing"

	"github.com/floeberg/floeberg/internal/app/dev"
)

// Each node of a dev cluster uses its own block of 100 ports. The second cluster in the help text must start above all blocks
// of the first.
func TestSecondDevClusterOfTheHelpHasItsOwnPorts(t *testing.T) {
	t.Parallel()
	cmd := DevCommand()
	first, _ := strconv.Atoi(cmd.Flag("port").DefValue)
	second, _ := strconv.Atoi(regexp.MustCompile(`dev --port (\d+)`).FindStringSubmatch(cmd.Long)[1])
	if second < first+100*dev.MaxNodes {
		t.Errorf("port %d is among those of a cluster at port %d", second, first)
	}
}
