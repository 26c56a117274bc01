package node

import (
	"bufio"
	"fmt"
	"maps"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/warehouses"
	"github.com/floeberg/floeberg/internal/base/tlsfiles"
	"github.com/floeberg/floeberg/internal/install"
)

// clusterFlag is a flag of init that describes a new cluster.
type clusterFlag struct {
	name, setting, usage string
	required, file       bool
	// isSwitch is true for a flag without a value.
	isSwitch bool
	// empty describes the effect of entering no value at the prompt. If an optional flag has no such description, the dialog does
	// not prompt for that flag.
	empty string
}

var clusterFlags = []clusterFlag{
	{name: "name", setting: "proxy-name", required: true, usage: "DNS name at which clients reach the catalog"},
	{name: "virtual-ip", setting: "proxy-virtual-ip", empty: "your own load balancer", usage: "free IP address for that name, which moves between the machines"},
	{name: "warehouse", setting: "warehouse", required: true, usage: "location of the tables, such as s3://lake/warehouse"},
	{name: "backups", setting: "snapshot-store", required: true, usage: "location of the backups, such as s3://lake-backups"},
	{name: "endpoint", setting: "s3-endpoint", empty: "a cloud's own store", usage: "URL of the S3 store"},
	{name: "region", setting: "s3-region", usage: "region of the S3 store"},
	{name: "sts-role", setting: "s3-sts-role", usage: "ARN of the role for vended credentials; MinIO needs none"},
	{name: "sts-allow-any-case", setting: "s3-sts-allow-any-case", isSwitch: true, usage: "accept SeaweedFS's STS, with which writers can reach all tables' files"},
	{name: "credentials", usage: "key file of the store, in JSON or CSV; - reads standard input (default the machine's role)"},
	{name: "store-ca", setting: "s3-ca", file: true, empty: "a public CA", usage: "file with the private CA of the S3 store"},
	{name: "tls-cert", setting: "proxy-cert", file: true, usage: "certificate file that clients see (default one from the cluster's CA)"},
	{name: "tls-key", setting: "proxy-key", file: true, usage: "key file of --tls-cert"},
}

// describeCluster reads the values of clusterFlags. If a required value is missing and standard input is a terminal, describeCluster prompts
// for the missing values.
func describeCluster(cmd *cobra.Command, remoteSigning bool) (c install.Cluster, err error) {
	c = install.Cluster{Settings: map[string]string{}, Files: map[string][]byte{}, RemoteSigning: remoteSigning}
	var missing []string
	for _, f := range clusterFlags {
		if f.required && cmd.Flag(f.name).Value.String() == "" {
			missing = append(missing, "--"+f.name)
		}
	}
	terminal := cli.IsTerminal(cmd.InOrStdin())
	if len(missing) > 0 && !terminal {
		return c, fmt.Errorf("missing %s (see %s --help)", strings.Join(missing, ", "), cmd.CommandPath())
	}
	for _, f := range clusterFlags {
		value := cmd.Flag(f.name).Value.String()
		inDialog := len(missing) > 0 && (f.required || f.empty != "")
		if value == "" && inDialog {
			err = f.ask(cmd, c)
		} else {
			err = f.set(cmd, c, value)
		}
		if err != nil {
			return c, err
		}
	}
	mayNeedKey := strings.HasPrefix(c.Settings["warehouse"], "s3") && (len(missing) > 0 || c.Settings["s3-endpoint"] != "")
	if terminal && mayNeedKey && !cmd.Flags().Changed("credentials") {
		return c, promptAccessKey(cmd, c)
	}
	return c, addCredentials(cmd, c)
}

// askForMaintenance lets a person turn on the maintenance of a new cluster's warehouse. A repeated run keeps the first answer.
func askForMaintenance(cmd *cobra.Command, confirm func(prompt string) error, machine *install.Machine, c install.Cluster) {
	mayAsk := cli.IsTerminal(cmd.InOrStdin()) && cmd.Flag("yes").Value.String() == "false" && !machine.HasRecord()
	const prompt = "Maintenance merges small files and deletes unused ones. Snapshots then expire after five days.\nTurn maintenance on?"
	if mayAsk && confirm(prompt) == nil {
		c.Settings["warehouse-maintenance"] = "all"
	}
}

// set stores a flag's value in c. It then validates all settings that c has so far.
func (f clusterFlag) set(cmd *cobra.Command, c install.Cluster, value string) error {
	switch {
	case value == "", f.setting == "", f.isSwitch && value == "false":
		delete(c.Settings, f.setting) // remove an earlier, rejected input
	case f.file:
		data, err := cli.ReadText(cmd, value)
		if err != nil {
			return fmt.Errorf("--%s: %w", f.name, tlsfiles.WithPEMAdvice(err))
		}
		c.Files[f.setting] = data
	default:
		c.Settings[f.setting] = value
	}
	return c.ValidateSettings()
}

// ask prompts until the input is valid.
func (f clusterFlag) ask(cmd *cobra.Command, c install.Cluster) error {
	label := f.usage
	if !f.required {
		label += " (empty for " + f.empty + ")"
	}
	for {
		value, err := prompt(cmd, label)
		if err != nil {
			return fmt.Errorf("--%s: %w", f.name, err)
		}
		if err := f.set(cmd, c, value); err != nil {
			fmt.Fprintln(cmd.ErrOrStderr(), cli.Printable(err.Error()))
		} else if value != "" || !f.required {
			return nil
		}
	}
}

// prompt prints label and reads a line from the terminal. A new bufio.Reader for each call loses no input, because a terminal
// delivers one line per read.
func prompt(cmd *cobra.Command, label string) (string, error) {
	fmt.Fprint(cmd.ErrOrStderr(), label+": ")
	line, err := bufio.NewReader(cmd.InOrStdin()).ReadString('\n')
	if home, _ := os.UserHomeDir(); home != "" && strings.HasPrefix(line, "~/") {
		line = home + line[1:]
	}
	return strings.TrimSpace(line), err
}

func promptAccessKey(cmd *cobra.Command, c install.Cluster) error {
	id, err := prompt(cmd, "access key id of the store (empty for the machine's role)")
	if err != nil || id == "" {
		return err
	}
	fmt.Fprint(cmd.ErrOrStderr(), "secret access key (not shown): ")
	secret, err := term.ReadPassword(int(os.Stdin.Fd()))
	fmt.Fprintln(cmd.ErrOrStderr())
	c.Settings["s3-access-key-id"], c.Settings["s3-secret-access-key"] = id, strings.TrimSpace(string(secret))
	return err
}

func addCredentials(cmd *cobra.Command, c install.Cluster) error {
	given, err := warehouses.ReadCredentials(cmd, cmd.Flag("credentials").Value.String())
	if given == nil {
		return err
	}
	maps.Copy(c.Settings, map[string]string{
		"s3-access-key-id": given.AccessKeyID, "s3-secret-access-key": given.SecretAccessKey,
		"azure-account-key": given.AccountKey, "azure-sas-token": given.SASToken,
	})
	maps.DeleteFunc(c.Settings, func(_, value string) bool { return value == "" })
	if given.ServiceAccountKey != nil {
		c.Files["gcs-credentials-file"] = given.ServiceAccountKey
	}
	return nil
}
