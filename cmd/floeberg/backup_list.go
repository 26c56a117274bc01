package main

import (
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
)

// listedBackup is a backup in --output json.
type listedBackup struct {
	*management.Backup
	// ID is set even if the manifest can't be read.
	ID string `json:"id"`
	// Problem is the reason why it can't be restored, if one is known.
	Problem *string `json:"problem"`
}

// abandonedText returns "" for a backup of the current line.
func abandonedText(m *management.Backup) string {
	if !m.Abandoned {
		return ""
	}
	return fmt.Sprintf("abandoned: of line %d, before a revert; restored only by its id", m.Line)
}

func backupListCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the backups, the newest first",
		Args:  noArgs,
	}
	cmd.RunE = connected(backupStoreFlags(cmd, connect), func(cmd *cobra.Command, s *backupStore, _ []string) error {
		found, err := s.List(cmd.Context())
		if err != nil {
			return err
		}
		list := []listedBackup{}
		rows := [][]string{}
		for _, m := range found.Backups {
			list = append(list, listedBackup{Backup: m, ID: m.ID})
			rows = append(rows, []string{m.ID, timeText(m.Time), strconv.FormatUint(m.Index, 10), sizeText(m.Bytes), yesNo(m.Encryption != nil), m.Node, m.ClusterID + m.Origin(), orDash(abandonedText(m))})
		}
		for _, d := range found.Damaged {
			list = append(list, listedBackup{ID: d.ID, Problem: &d.Problem})
			rows = append(rows, []string{d.ID, "-", "-", "-", "-", "-", "-", d.Problem})
		}
		return s.print(list, func(w io.Writer) error {
			return writeTable(w, []string{"ID", "TIME", "INDEX", "SIZE", "ENCRYPTED", "NODE", "CLUSTER", "PROBLEM"}, rows)
		})
	})
	return cmd
}
