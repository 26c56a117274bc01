package operate

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/app/backups"
)

// backupHelp explains that the backup commands can access backups in two ways: through a running cluster, or directly in a store.
const backupHelp = `These commands use the backup store of a running cluster (--backup-store of "serve").
With --from they read a store directly, also when no cluster is left:

  floeberg backup list --from s3://lake/backups --s3-region eu-central-1`

// BackupCommand returns "floeberg backup".
func BackupCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("backup", "Create, list, verify and restore backups of the catalog", backupHelp)
	cmd.AddCommand(
		backupCreateCommand(connect), backupListCommand(connect), backupShowCommand(connect), backupVerifyCommand(connect), backupRestoreCommand(connect), backupKeygenCommand(),
	)
	return cmd
}

// backupReader reads the backups of one cluster, either through a node or directly from the backup store.
type backupReader interface {
	List(ctx context.Context) (*management.BackupList, error)
	Show(ctx context.Context, id string) (*management.Backup, error)
	// Verify restores a backup into a temporary state and reports its progress.
	Verify(ctx context.Context, id string, progress func(phase string, done, total int64)) (*management.BackupOperation, error)
	Close()
}

// backupStore combines an open backup store with the printer for the command's output.
type backupStore struct {
	backupReader
	*cli.Printer
}

// backupStoreFlags adds --from and the settings of the store. The returned function opens the store that --from names. Without
// --from, it uses the running cluster's store.
func backupStoreFlags(cmd *cobra.Command, connect cli.Connect) func(cmd *cobra.Command) (*backupStore, error) {
	from := cmd.Flags().String("from", "", "read this store directly, such as s3://BUCKET/PATH or /DIR, and call no cluster")
	id := cmd.Flags().String("cluster-id", "", "with --from, use only the backups of this cluster; "+
		"required for the newest backup if the store has several clusters")
	load := cli.StoreFlags(cmd, from)
	return func(cmd *cobra.Command) (*backupStore, error) {
		r, err := connect(cmd)
		if err != nil {
			return nil, err
		}
		if *from == "" {
			return &backupStore{&remoteBackups{r}, r.Printer}, nil
		}
		r.Close() // no node is called
		cfg, err := load()
		if err != nil {
			return nil, err
		}
		s, err := backups.OpenReader(cmd.Context(), cfg, *id)
		if err != nil {
			return nil, err
		}
		return &backupStore{s, r.Printer}, nil
	}
}

func encryptedText(m *management.Backup) string {
	if m.Encryption == nil {
		return "no"
	}
	return m.Encryption.Method + " " + strings.Join(m.Encryption.Recipients, ", ")
}

func backupFields(m *management.Backup) []cli.Field {
	var members []string
	for _, member := range m.Members {
		role := "nonvoter"
		if member.Voter {
			role = "voter"
		}
		members = append(members, fmt.Sprintf("%s (%s, %s)", member.ID, role, member.Address))
	}
	fields := []cli.Field{
		{"id", m.ID}, {"cluster", m.ClusterID + m.Origin()}, {"time", cli.TimeText(m.Time)}, {"index", strconv.FormatUint(m.Index, 10)},
		{"term", strconv.FormatUint(m.Term, 10)}, {"revision", strconv.FormatUint(m.Revision, 10)}, {"state checksum", m.StateChecksum},
		{"members", strings.Join(members, ", ")}, {"object", m.Object}, {"size", cli.SizeText(m.Bytes)}, {"sha-256", m.SHA256},
		{"encrypted", encryptedText(m)}, {"written by", cmp.Or(m.Node, "-") + ", version " + cmp.Or(m.Version, "-")}, {"created", cli.TimeText(m.CreatedAt)},
	}
	if m.Abandoned {
		fields = append(fields, cli.Field{"problem", abandonedText(m)})
	}
	return fields
}
