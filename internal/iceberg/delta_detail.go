package iceberg

import (
	"slices"
	"strings"
)

// maxNames limits how many columns or properties are named in the description of a change.
const maxNames = 5

// The types of a Detail. The management API has the same types.
const (
	DetailSnapshot         = "snapshot"
	DetailRewrite          = "rewrite"
	DetailExpiry           = "expire-snapshots"
	DetailRestore          = "restore-snapshots"
	DetailSchema           = "schema"
	DetailPartitioning     = "partitioning"
	DetailSortOrder        = "sort-order"
	DetailFormatVersion    = "format-version"
	DetailViewVersion      = "view-version"
	DetailLocation         = "location"
	DetailSetProperties    = "set-properties"
	DetailRemoveProperties = "remove-properties"
	DetailSetRef           = "set-ref"
	DetailRemoveRef        = "remove-ref"
	DetailStatistics       = "statistics"
)

// Detail is an entry of a Delta's Summary in typed form. management.ChangeDetail describes the fields.
type Detail struct {
	Type, Operation string

	AddedRows, DeletedRows, PositionDeletes, EqualityDeletes uint64

	AddedColumns, ChangedColumns, DroppedColumns, Properties []string

	Count, FormatVersion int
	Ref, RefType         string
}

func propertiesDetail(typ string, names []string) Detail {
	return Detail{Type: typ, Properties: names[:min(len(names), maxNames)], Count: len(names)}
}

// reduceDetails removes the information that the outline hides from d.Summary and d.Details. It removes the counts unless o.Counts is set. It
// also removes property names that may be paths.
func (o Outline) reduceDetails(d *Delta) {
	for i, detail := range d.Details {
		namesPath := slices.ContainsFunc(detail.Properties, func(name string) bool { return strings.Contains(name, "/") })
		switch {
		case detail.Type == DetailSnapshot && !o.Counts:
			d.Summary[i] = detail.Operation
		case detail.Type == DetailSetProperties && namesPath:
			d.Summary[i] = "set properties"
		case detail.Type == DetailRemoveProperties && namesPath:
			d.Summary[i] = "unset properties"
		default:
			continue
		}
		d.Details[i] = Detail{Type: detail.Type, Operation: detail.Operation}
	}
}
