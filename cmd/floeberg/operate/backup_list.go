package operate

import (
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// listedBackup is a backup in --output json.
type listedBackup struct {
	*management.Backup
	// ID is set even if the manifest can't be read.
	ID string `json:"id"`
	// Problem is the reason why the backup can't be restored, or nil if no problem is known.
	Problem *string `json:"problem"`
}

// abandonedText returns a note for an abandoned backup, or "" for any other backup. A backup is abandoned if the cluster was
// reverted to an earlier state and then started a new series of backups.
func abandonedText(m *management.Backup) string {
	if !m.Abandoned {
		return ""
	}
	return fmt.Sprintf("abandoned: of line %d, before a revert; restored only by its id", m.Line)
}

func backupListCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the backups, the newest first",
		Args:  cli.NoArgs,
	}
	cmd.RunE = cli.Connected(backupStoreFlags(cmd, connect), func(cmd *cobra.Command, s *backupStore, _ []string) error {
		found, err := s.List(cmd.Context())
		if err != nil {
			return err
		}
		list := []listedBackup{}
		rows := [][]string{}
		for _, m := range found.Backups {
			list = append(list, listedBackup{Backup: m, ID: m.ID})
			rows = append(rows, []string{m.ID, cli.TimeText(m.Time), strconv.FormatUint(m.Index, 10), cli.SizeText(m.Bytes), cli.YesNo(m.Encryption != nil), m.Node, m.ClusterID + m.Origin(), cli.OrDash(abandonedText(m))})
		}
		for _, d := range found.Damaged {
			list = append(list, listedBackup{ID: d.ID, Problem: &d.Problem})
			rows = append(rows, []string{d.ID, "-", "-", "-", "-", "-", "-", d.Problem})
		}
		return s.Print(list, func(w io.Writer) error {
			return cli.WriteTable(w, []string{"ID", "TIME", "INDEX", "SIZE", "ENCRYPTED", "NODE", "CLUSTER", "PROBLEM"}, rows)
		})
	})
	return cmd
}
