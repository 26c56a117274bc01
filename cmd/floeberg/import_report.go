package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/importer"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// importInfo is the result of an import in --output json.
type importInfo struct {
	Counts map[importer.Status]int `json:"counts"`
	Items  []importedInfo          `json:"items"`
	// AllowLocations is the value of --allow-locations that the warehouse needs, if it has another one.
	AllowLocations []string `json:"allow_locations,omitempty"`
}

// importedInfo is a table or a view, or a namespace without a name.
type importedInfo struct {
	entryInfo
	Kind           client.Kind     `json:"kind"`
	Status         importer.Status `json:"status"`
	Reason         string          `json:"reason,omitempty"`
	Fenced         bool            `json:"fenced,omitempty"`
	OutsideFolders []string        `json:"outside_folders,omitempty"`
}

// printImport lists all items of a dry run, and otherwise those with a remark.
func printImport(r *remote, job *importer.Import, items []*importer.Item) error {
	info := importInfo{Counts: map[importer.Status]int{}, Items: make([]importedInfo, len(items)), AllowLocations: job.NeededLocations()}
	var rows [][]string
	fenced := 0
	for n, it := range items {
		info.Counts[it.Status]++
		info.Items[n] = importedInfo{entryInfo{Namespace: it.Name}, it.Kind, it.Status, it.Reason, it.Fenced, it.OutsideFolders}
		if it.Kind != client.KindNamespace {
			info.Items[n].Namespace, info.Items[n].Name = it.Name.Split()
		}
		if job.DryRun || it.Reason != "" {
			rows = append(rows, []string{string(it.Kind), it.Name.String(), string(it.Status), it.Reason})
		}
		if it.Fenced {
			fenced++
		}
	}
	err := r.print(info, func(w io.Writer) error {
		counts := make([]string, 0, len(info.Counts))
		for _, status := range slices.Sorted(maps.Keys(info.Counts)) {
			counts = append(counts, fmt.Sprintf("%d %s", info.Counts[status], status))
		}
		fmt.Fprintln(w, strings.TrimSuffix(fmt.Sprintf("%d tables and views: %s", len(items), strings.Join(counts, ", ")), ": "))
		if fenced > 0 {
			fmt.Fprintf(w, "%d fenced in the metastore\n", fenced)
		}
		err := writeSection(w, []string{"KIND", "NAME", "RESULT", "REASON"}, rows)
		writeNeededLocations(w, job.Warehouse.Name, info.AllowLocations)
		return err
	})
	switch skipped, unreadable := info.Counts[importer.Skipped], info.Counts[importer.Unreadable]; {
	case err != nil:
		return err
	case skipped > 0:
		return fmt.Errorf("%d of %d tables and views were skipped", skipped, len(items))
	case unreadable > 0:
		return fmt.Errorf("clients can't read all files of %s", counted(unreadable, "table"))
	}
	return nil
}

func writeNeededLocations(w io.Writer, warehouse string, locations []string) {
	if len(locations) == 0 {
		return
	}
	fmt.Fprintln(w, "\nThe warehouse needs more locations. Add them to --warehouse-locations of the nodes, then run:")
	fmt.Fprintf(w, "  floeberg warehouse update %s --allow-locations %s\n", usertext.ShellWord(warehouse), printable(usertext.ShellWord(strings.Join(locations, ","))))
}
