package importer

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
)

// Policies depend on labels, but the REST protocol can't register a table together with its labels. So the import first checks that it has
// permission to set labels. The import then registers the table, and sets the labels immediately afterwards. If setting the labels fails, the
// import removes the table again.

// maxNamedLabels limits how many labels an item's Reason lists.
const maxNamedLabels = 5

// labelSet returns the labels as a set of strings of the form KEY=VALUE. The string for a column's label also contains the column's field id.
func labelSet(l client.LoadedLabels) map[string]bool {
	set := map[string]bool{}
	for key, value := range l.Object {
		set[fmt.Sprintf("%q=%q", key, value)] = true
	}
	for _, field := range l.Fields {
		for key, value := range field.Labels {
			set[fmt.Sprintf("%q=%q of field %d", key, value, field.ID)] = true
		}
	}
	return set
}

// labelsMissing returns the wanted labels that an object lacks.
func labelsMissing(wanted, has client.LoadedLabels) []string {
	set := labelSet(has)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(labelSet(wanted))), func(label string) bool { return set[label] })
}

// checkMayLabel returns an error if the cluster would refuse to set labels on an item, which need not be registered
// yet. It tests this with an empty label change.
func (i *Import) checkMayLabel(ctx context.Context, it *Item) error {
	if err := i.Target.ChangeLabels(ctx, it.Kind, it.Name, struct{}{}); err != nil && !client.IsNotFound(err) {
		return fmt.Errorf("its labels can't be set: %w", err)
	}
	return nil
}

// setLabels gives an item the source's labels.
func (i *Import) setLabels(ctx context.Context, it *Item, labels client.LoadedLabels) error {
	fields := make([]map[string]any, len(labels.Fields))
	for n, field := range labels.Fields {
		fields[n] = map[string]any{"field_id": field.ID, "labels": field.Labels}
	}
	return repeat(func() error {
		return i.Target.ChangeLabels(ctx, it.Kind, it.Name, map[string]any{"labels": labels.Object, "fields": fields})
	})
}

// labelNew sets the labels of an item that was just added. If that fails, it removes the item again.
func (i *Import) labelNew(ctx context.Context, it *Item, source *entry) error {
	err := i.setLabels(ctx, it, source.labels)
	if err == nil {
		return nil
	}
	if failed := i.Target.RemoveAt(ctx, it.Kind, it.Name, source.file); failed != nil {
		return fmt.Errorf("the %s %s is in the warehouse WITHOUT its labels, and can't be removed (%s); set them or drop it: %w", it.Kind, it.Name, failed.Error(), err)
	}
	return fmt.Errorf("it was removed again because its labels can't be set: %w", err)
}

// completeLabels handles an item that is already in the warehouse but lacks some of the source's labels. A killed import can leave an item
// with no labels and no new commits. In that case, completeLabels sets the labels. Otherwise it marks the item as Skipped.
func (i *Import) completeLabels(ctx context.Context, it *Item, source *entry, have *loaded) error {
	names := labelsMissing(source.labels, have.Labels)
	if len(names) == 0 {
		return nil
	}
	if len(names) > maxNamedLabels {
		names = append(names[:maxNamedLabels], fmt.Sprintf("and %d more", len(names)-maxNamedLabels))
	}
	lacks := "it lacks labels of the source: " + strings.Join(names, ", ")
	switch {
	case len(labelSet(have.Labels)) > 0 || have.MetadataLocation != source.file:
		it.Status, it.Reason = Skipped, fmt.Sprintf("%s; set them with floeberg %s label", lacks, it.Kind)
		return nil
	case i.DryRun:
		it.Reason = lacks + "; the import adds them"
		return i.checkMayLabel(ctx, it)
	}
	if err := i.setLabels(ctx, it, source.labels); err != nil {
		return fmt.Errorf("%s: %w", lacks, err)
	}
	it.Reason = "its labels were missing, and were added"
	return nil
}
