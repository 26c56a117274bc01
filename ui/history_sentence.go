package ui

import (
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// maxPhrases limits how many details of a commit are named in the sentence that describes it.
const maxPhrases = 3

// operationVerbs maps an operation to the verb that describes it in a sentence. It covers only the operations that need no further details.
var operationVerbs = map[string]string{
	"create": "created", "register": "registered", "unregister": "unregistered", "rebuild": "rebuilt", "drop": "dropped",
	"undrop": "restored", "undo": "undid changes of", "label": "changed the labels of", management.OperationBuild: "ran dbt to build",
	"purge": "began to reclaim the storage of",
}

// predicateOf returns the middle of the sentence that describes a change, such as "added 1,200 rows to". The sentence begins with the change's
// author, and ends with the name of the changed object.
func predicateOf(c *management.Change) string {
	switch verb := operationVerbs[c.Operation]; {
	case c.Operation == "rename":
		return "renamed the " + c.Kind + " " + clipped(client.Name(c.From).String()) + " to"
	case c.Purge:
		return "dropped, and asked to purge, the " + c.Kind
	case verb != "":
		return verb + " the " + c.Kind
	case len(c.Details) == 0:
		return "changed the " + c.Kind
	case len(c.Details) == 1:
		phrase, preposition := phraseOf(&c.Details[0])
		return shortened(phrase) + " " + preposition
	}
	var phrases []string
	for i := range min(len(c.Details), maxPhrases) {
		phrase, _ := phraseOf(&c.Details[i])
		phrases = append(phrases, shortened(phrase))
	}
	if len(c.Details) > maxPhrases {
		phrases = append(phrases, "made "+counted(len(c.Details)-maxPhrases, "more change"))
	}
	last := len(phrases) - 1
	return strings.Join(phrases[:last], ", ") + " and " + phrases[last] + " in"
}

// phraseOf describes one detail of a change. It also returns the preposition to put between the phrase and the object's name.
func phraseOf(d *management.ChangeDetail) (phrase, preposition string) {
	switch d.Type {
	case management.DetailSnapshot:
		return snapshotPhrase(d)
	case management.DetailRewrite:
		if d.Operation == "compact" {
			return "compacted files", "of"
		}
		return "rewrote files", "of"
	case management.DetailExpiry:
		return "expired " + counted(d.Count, "snapshot"), "of"
	case management.DetailRestore:
		return "restored " + counted(d.Count, "snapshot"), "of"
	case management.DetailSchema:
		return schemaPhrase(d)
	case management.DetailPartitioning:
		return "changed the partitioning", "of"
	case management.DetailSortOrder:
		return "changed the sort order", "of"
	case management.DetailFormatVersion:
		return "set format version " + strconv.Itoa(d.FormatVersion), "on"
	case management.DetailViewVersion:
		return "changed the definition", "of"
	case management.DetailLocation:
		return "changed the location", "of"
	case management.DetailSetProperties:
		return "set " + orElse(firstNames(d.Properties, d.Count), "properties"), "on"
	case management.DetailRemoveProperties:
		return "unset " + orElse(firstNames(d.Properties, d.Count), "properties"), "on"
	case management.DetailSetRef:
		if d.Ref == "main" {
			return "changed the current snapshot", "of"
		}
		return "set the " + d.RefType + " " + d.Ref, "on"
	case management.DetailRemoveRef:
		return "removed the " + d.RefType + " " + d.Ref, "from"
	case management.DetailStatistics:
		return "updated the statistics", "of"
	}
	return "made a change (" + d.Type + ")", "to"
}

func snapshotPhrase(d *management.ChangeDetail) (phrase, preposition string) {
	hasDeletes := d.PositionDeletes > 0 || d.EqualityDeletes > 0
	switch {
	case hasDeletes && d.AddedRows == 0:
		return "deleted rows (" + snapshotCounts(d) + ")", "from"
	case hasDeletes:
		return "changed rows (" + snapshotCounts(d) + ")", "in"
	case d.AddedRows > 0 && d.DeletedRows > 0:
		return "replaced " + counted(d.DeletedRows, "row") + " with " + counted(d.AddedRows, "row"), "in"
	case d.AddedRows > 0:
		return "added " + counted(d.AddedRows, "row"), "to"
	case d.DeletedRows > 0:
		return "deleted " + counted(d.DeletedRows, "row"), "from"
	case d.Operation == "append":
		return "added rows", "to"
	case d.Operation == "delete":
		return "deleted rows", "from"
	}
	return "changed rows", "in"
}

// snapshotCounts formats a snapshot's numbers of added rows, deleted rows, position deletes and equality deletes. It lists them separately, because
// the number of deletes can differ from the number of deleted rows.
func snapshotCounts(d *management.ChangeDetail) string {
	var counts []string
	add := func(sign string, n uint64, noun string) {
		if n > 0 {
			counts = append(counts, sign+counted(n, noun))
		}
	}
	add("+", d.AddedRows, "row")
	add("-", d.DeletedRows, "row")
	add("", d.PositionDeletes, "position delete")
	add("", d.EqualityDeletes, "equality delete")
	return strings.Join(counts, ", ")
}

func schemaPhrase(d *management.ChangeDetail) (phrase, preposition string) {
	var names []string
	for _, change := range []struct {
		columns                 []string
		sign, verb, preposition string
	}{
		{d.AddedColumns, "+", "added", "to"}, {d.ChangedColumns, "~", "changed", "of"}, {d.DroppedColumns, "-", "dropped", "from"},
	} {
		for _, column := range change.columns {
			if d.Count == 1 {
				return change.verb + " the column " + column, change.preposition
			}
			names = append(names, change.sign+column)
		}
	}
	if names == nil {
		return "changed the schema", "of"
	}
	return "changed the schema (" + firstNames(names, d.Count) + ")", "of"
}

// firstNames joins names with commas. The list may hold only the first few names, and the last parameter is the total number of names. If
// names are missing, firstNames appends "and N more".
func firstNames(names []string, all int) string {
	text := strings.Join(names, ", ")
	if all > len(names) {
		text += " and " + strconv.Itoa(all-len(names)) + " more"
	}
	return text
}

// rowsAfter returns the table's number of rows after a change, or "" if the change has no row count.
func rowsAfter(c *management.Change) string {
	if c.Rows == nil {
		return ""
	}
	return c.Rows.Text(grouped)
}
