package warehouses

import (
	"fmt"
	"io"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/inherit"
)

// credentialsHelp explains the format of --credentials.
const credentialsHelp = `--credentials takes a file with the warehouse's own credentials, or - for standard input:

  s3://     the CSV file of AWS's console, the JSON of "aws iam create-access-key",
            MinIO's credentials.json, or {"access_key_id": "…", "secret_access_key": "…"}
  gs://     the key file of a service account
  abfss://  {"account_key": "…"} or {"sas_token": "…"}

They are stored encrypted, and no command shows them. Without them the nodes use their own
credentials, but only below their --warehouse-locations.`

// warehouseFlags are the flags that create and update share.
type warehouseFlags struct {
	allowed          *[]string
	endpoint, region *string
	pathStyle        *bool
	credentials      *string

	stsEndpoint, stsRole, stsExternalID *string

	delegation          *string
	share               *bool
	defaults, overrides *[]string
	planning            *bool
	maxFormat           *uint32

	purgeDelay  *time.Duration
	maintenance *string
	properties  *[]string
}

func addWarehouseFlags(cmd *cobra.Command) warehouseFlags {
	flags := cmd.Flags()
	flags.SortFlags = false
	return warehouseFlags{
		allowed:     flags.StringSlice("allow-locations", nil, "further storage prefixes where tables may be placed, comma-separated"),
		endpoint:    flags.String("endpoint", "", "URL of the store (default the cloud provider's); requires --credentials"),
		region:      flags.String("region", "", "region of an s3:// store"),
		pathStyle:   flags.Bool("path-style", false, "put the bucket into the path; --path-style=false puts it into the host name"),
		credentials: flags.String("credentials", "", "file with the warehouse's own credentials; - reads standard input"),

		stsEndpoint:   flags.String("sts-endpoint", "", "URL of the service that issues vended credentials (default AWS's)"),
		stsRole:       flags.String("sts-role", "", "ARN of the role for vended credentials, which are limited to one table"),
		stsExternalID: flags.String("sts-external-id", "", "external id that the role's trust policy requires"),

		delegation: flags.String("delegation", string(management.DelegateCredentials), "how clients reach files unless they request another way: vended-credentials, remote-signing or none"),
		share:      flags.Bool("share-credentials", false, "let clients have the store's own credentials if vended credentials are unavailable"),
		defaults:   flags.StringArray("client-default", nil, "setting for clients, KEY=VALUE; may be repeated"),
		overrides:  flags.StringArray("client-override", nil, "setting that replaces the clients' own, KEY=VALUE; may be repeated"),
		planning:   flags.Bool("server-planning", false, "tell clients to let the nodes plan their scans"),
		maxFormat:  flags.Uint32("max-format-version", 0, "highest format version that tables may get; 0 is any"),

		purgeDelay:  cli.DurationFlag(flags, "purge-delay", 0, "soft delete: how long a drop with purge can be undone, such as 7d; 0 deletes the files at once"),
		maintenance: flags.String("maintenance", "", "scheduled maintenance of its tables: all, off, or some of compact, manifests, expire and orphans, comma-separated"),
		properties:  flags.StringArray("property", nil, "KEY=VALUE sets a property that its tables inherit, KEY- removes it; may be repeated"),
	}
}

func warehouseCreateCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create NAME --root URL",
		Short: "Create a warehouse",
		Long: `Create a warehouse, after a test of its store. Then wait up to five seconds for each node's
own test, and warn about the nodes that fail it. These warnings don't change the exit code.

Unless the flags say otherwise, a drop with purge can be undone for seven days, maintenance
is off, and metadata files are compressed with gzip.

` + credentialsHelp,
		Args: cli.OneArg("a name for the warehouse"),
	}
	root := cmd.Flags().String("root", "", "storage location of its tables: a directory, s3://, gs:// or abfss://")
	given := addWarehouseFlags(cmd)
	cmd.Flag("purge-delay").DefValue = timetext.FormatDuration(management.DefaultPurgeDelay)
	cmd.Flag("maintenance").DefValue = management.DefaultMaintenance
	cmd.Flag("property").Usage = "KEY=VALUE sets a property that its tables inherit; may be repeated"
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		if *root == "" {
			return cli.Usagef("--root is required: the storage location of the tables, such as s3://lake/%s (see %s --help)", args[0], cmd.CommandPath())
		}
		var maintenance management.UpdateWarehouse
		err := given.setMaintenance(cmd.Flags(), &maintenance)
		if err != nil {
			return err
		}
		if len(maintenance.RemoveProperties) > 0 {
			return cli.Usagef("--property: a new warehouse takes only KEY=VALUE; for uncompressed metadata files, write %s=none", inherit.MetadataCodec)
		}
		body := management.CreateWarehouse{
			Name: args[0], Root: usertext.LocalLocation(*root), AllowedRoots: locations(*given.allowed),
			Endpoint: *given.endpoint, Region: *given.region, PathStyle: cli.Changed(cmd.Flags(), "path-style", given.pathStyle),
			STSEndpoint: *given.stsEndpoint, STSRole: *given.stsRole, STSExternalID: *given.stsExternalID,
			Delegation: management.Delegation(*given.delegation), ShareCredentials: *given.share,
			ServerPlanning: *given.planning, MaxFormatVersion: *given.maxFormat,
			PurgeDelaySeconds: maintenance.PurgeDelaySeconds, Maintenance: maintenance.Maintenance, Properties: maintenance.Properties,
		}
		if body.ClientDefaults, err = cli.KeyValues("client-default", *given.defaults); err != nil {
			return err
		}
		if body.ClientOverrides, err = cli.KeyValues("client-override", *given.overrides); err != nil {
			return err
		}
		if body.Credentials, err = ReadCredentials(cmd, *given.credentials); err != nil {
			return err
		}
		wh, err := client.Send(cmd.Context(), r.Client, management.OpCreateWarehouse, body)
		if err != nil {
			return err
		}
		if err := r.Print(wh, func(w io.Writer) error { return writeWarehouse(w, wh) }); err != nil {
			return err
		}
		if wh.Maintenance == "off" {
			fmt.Fprintln(r.Err, "to turn maintenance on, so that small files are merged and old snapshots expire: "+management.MaintenanceCommand(wh.Name))
		}
		r.Warn(storeWarnings(cmd.Context(), r.Client, wh.Name))
		return nil
	})
	return cmd
}

func warehouseUpdateCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "update NAME",
		Short: "Change a warehouse: its maintenance, properties, locations or access to its store",
		Long: `Change a warehouse. Settings without a flag keep their values, and the root never changes.
The change applies to all nodes at once. Tables outside of the allowed locations can only
be dropped afterwards.

` + credentialsHelp,
		Args: cli.OneArg("a warehouse's name"),
	}
	given := addWarehouseFlags(cmd)
	for _, name := range []string{"client-default", "client-override"} {
		cmd.Flag(name).Usage += ", and replaces all earlier ones; KEY- alone removes one"
	}
	readOnly := cmd.Flags().Bool("read-only", false, "refuse changes of namespaces, tables and views; --read-only=false allows them again")
	dryRun := cmd.Flags().Bool("dry-run", false, "change nothing, and show what the first runs with --maintenance would write, expire and delete")
	engine := cmd.Flags().String("maintenance-engine", "", "Spark (sc://HOST) or Trino (trino+https://HOST/CATALOG) that compacts what a worker can't; empty removes it")
	nodes := cmd.Flags().Bool("node-credentials", false, "delete the warehouse's own credentials and endpoint, and use the nodes'")
	expect := cmd.Flags().Uint64("expect", 0, "only if the warehouse has this generation (default any)")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		body := management.UpdateWarehouse{NodeCredentials: *nodes}
		flags := cmd.Flags()
		if flags.Changed("allow-locations") {
			allowed := locations(*given.allowed)
			body.AllowedRoots = &allowed
		}
		body.Endpoint = cli.Changed(flags, "endpoint", given.endpoint)
		body.Region = cli.Changed(flags, "region", given.region)
		body.PathStyle = cli.Changed(flags, "path-style", given.pathStyle)
		body.STSEndpoint = cli.Changed(flags, "sts-endpoint", given.stsEndpoint)
		body.STSRole = cli.Changed(flags, "sts-role", given.stsRole)
		body.STSExternalID = cli.Changed(flags, "sts-external-id", given.stsExternalID)
		body.Delegation = cli.Changed(flags, "delegation", (*management.Delegation)(given.delegation))
		body.ShareCredentials = cli.Changed(flags, "share-credentials", given.share)
		warnings, err := changeClientSettings(cmd, r, args[0], &given, &body)
		if err != nil {
			return err
		}
		body.ServerPlanning = cli.Changed(flags, "server-planning", given.planning)
		body.MaxFormatVersion = cli.Changed(flags, "max-format-version", given.maxFormat)
		body.ReadOnly = cli.Changed(flags, "read-only", readOnly)
		if err := given.setMaintenance(flags, &body); err != nil {
			return err
		}
		body.MaintenanceEngine = cli.Changed(flags, "maintenance-engine", engine)
		if body.Credentials, err = ReadCredentials(cmd, *given.credentials); err != nil {
			return err
		}
		if *dryRun && flags.Changed("property") {
			return cli.Usagef("--dry-run can't show the effect of --property: set the property first, while maintenance is off or paused")
		}
		if *dryRun && cli.OrEmpty(body.Maintenance) == "" {
			return cli.Usagef("--dry-run shows the effect of --maintenance: add that flag, as in --maintenance all")
		}
		if reflect.ValueOf(body).IsZero() {
			return cli.Usagef("expected a flag with a change (see %s --help)", cmd.CommandPath())
		}
		if *nodes && body.Credentials != nil {
			return cli.Usagef("--node-credentials and --credentials exclude each other: remove one")
		}
		if flags.Changed("expect") {
			body.ExpectedGeneration = expect
		}
		if *dryRun {
			return previewMaintenance(cmd.Context(), r, args[0], *body.Maintenance)
		}
		wh, err := client.Send(cmd.Context(), r.Client, management.OpUpdateWarehouse.In(args[0]), body)
		if err != nil {
			return err
		}
		r.Warn(warnings)
		if err = r.Print(wh, func(w io.Writer) error { return writeWarehouse(w, wh) }); err == nil && body.Maintenance != nil {
			announceMaintenance(cmd.Context(), r, wh)
		}
		return err
	})
	return cmd
}

func warehouseDropCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "drop NAME",
		Short: "Drop an empty warehouse with its policies, permanently; its files stay",
		Args:  cli.OneArg("a warehouse's name"),
	}
	expect := cmd.Flags().Uint64("expect", 0, "only if the warehouse has this generation (default any)")
	confirm := cli.YesFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		if err := confirm(fmt.Sprintf("Drop the warehouse %s permanently, with its policies and their history, and leave the files of its dropped tables?", args[0])); err != nil {
			return err
		}
		op := management.OpDeleteWarehouse.In(args[0])
		if cmd.Flags().Changed("expect") {
			op = op.With(url.Values{"expected_generation": {strconv.FormatUint(*expect, 10)}})
		}
		if _, err := client.Call(cmd.Context(), r.Client, op); err != nil {
			return err
		}
		return r.Print(struct {
			Deleted string `json:"deleted"`
		}{args[0]}, func(w io.Writer) error {
			_, err := fmt.Fprintln(w, "deleted warehouse "+cli.Printable(args[0]))
			fmt.Fprintln(r.Err, "the files of dropped tables that were not purged stay in the store, and the catalog no longer lists them")
			return err
		})
	})
	return cmd
}

// ReadCredentials returns the credentials in the file of --credentials, or nil if the flag is not set.
func ReadCredentials(cmd *cobra.Command, file string) (*management.WarehouseCredentials, error) {
	if !cmd.Flags().Changed("credentials") {
		return nil, nil
	}
	if file == "" {
		return nil, cli.Usagef("--credentials: expected a file, or - for standard input")
	}
	raw, err := cli.ReadText(cmd, file)
	if err != nil {
		return nil, cli.Usagef("--credentials: %w", err)
	}
	return parseCredentials(raw)
}

// locations returns the items of a comma-separated list of locations or paths.
func locations(list []string) []string {
	out := make([]string, 0, len(list))
	for _, item := range list {
		if item = strings.TrimSpace(item); item != "" {
			out = append(out, usertext.LocalLocation(item))
		}
	}
	return out
}
