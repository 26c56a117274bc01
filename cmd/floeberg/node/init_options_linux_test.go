package node

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/output"
)

// The dialog of init repeats a prompt after an invalid input. The test calls only the dialog, because the whole command would install floeberg
// on this machine.
func TestInitAsksAgain(t *testing.T) {
	t.Parallel()
	person, binary := output.OpenTerminal(t)
	fmt.Fprint(person, "\nhttps://catalog\ncatalog\n", "10.0.0.10/24\n\n", "/srv/lake\ns3://lake/tables\n", "s3://lake\ns3://backups\n",
		"minio:9000\nhttps://minio\n", t.TempDir()+"/missing\n\n", "\n", "\x04")
	cmd, screen := InitCommand(), &output.Buffer{}
	cmd.SetIn(binary)
	cmd.SetErr(screen)
	c, err := describeCluster(cmd, false)
	want := map[string]string{"proxy-name": "catalog", "warehouse": "s3://lake/tables", "snapshot-store": "s3://backups", "s3-endpoint": "https://minio"}
	if err != nil || !maps.Equal(c.Settings, want) || len(c.Files) > 0 || !strings.Contains(screen.String(), "overlap") {
		t.Errorf("got %v, %v after:\n%s", c, err, screen)
	}
}
