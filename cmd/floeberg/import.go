package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/importer"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// The defaults of --source-token and --source-credential.
const (
	sourceTokenEnv      = "FLOEBERG_SOURCE_TOKEN"
	sourceCredentialEnv = "FLOEBERG_SOURCE_CREDENTIAL"
)

// importInfo is the result of an import in --output json.
type importInfo struct {
	Counts map[importer.Status]int `json:"counts"`
	Items  []importedInfo          `json:"items"`
}

// importedInfo is a table or a view, or a namespace without a name.
type importedInfo struct {
	entryInfo
	Kind   client.Kind     `json:"kind"`
	Status importer.Status `json:"status"`
	Reason string          `json:"reason,omitempty"`
}

func importCommand() *cobra.Command {
	cmd, connect := remoteCommand("import URL", "Register the tables and views of another Iceberg REST catalog",
		`URL is the address of the other catalog, such as https://polaris.example.com/api/catalog.
The command only reads there, and copies no files. So the warehouse must include the tables'
locations: add them to --warehouse-locations of the nodes, then to the warehouse with
warehouse update --allow-locations. Begin with --dry-run.

It replaces nothing that the warehouse already has, so repeat it if it was interrupted. The
exit code is 1 if a table or view was skipped.`)
	cmd.Args = oneArg("the URL of a catalog")
	var source importer.Source
	var job importer.Import
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&source.Warehouse, "source-warehouse", "", "warehouse or catalog to import (default the source's)")
	flags.StringVar(&source.Token, "source-token", "", "bearer token, or the /PATH of a file with it (default $"+sourceTokenEnv+")")
	flags.StringVar(&source.Credential, "source-credential", "", "ID:SECRET of an OAuth client, or the /PATH of a file with it (default $"+sourceCredentialEnv+")")
	flags.StringVar(&source.TokenURL, "source-oauth-uri", "", "token endpoint for the credential (default URL/v1/oauth/tokens)")
	flags.StringVar(&source.Scope, "source-oauth-scope", "catalog", "scopes to request for the credential, separated by spaces")
	flags.StringVar(&source.SigV4, "source-sigv4", "", "sign requests for a service of AWS, such as glue/eu-central-1, with this machine's AWS credentials")
	flags.StringArrayVar(&source.Headers, "source-header", nil, "header for each request to the source, as NAME=VALUE or NAME=file:///PATH; repeat the flag for more")
	namespaces := flags.StringArray("namespace", nil, "import only this namespace and those in it; repeat the flag for more")
	flags.BoolVar(&job.DryRun, "dry-run", false, "change nothing; show what can be registered and what can't")
	cmd.RunE = connected(connect.withTimeout(registerTimeout), func(cmd *cobra.Command, r *remote, args []string) (err error) {
		for _, text := range *namespaces {
			name, err := nameArg(text)
			if err != nil {
				return err
			}
			job.Namespaces = append(job.Namespaces, name)
		}
		if source.Timeout, err = cmd.Flags().GetDuration("timeout"); err != nil {
			return err
		}
		source.URL = args[0]
		if err = readSecrets(&source); err == nil {
			job.Source, err = source.Connect(cmd.Context())
		}
		if err != nil {
			return &usageError{err}
		}
		defer job.Source.Close()
		name, err := r.Warehouse(cmd.Context())
		if err != nil {
			return err
		}
		var warehouse management.Warehouse
		if err := r.Get(cmd.Context(), warehousePath(name), nil, &warehouse); err != nil {
			return err
		}
		bar := newProgress(r.err)
		job.Target, job.Roots = r.Client, append(warehouse.AllowedRoots, warehouse.Root)
		job.Progress = func(done, total int) { bar.items("tables and views", done, total) }
		job.Warn = func(text string) {
			bar.end()
			fmt.Fprintln(r.err, "warning: "+text)
		}
		bar.show("listing", "listing the other catalog", 0, 0)
		items, err := job.Run(cmd.Context())
		bar.end()
		if err != nil {
			return fmt.Errorf("%w (repeat the command to continue)", err)
		}
		return r.printImport(items, job.DryRun)
	})
	return cmd
}

// readSecrets reads the secrets for the source from the environment, unless flags have them,
// and from files.
func readSecrets(s *importer.Source) error {
	if s.Token+s.Credential+s.SigV4 == "" {
		s.Token, s.Credential = os.Getenv(sourceTokenEnv), os.Getenv(sourceCredentialEnv)
	}
	for n, header := range s.Headers {
		if name, value, ok := strings.Cut(header, "="); ok {
			if err := readSecret(&value); err != nil {
				return err
			}
			s.Headers[n] = name + "=" + value
		}
	}
	s.Token, s.Credential = secretFile(s.Token), secretFile(s.Credential)
	return errors.Join(readSecret(&s.Token), readSecret(&s.Credential))
}

// secretFile returns a file:// URL for the path of a file that exists. Other texts stay, because a token may begin
// with a slash.
func secretFile(text string) string {
	if info, err := os.Stat(text); err == nil && !info.IsDir() {
		return usertext.LocalLocation(text)
	}
	return text
}

// readSecret replaces file:///PATH by the text of the file.
func readSecret(secret *string) error {
	if path, ok := strings.CutPrefix(*secret, "file://"); ok {
		raw, err := usertext.ReadFile(path)
		if err != nil {
			return err
		}
		*secret = string(raw)
	}
	*secret = strings.TrimSpace(*secret)
	if err := usertext.LookalikeAtEnds(*secret); err != nil {
		return fmt.Errorf("a token, credential or header %w", err)
	}
	return nil
}

// printImport lists all items of a dry run, and otherwise those with a remark.
func (r *remote) printImport(items []*importer.Item, dryRun bool) error {
	info := importInfo{Counts: map[importer.Status]int{}, Items: make([]importedInfo, len(items))}
	var rows [][]string
	for n, it := range items {
		info.Counts[it.Status]++
		info.Items[n] = importedInfo{entryInfo{Namespace: it.Name}, it.Kind, it.Status, it.Reason}
		if it.Kind != client.KindNamespace {
			info.Items[n].Namespace, info.Items[n].Name = it.Name.Split()
		}
		if dryRun || it.Reason != "" {
			rows = append(rows, []string{string(it.Kind), it.Name.String(), string(it.Status), it.Reason})
		}
	}
	err := r.print(info, func(w io.Writer) error {
		counts := make([]string, 0, len(info.Counts))
		for _, status := range slices.Sorted(maps.Keys(info.Counts)) {
			counts = append(counts, fmt.Sprintf("%d %s", info.Counts[status], status))
		}
		fmt.Fprintln(w, strings.TrimSuffix(fmt.Sprintf("%d tables and views: %s", len(items), strings.Join(counts, ", ")), ": "))
		return writeSection(w, []string{"KIND", "NAME", "RESULT", "REASON"}, rows)
	})
	if n := info.Counts[importer.Skipped]; err == nil && n > 0 {
		err = fmt.Errorf("%d of %d tables and views were skipped", n, len(items))
	}
	return err
}
