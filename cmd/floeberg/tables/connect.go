package tables

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/engines"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/install"
)

// ConnectCommand returns "floeberg connect".
func ConnectCommand() *cobra.Command {
	cmd, open := cli.RemoteCommand("connect ENGINE", "Print the configuration that connects an engine to a warehouse",
		`ENGINE is one of `+strings.Join(engines.IDs(), ", ")+`.
It matches the warehouse's store. Standard output has only the configuration, and standard
error says what else to do. Every key that may connect to the warehouse can run the command.

  floeberg connect trino > etc/catalog/floeberg.properties
  FLOEBERG_KEY=fb_… floeberg connect duckdb --with-key > lake.sql`)
	cmd.Args, cmd.ValidArgs = cli.OneArg("an engine ("+strings.Join(engines.IDs(), ", ")+")"), engines.IDs()
	flags := cmd.Flags()
	withKey := flags.Bool("with-key", false, "write the key of this command into the configuration")
	version := flags.String("version", "", "version of the engine, such as 3.5 for Spark, which selects the jars")
	own := flags.Bool("own-credentials", false, "the engine has its own credentials for the store")
	flags.String("engine-ca", "", "path of the catalog's private CA file on the engine's machines (default $"+cli.CAEnv+", unless it is the system's bundle)")
	cmd.RunE = cli.Connected(open, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		engine, err := engines.Find(args[0])
		if err != nil {
			return cli.AsUsage(err)
		}
		addresses := r.Addresses()
		// Prefer the proxy's address. admin.env points to this machine's node, but an engine must continue to work if
		// that node fails.
		var proxy string
		var companyCertificate bool
		if len(addresses) == 1 && !cmd.Flags().Changed("addr") {
			proxy, companyCertificate = new(install.Machine).ProxyOf(addresses[0])
		}
		target, err := engines.Load(cmd.Context(), r.Client, cmp.Or(proxy, addresses[0]))
		if err != nil {
			return err
		}
		target.OwnCredentials, target.Version = *own, *version
		active, err := cli.ActiveContext(cmd)
		if err != nil {
			return err
		}
		if *withKey {
			target.Key = active.Token
		} else if active.Name != "" {
			target.TokenCommand = []string{ownCommand(), "token", "--addr", addresses[0], "--context", active.Name}
		}
		target.LoginToken = authn.IsLoginToken(active.Token)
		if target.CA, err = engineCA(cmd); err != nil {
			return err
		}
		if active.CAFile != "" && !cmd.Flags().Changed("engine-ca") {
			target.CA = active.CAFile
		}
		if companyCertificate && !cmd.Flags().Changed("engine-ca") {
			target.CA = ""
		}
		snippet, err := engine.Snippet(target)
		if err != nil {
			return err
		}
		if *withKey && target.NeedsKey {
			me, err := client.Call(cmd.Context(), r.Client, management.OpWhoami)
			if err != nil {
				return err
			}
			if slices.Contains(me.Groups, authz.GroupAdmin) {
				r.Warn([]string{fmt.Sprintf("these settings contain an admin key, so anybody who reads them controls the cluster. "+
					"Run floeberg key create %s --group writer, and repeat this command with that key in %s", engine.ID, cli.KeyEnv)})
			}
		}
		if *withKey && active.Expires != nil {
			r.Warn([]string{"these settings contain your token, which expires at " + cli.TimeText(*active.Expires)})
		}
		if len(addresses) > 1 {
			r.Warn([]string{fmt.Sprintf("%s takes only one address, and fails while %s is down. Give --addr the address of a load balancer", engine.Name, addresses[0])})
		}
		return r.Print(snippet, func(w io.Writer) error {
			_, err := io.WriteString(w, snippet.Text)
			writeNotes(r.Err, engine, snippet.Notes)
			return err
		})
	})
	return cmd
}

// ownCommand returns an absolute path of this binary. A notebook that runs the binary may have a different PATH, so the bare name is not
// enough. ownCommand does not resolve symbolic links, because a link stays valid after an upgrade.
func ownCommand() string {
	path, err := exec.LookPath(os.Args[0])
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil {
		return "floeberg"
	}
	return path
}

// systemBundles are the file names under which distributions, conda and certifi ship the public CAs.
var systemBundles = []string{"ca-certificates.crt", "ca-bundle.crt", "ca-bundle.pem", "tls-ca-bundle.pem", "cacert.pem", "cert.pem"}

// engineCA returns the absolute path of the file with the private CA, or "" if there is none.
func engineCA(cmd *cobra.Command) (string, error) {
	source, file := cli.FlagOrEnv(cmd, "engine-ca", cli.CAEnv)
	if source == cli.CAEnv {
		text, _ := os.ReadFile(file) // a file that can't be read has no certificate
		count := bytes.Count(text, []byte("-----BEGIN CERTIFICATE-----"))
		ofSystem := count > 1 && slices.Contains(systemBundles, filepath.Base(file))
		if cmd.Flags().Changed("engine-ca") || count == 0 || ofSystem {
			return "", nil
		}
	}
	return filepath.Abs(file)
}

// writeNotes prints the notes as comments, so that a terminal shows them apart from the settings.
func writeNotes(w io.Writer, engine engines.Engine, notes []engines.Note) {
	fmt.Fprintf(w, "\n# These settings are for %s.\n", engine.Place)
	for _, note := range notes {
		fmt.Fprintf(w, "# %s\n", note.Text)
		for line := range strings.Lines(note.Code) {
			fmt.Fprint(w, "    "+line)
		}
	}
}
