package operate

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/config"
)

// The limits for the journal of each unit.
const (
	journalLines   = "20000"
	journalTimeout = time.Minute
)

var journalUnits = []string{"floeberg", "floeberg-worker", "floeberg-proxy", "haproxy", "keepalived"}

// queryString matches the query string of a URL. HAProxy logs query strings, and a sign-in's query string contains an authorization code.
var queryString = regexp.MustCompile(`\?[^\s"]+`)

// localJournal returns the logs of this machine's services. If floeberg is not installed on the machine, the result has no logs. The command
// reads the logs itself. If it asked the node instead, the node would need access to the journal of the whole system.
func localJournal(ctx context.Context) management.NodeSupport {
	host, _ := os.Hostname() // it only names the directory
	journal := management.NodeSupport{Node: "journal-" + host}
	_, errConfig := os.Stat(filepath.Dir(config.InstalledFile))
	_, errSystemd := os.Stat("/run/systemd/system")
	if errConfig != nil || errSystemd != nil {
		return journal
	}
	if os.Geteuid() != 0 { // journalctl would succeed with only the user's own entries
		journal.Missing = []management.MissingSupport{{Reason: "run the command as root to include the journal"}}
		return journal
	}
	for _, unit := range journalUnits {
		name := unit + ".txt"
		text, err := readJournal(ctx, unit)
		if err != nil {
			journal.Missing = append(journal.Missing, management.MissingSupport{Name: name, Reason: err.Error()})
		} else if len(text) > 0 {
			journal.Files = append(journal.Files, management.SupportFile{Name: name, Data: text})
		}
	}
	return journal
}

// readJournal returns the last lines of a systemd unit's journal, including lines from earlier boots. It hides the query strings of URLs.
func readJournal(ctx context.Context, unit string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "journalctl", "--unit="+unit, "--lines="+journalLines, "--output=short-iso-precise", "--utc", "--quiet", "--no-pager")
	cmd.Stderr = &stderr
	text, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("journalctl: %w: %s", err, strings.TrimSpace(stderr.String()))
	}
	return queryString.ReplaceAllLiteral(text, []byte("?"+config.Hidden)), nil
}
