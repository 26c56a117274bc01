package tables

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/base/wording"
)

// adoptionsAtOnce is the number of concurrent adoption requests. Concurrent requests can share a Raft log entry.
const adoptionsAtOnce = 8

// Adoptions is the result of --adopt without a run, in the form of --output json.
type Adoptions struct {
	DryRun    bool       `json:"dry_run"`
	Adopted   []Adoption `json:"adopted"`
	Failed    []Adoption `json:"failed"`
	NotNeeded int        `json:"not_needed"`
	// Unlisted are the namespaces that the caller may not list.
	Unlisted []string `json:"unlisted"`
}

// Adoption is the outcome for one table.
type Adoption struct {
	EntryInfo
	Error string `json:"error,omitempty"`

	result management.Adoption
}

// adoptionScope reports whether the arguments select many tables. An empty args selects the whole warehouse. A name selects a
// namespace, unless a table has the same name.
func adoptionScope(ctx context.Context, r *cli.Remote, args []string) (top client.Name, many bool, err error) {
	if len(args) == 0 {
		return nil, true, nil
	}
	if top, err = cli.NameArg(args[0]); err != nil || len(top) == 1 {
		return top, true, err
	}
	if _, err := r.Namespace(ctx, top); client.IsNotFound(err) || client.IsForbidden(err) {
		return nil, false, nil
	} else if err != nil {
		return nil, false, err
	}
	_, err = r.Table(ctx, top)
	return top, client.IsNotFound(err), nil
}

// adoptBelow adopts the tables in the namespace top and its descendants, or in the whole warehouse if top is nil. It sends one request
// for each table, so each table gets its own permission check and audit record.
func adoptBelow(ctx context.Context, r *cli.Remote, top client.Name, dryRun bool) error {
	names, unlisted, err := listBelow(ctx, r, client.KindTable, top)
	if err != nil {
		return err
	}
	all, err := parallel.Map(ctx, parallel.AtOnce(adoptionsAtOnce), names, func(ctx context.Context, name client.Name) (Adoption, error) {
		a, err := adopt(ctx, r, name, dryRun)
		if err != nil {
			a.Error = err.Error()
		}
		return a, nil
	})
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(all, func(a Adoption) bool { return a.result.Expires }); i >= 0 {
		warehouse, _ := r.Warehouse(ctx) // The listing has resolved it.
		r.Warn([]string{cli.NamespaceExpiryWarning("for tables such as "+names[i].String(), "an adopted", warehouse)})
	}
	return printAdoptions(r, all, unlisted, dryRun)
}

// adoptOne adopts a table, and warns if its snapshots can then expire.
func adoptOne(cmd *cobra.Command, r *cli.Remote, name client.Name, dryRun bool) (Adoption, error) {
	a, err := adopt(cmd.Context(), r, name, dryRun)
	if a.result.Expires {
		r.Warn([]string{cli.ExpiryWarning("for "+name.String(), "an adopted", cli.CommandOn(cmd, "table update", name))})
	}
	return a, err
}

// printAdoptions returns an error if a table could not be adopted or listed.
func printAdoptions(r *cli.Remote, all []Adoption, unlisted []string, dryRun bool) error {
	out := Adoptions{DryRun: dryRun, Adopted: []Adoption{}, Failed: []Adoption{}, Unlisted: append([]string{}, unlisted...)}
	for _, a := range all {
		switch {
		case a.Error != "":
			out.Failed = append(out.Failed, a)
		case a.result.Needed:
			out.Adopted = append(out.Adopted, a)
		default:
			out.NotNeeded++
		}
	}
	switch err := r.Print(out, out.write); {
	case err != nil:
		return err
	case len(out.Failed) > 0:
		return fmt.Errorf("%d of %s could not be adopted", len(out.Failed), wording.Counted(len(all), "table"))
	case len(unlisted) > 0:
		return fmt.Errorf("some tables may not be adopted: you may not list everything in %s", strings.Join(unlisted, ", "))
	}
	return nil
}

func adopt(ctx context.Context, r *cli.Remote, name client.Name, dryRun bool) (a Adoption, _ error) {
	a.Namespace, a.Name = name.Split()
	done, err := client.Send(ctx, r.Client, management.OpAdoptTable.Of(name), management.AdoptTable{DryRun: dryRun})
	if err == nil {
		a.result = *done
	}
	return a, err
}

func (all Adoptions) write(w io.Writer) error {
	did := "adopted"
	if all.DryRun {
		did = "would adopt"
	}
	row := func(outcome string) func(*Adoption) []string {
		return func(a *Adoption) []string {
			return []string{outcome, append(slices.Clip(a.Namespace), a.Name).String(), a.Error}
		}
	}
	if err := cli.WriteRows(w, append(cli.RowsOf(all.Adopted, row(did)), cli.RowsOf(all.Failed, row("failed"))...)); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "%s %s; %d needed no adoption; no run was started\n", did, wording.Counted(len(all.Adopted), "table"), all.NotNeeded)
	return err
}
