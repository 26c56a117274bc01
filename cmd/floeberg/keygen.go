package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/internal/base/disk"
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

func keygenCommand(connect connect, k keygen) *cobra.Command {
	cmd := &cobra.Command{Use: "keygen --out FILE", Short: k.short, Long: k.long, Args: noArgs}
	hideFlags(cmd, "addr", "key", "timeout", "warehouse")
	out := cmd.Flags().String("out", "", "file to create, with mode 0600; an existing file is not overwritten")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *out == "" {
			return &usageError{errors.New("--out is required: the file for the key")}
		}
		r, err := connect(cmd) // no node is called; this reads --output
		if err != nil {
			return err
		}
		defer r.Close()
		key, id, err := k.create()
		if err != nil {
			return err
		}
		if err := disk.WriteSecret(*out, key); errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("%s exists and is not overwritten: name another file, or move it away", *out)
		} else if err != nil {
			return err
		}
		return r.print(map[string]string{"file": *out, k.idField: id}, func(w io.Writer) error {
			return writeFields(w, []field{{"file", *out}, {k.idField, id}})
		})
	}
	return cmd
}

func backupKeygenCommand(connect connect) *cobra.Command {
	return keygenCommand(connect, keygen{
		short: "Create a key that encrypts snapshots, for --snapshot-key",
		long: `Create a key that encrypts snapshots, in the format of age-keygen. The nodes need the file
to read back the snapshots that they write, and a restore needs it too: keep a copy apart
from the snapshots. A node that should write but not read snapshots gets a file with only
the recipient, the line that begins with age1.`,
		idField: "recipient", create: backup.NewKey,
	})
}

func secretKeygenCommand(connect connect) *cobra.Command {
	return keygenCommand(connect, keygen{
		short: "Create a cluster key, for --secret-key",
		long: `Create a cluster key, 32 random bytes in base64. All nodes need the same key, and so does
the restore of a backup: keep a copy apart from the nodes and the backups. Without the key
the secrets are lost.`,
		idField: "name", create: func() (key, name string, err error) {
			key, name = secret.NewKey()
			return key, name, nil
		},
	})
}
