package apply

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// maxErrors limits how many problems one error message lists.
const maxErrors = 10

// section is the desired state of one place, as a file declares it.
type section struct {
	place
	at           value
	settings     map[string]any
	properties   map[string]value
	grants       []grant
	restrictions []rule
	policies     *policies // nil leaves the policies unchanged
	// dropped is true if the file marks the namespace as dropped, so apply does not create it. The section is still
	// needed, because grants and restrictions outlive their namespace.
	dropped bool
}

// claimsProperties reports whether the section manages properties. A section that declares only permissions leaves the properties
// alone, because removing a property could shorten a retention period.
func (s *section) claimsProperties() bool { return s.kind != "" && s.at.get("properties").raw != nil }

// readFiles returns the sections of all files, parents first.
func readFiles(cmd *cobra.Command, paths []string) (all []*section, _ error) {
	names, err := expandDirectories(paths)
	if err != nil {
		return nil, err
	}
	index := sectionIndex{at: map[string][]*section{}, below: map[string][]*section{}}
	for _, name := range names {
		text, err := cli.ReadText(cmd, name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		f := &file{name: name, text: string(text), offsets: map[string]int{}}
		root, err := f.parse()
		if err != nil {
			return nil, err
		}
		for _, s := range readSections(cmd, root) {
			for _, other := range index.add(s) {
				if s.is(other.place) || other.at.file != f {
					s.at.refuse("%s overlaps %s at %s:%d: keep a namespace and all below it in one file, once", s, other, other.at.file.name, other.at.line())
				}
			}
			all = append(all, s)
		}
		if len(f.errs) > 0 {
			return nil, errors.Join(f.errs[:min(len(f.errs), maxErrors)]...)
		}
	}
	slices.SortFunc(all, func(a, b *section) int { return a.compare(b.place) })
	return all, nil
}

// sectionIndex finds the sections that overlap a new section. The keys of its maps are headers.
type sectionIndex struct {
	// at has the sections for a place, and below has the sections for the contents of a namespace.
	at, below map[string][]*section
}

// add adds a section. It returns the earlier sections that claim the new one, or that the new one claims.
func (x sectionIndex) add(s *section) (overlapping []*section) {
	for _, outer := range s.claimants() {
		header := outer.String()
		overlapping = append(overlapping, x.at[header]...)
		if outer.is(s.place) {
			overlapping = append(overlapping, x.below[header]...)
			x.at[header] = append(x.at[header], s)
		} else {
			x.below[header] = append(x.below[header], s)
		}
	}
	return overlapping
}

func readSections(cmd *cobra.Command, root value) (all []*section) {
	root.allow(kindCluster, kindWarehouse, kindNamespace, kindTable, "end")
	// Require the end marker, because a truncated file can be valid TOML and contain a grant without its mask.
	if end := root.get("end"); end.raw == nil {
		end.offset = len(strings.TrimRight(root.file.text, "\n"))
		end.refuse("the file may be truncated: if it is complete, add the last line [end]")
	} else if end.offset < slices.Max(slices.Collect(maps.Values(root.file.offsets))) {
		end.refuse("the file continues after [end]: move [end] to the last line")
	}
	if v := root.get(kindCluster); v.raw != nil {
		all = append(all, readSection(cmd, place{kind: kindCluster}, v))
	}
	for _, kind := range []string{kindWarehouse, kindNamespace, kindTable} {
		for _, warehouse := range root.get(kind).keys() {
			v := root.get(kind).get(warehouse)
			if kind == kindWarehouse && warehouse != "" {
				all = append(all, readSection(cmd, place{kind, warehouse, nil}, v))
				continue
			}
			if warehouse == "" || !slices.ContainsFunc(v.keys(), func(key string) bool { return v.get(key).isTable() }) {
				v.refuse("a name is missing: write [warehouse.NAME] or [namespace.WAREHOUSE.NAME]")
				continue
			}
			for _, name := range v.keys() {
				switch path, err := client.ParseName(name); {
				case err != nil:
					v.get(name).refuse("%w", err)
				case kind == kindTable && len(path) < 2:
					v.get(name).refuse(`expected a warehouse, and the table's full name in quotes, as in [table.default."sales.orders"]`)
				default:
					all = append(all, readSection(cmd, place{kind, warehouse, path}, v.get(name)))
				}
			}
		}
	}
	return all
}

func readSection(cmd *cobra.Command, on place, v value) *section {
	v.allow(map[string][]string{
		kindCluster:   {"policies", "policy-file"},
		kindWarehouse: append([]string{"read", "write", "own", "properties", "policies", "policy-file"}, sortedKeys(settings)...),
		kindNamespace: {"read", "write", "own", "masks", "filters", "properties", "dropped"},
		kindTable:     {"read", "write", "own", "masks", "filters"},
	}[on.kind]...)
	return &section{
		place: on, at: v, settings: readSettings(v), properties: v.get("properties").flatten("", map[string]value{}),
		grants: readGrants(v), restrictions: readRestrictions(on, v), policies: readPolicies(cmd, on, v), dropped: v.get("dropped").flag(),
	}
}
