package node

import (
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/install"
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

func TestInitAsksForMaintenance(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		typed, flag                string
		isPiped, isRepeated, asked bool
		want                       string
	}{
		"yes":          {typed: "y\n", asked: true, want: "all"},
		"default":      {typed: "\n", asked: true},
		"--yes":        {typed: "y\n", flag: "--yes"},
		"no terminal":  {typed: "y\n", isPiped: true},
		"repeated run": {typed: "y\n", isRepeated: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			person, binary := output.OpenTerminal(t)
			fmt.Fprint(person, tc.typed)
			cmd, screen, machine := &cobra.Command{}, &output.Buffer{}, &install.Machine{Root: t.TempDir()}
			confirm := cli.AskAtTerminal(cmd)
			cmd.SetErr(screen)
			cmd.SetIn(binary)
			if tc.isPiped {
				cmd.SetIn(strings.NewReader(tc.typed))
			}
			err := cmd.ParseFlags(strings.Fields(tc.flag))
			if err == nil && tc.isRepeated {
				err = os.CopyFS(machine.Root, fstest.MapFS{"etc/floeberg/install.json": {}})
			}
			if err != nil {
				t.Fatal(err)
			}
			c := install.Cluster{Settings: map[string]string{}}
			askForMaintenance(cmd, confirm, machine, c)
			if got := c.Settings["warehouse-maintenance"]; got != tc.want || strings.Contains(screen.String(), "expire after five days") != tc.asked {
				t.Errorf("got %q after:\n%s", got, screen)
			}
		})
	}
}
