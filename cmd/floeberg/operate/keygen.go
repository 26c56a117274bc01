package operate

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/secret"
	"github.com/floeberg/floeberg/ops/backup"
)

// keygen describes a command that creates a key file.
type keygen struct {
	short, long string
	// idField is the name of the key's public id in the output.
	idField string
	create  func() (key, id string, err error)
}

func keygenCommand(k keygen) *cobra.Command {
	cmd := &cobra.Command{Use: "keygen --out FILE", Short: k.short, Long: k.long, Args: cli.NoArgs}
	cli.HideFlags(cmd, "addr", "key", "timeout", "warehouse")
	out := cmd.Flags().String("out", "", "file to create, with mode 0600; an existing file is not overwritten")
	cli.RunLocally(cmd, func(_ *cobra.Command, p *cli.Printer, _ []string) error {
		if *out == "" {
			return cli.Usagef("--out is required: the file for the key")
		}
		*out = usertext.Path(*out)
		key, id, err := k.create()
		if err != nil {
			return err
		}
		if err := disk.WriteSecret(*out, key); errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("%s exists and is not overwritten: name another file, or move it away", *out)
		} else if err != nil {
			return err
		}
		return p.Print(map[string]string{"file": *out, k.idField: id}, func(w io.Writer) error {
			return cli.WriteFields(w, []cli.Field{{"file", *out}, {k.idField, id}, {"next", cli.RenewRecoveryFile}})
		})
	})
	return cmd
}

func backupKeygenCommand() *cobra.Command {
	return keygenCommand(keygen{
		short: "Create a backup key, for --backup-key",
		long: `Create a backup key, which encrypts backups, in the format of age-keygen. The nodes need the
file to check the backups that they write. A restore needs it too, so keep a copy apart from
the backups. To let a node write backups but not read them, give it a file with only the
public key (the recipient), which begins with age1.`,
		idField: "recipient", create: backup.NewKey,
	})
}

func secretKeygenCommand() *cobra.Command {
	return keygenCommand(keygen{
		short: "Create a secret key, for --secret-key",
		long: `Create a secret key, 32 random bytes in base64. All nodes need the same key, and so does
the restore of a backup: keep a copy apart from the nodes and the backups. Without the key,
the stored secrets can't be decrypted.`,
		idField: "name", create: func() (key, name string, err error) {
			key, name = secret.NewKey()
			return key, name, nil
		},
	})
}
