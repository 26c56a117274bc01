package tables

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/base/wording"
)

// Verification is the comparison of a table with its metadata file.
type Verification struct {
	// Warehouse is set with --all-warehouses.
	Warehouse string `json:"warehouse,omitempty"`
	EntryInfo
	management.Verification
}

func (v *Verification) name() client.Name {
	return append(append(client.Name{}, v.Namespace...), v.Name)
}

// result summarizes the comparison.
func (v *Verification) result() string {
	switch {
	case len(v.damaged()) > 0:
		return v.damage()
	case v.Problem != nil:
		return *v.Problem
	case v.Matches && v.misplaced() != nil:
		return "has misplaced rows in " + wording.Counted(v.misplaced().Files, "data file")
	case v.Matches:
		return "matches"
	case len(v.OutsideFolders) > 0:
		return "has files outside of its directories, in " + strings.Join(outsideLocations(v.OutsideFolders), ", ")
	case v.More:
		return fmt.Sprintf("differs in more than %d places", len(v.Differences))
	case len(v.Differences) == 1:
		return "differs in 1 place"
	}
	return fmt.Sprintf("differs in %d places", len(v.Differences))
}

// note returns the warnings of the checks, or "".
func (v *Verification) note() string {
	files := v.Unreadable
	if v.Files != nil {
		files = strings.Join(v.Files.Warnings, "; ")
	}
	return strings.Join(slices.DeleteFunc([]string{files, v.Warning, v.Hold}, func(text string) bool { return text == "" }), "; ")
}

// verifier verifies tables. If the field files is set, it also checks the tables' files in the object store.
type verifier struct {
	*cli.Remote
	files bool
}

func tableVerifyCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "verify [NAMESPACE.TABLE]",
		Short: "Check the metadata and the files of tables",
		Long: `Check one table, a namespace, a warehouse or all warehouses. The exit code is 1 if a table:

- is damaged: a file of the head of a branch or tag is missing or has the wrong size.
- differs from its metadata file, or that file can't be read. "table rebuild" repairs a difference.
- has files outside of its directories, to which clients get no access.

For a damaged table, the output has the undo command for the newest intact state. Damage in
older snapshots is only a warning. "cluster status" reports a damaged table until it is repaired.
Rows in the wrong partition are a warning too, with the statement that moves them. So is
an unreadable table that holds the deletion of files; after its repair, this command ends the hold.`,
		Args: cli.AtMostOneArg,
	}
	in := cmd.Flags().String("namespace", "", "verify all tables of this namespace")
	all := cmd.Flags().Bool("all", false, "verify all tables of one warehouse, and name the warehouses that were left out")
	allWarehouses := cmd.Flags().Bool("all-warehouses", false, "verify all tables of each warehouse that you may see")
	files := cmd.Flags().Bool("files", true, "look for each file in the store; --files=false is faster")
	cmd.RunE = cli.Connected(connect.WithTimeout(RegisterTimeout), func(cmd *cobra.Command, node *cli.Remote, args []string) error {
		r, given := verifier{node, *files}, len(args)
		if *in != "" {
			given++
		}
		if *all || *allWarehouses {
			given++
		}
		if given != 1 {
			return cli.Usagef("expected exactly one of: a table, --namespace, --all, --all-warehouses")
		}
		switch {
		case *allWarehouses:
			return verifyWarehouses(cmd, r)
		case *all:
			names, err := allTables(cmd.Context(), node)
			if err != nil {
				return err
			}
			defer warnOfOtherWarehouses(cmd.Context(), node)
			return verifyMany(cmd, r, names)
		case *in != "":
			namespace, err := cli.NameArg(*in)
			if err != nil {
				return err
			}
			names, err := cli.AllNames(r.Entries(cmd.Context(), client.KindTable, namespace))
			if err != nil {
				return err
			}
			return verifyMany(cmd, r, names)
		}
		name, err := cli.EntryArg(args[0])
		if err != nil {
			return err
		}
		return verifyOne(cmd, r, name)
	})
	return cmd
}

func verifyOne(cmd *cobra.Command, r verifier, name client.Name) error {
	v, err := r.verify(cmd.Context(), name)
	if err != nil {
		return err
	}
	if err := r.Print(v, func(w io.Writer) error {
		defer writeRepairs(w, cmd, v)
		return writeVerification(w, v)
	}); err != nil {
		return err
	}
	switch {
	case len(v.damaged()) > 0:
		return fmt.Errorf("%s is damaged", name)
	case v.Problem != nil:
		return fmt.Errorf("%s can't be compared with its metadata file", name)
	case len(v.OutsideFolders) > 0:
		return fmt.Errorf("clients get no access to some files of %s: %s", name, fixForOutside(cmd, name, v.OutsideFolders))
	case !v.Matches:
		return fmt.Errorf("%s differs from its metadata file", name)
	}
	return nil
}

func writeVerification(w io.Writer, v *Verification) error {
	fields := []cli.Field{{"table", v.name().String()}, {"metadata", v.MetadataLocation}, {"result", v.result()}}
	if note := v.note(); note != "" {
		fields = append(fields, cli.Field{"warning", note})
	}
	if err := cli.WriteFields(w, fields); err != nil {
		return err
	}
	if files := v.damaged(); len(files) > 1 {
		rows := cli.RowsOf(files, func(f *management.DamagedFile) []string { return []string{f.Location, f.Problem} })
		if err := cli.WriteSection(w, []string{"FILE", "PROBLEM"}, rows); err != nil {
			return err
		}
	}
	if err := writeOutsideFolders(w, v.OutsideFolders); err != nil {
		return err
	}
	return cli.WriteSection(w, []string{"AT", "CATALOG", "FILE"}, cli.RowsOf(v.Differences, func(d *management.Difference) []string {
		return []string{d.Path, cli.OrDash(d.Catalog), cli.OrDash(d.File)}
	}))
}

func verifyMany(cmd *cobra.Command, r verifier, names []client.Name) error {
	found, stopped := r.verifyAll(cmd.Context(), names)
	return reportVerifications(cmd, r, found, stopped)
}

// reportVerifications prints the results. If any tables have problems, it returns an error that says how many. The parameter stopped is the
// error that ended the verification early, or nil.
func reportVerifications(cmd *cobra.Command, r verifier, found []*Verification, stopped error) error {
	damaged, wrong, outside := 0, 0, 0
	for _, v := range found {
		if note := v.note(); note != "" {
			fmt.Fprintf(r.Err, "warning: %s: %s\n", cli.Printable(v.fullName()), cli.Printable(note))
		}
		switch {
		case len(v.damaged()) > 0:
			damaged++
		case len(v.OutsideFolders) > 0:
			outside++
		case !v.Matches:
			wrong++
		}
	}
	if err := r.Print(found, func(w io.Writer) error {
		defer writeRepairs(w, cmd, found...)
		return writeResults(w, found)
	}); err != nil {
		return err
	}
	if stopped != nil {
		return stopped
	}
	var problems []error
	if damaged > 0 {
		problems = append(problems, fmt.Errorf("%d of %d tables are damaged", damaged, len(found)))
	}
	if wrong > 0 {
		problems = append(problems, fmt.Errorf("%d of %d tables differ from their metadata files or can't be compared with them", wrong, len(found)))
	}
	if outside > 0 {
		problems = append(problems, fmt.Errorf("clients get no access to some files of %d of %d tables: add their directories with floeberg table folders NAME --add LOCATION", outside, len(found)))
	}
	return errors.Join(problems...)
}

const (
	// verifiedAtOnce is how many tables are compared at the same time.
	verifiedAtOnce = 16
	// maxFailuresInARow is the number of consecutive failures after which verification stops. If the store or the node
	// is down, each further table would be slow to fail, because of the retries.
	maxFailuresInARow = 3
)

// verifyAll verifies the named tables, skipping those that were dropped since they were listed. If it stops early, it
// returns the results so far.
func (r verifier) verifyAll(ctx context.Context, names []client.Name) ([]*Verification, error) {
	bar := cli.NewProgress(r.Err)
	defer bar.End()
	bar.Items("tables compared", 0, len(names))
	found := make([]*Verification, 0, len(names))
	var together []*Verification
	failures := 0
	for i, name := range names {
		if i%verifiedAtOnce == 0 {
			together = r.verifyTogether(ctx, names[i:min(i+verifiedAtOnce, len(names))])
		}
		v, err := together[i%verifiedAtOnce], error(nil)
		if v == nil {
			v, err = r.verify(ctx, name)
		}
		var refusal *client.Error
		refused := errors.As(err, &refusal)
		if failures++; err == nil || refused && refusal.Status < http.StatusInternalServerError {
			failures = 0
		}
		switch {
		case err == nil:
			found = append(found, v)
		case client.IsNotFound(err):
		case refused && refusal.Status != http.StatusUnauthorized && failures < maxFailuresInARow:
			v = newVerification(name)
			v.Problem = &refusal.Message
			found = append(found, v)
		default:
			return found, fmt.Errorf("%d of %d tables were not compared: %s: %w", len(names)-i, len(names), name, err)
		}
		bar.Items("tables compared", i+1, len(names))
	}
	return found, nil
}

// verifyTogether verifies tables concurrently. The result is nil for each table whose verification returned an error.
// Retrying such a table alone may succeed, because the node may have been short of memory.
func (r verifier) verifyTogether(ctx context.Context, names []client.Name) []*Verification {
	found, _ := parallel.Map(ctx, parallel.AtOnce(len(names)), names, func(ctx context.Context, name client.Name) (*Verification, error) {
		v, _ := r.verify(ctx, name)
		return v, nil
	})
	return found
}

func allTables(ctx context.Context, r *cli.Remote) ([]client.Name, error) {
	namespaces, err := cli.NamespacesBelow(ctx, r.Client, nil)
	if err != nil {
		return nil, err
	}
	tables, err := cli.ReadEach(ctx, namespaces, func(ctx context.Context, namespace client.Name) ([]client.Name, error) {
		names, err := cli.AllNames(r.Entries(ctx, client.KindTable, namespace))
		if client.IsNotFound(err) { // dropped since it was listed
			return nil, nil
		}
		return names, err
	})
	if err != nil {
		return nil, err
	}
	return slices.Concat(tables...), nil
}

func (r verifier) verify(ctx context.Context, name client.Name) (*Verification, error) {
	query := url.Values{}
	if r.files {
		query.Set("files", "true")
	}
	result, err := client.Call(ctx, r.Client, management.OpVerifyTable.Of(name).With(query))
	if err != nil {
		return nil, err
	}
	v := newVerification(name)
	v.Verification = *result
	return v, nil
}

func newVerification(name client.Name) *Verification {
	namespace, last := name.Split()
	return &Verification{EntryInfo: EntryInfo{Namespace: namespace, Name: last}}
}

func tableRebuildCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rebuild NAMESPACE.TABLE",
		Short: "Reload a table's metadata from its metadata file",
		Long: `Reload a table's metadata from its metadata file, and show how the two differed. This
replaces the metadata in the catalog.`,
		Args: cli.OneArg("a table"),
	}
	confirm := cli.YesFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		name, err := cli.EntryArg(args[0])
		if err != nil {
			return err
		}
		if err := confirm(fmt.Sprintf("Replace the catalog's metadata of %s by that of its metadata file?", name)); err != nil {
			return err
		}
		before, err := client.Call(cmd.Context(), r.Client, management.OpRebuildTable.Of(name))
		if err != nil {
			return err
		}
		v := newVerification(name)
		v.Verification = *before
		return r.Print(v, func(w io.Writer) error {
			fmt.Fprintf(w, "%s was rebuilt. Before:\n\n", name)
			return writeVerification(w, v)
		})
	})
	return cmd
}
