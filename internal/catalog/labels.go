package catalog

import (
	"context"
	"maps"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Labels are the labels of a table or view and of its columns.
type Labels struct {
	Object map[string]string
	// Fields has the labels of columns by field id.
	Fields map[int32]map[string]string
	// Revision changes with the labels. It is 0 if there are none.
	Revision uint64
	Index    uint64
}

// LabelsChange sets labels, and removes those whose value is nil.
type LabelsChange struct {
	Object map[string]*string
	Fields map[int32]map[string]*string
	// Clear removes all labels first.
	Clear bool
}

// Limits of labels. Each load of a table reads them.
const (
	maxLabels          = 50 // of a table, a view or a column
	maxLabelKeyBytes   = 128
	maxLabelValueBytes = 256
	maxLabelsBytes     = 256 << 10 // of a table or view with its columns
)

// Keys have no "=", because policies name a label as KEY or KEY=VALUE, and don't end with "-", which removes a label
// in commands.
var labelKey = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._/-]*[A-Za-z0-9])?$`)

// Labels returns the labels of a table, or of a view.
func (c *Catalog) Labels(ctx context.Context, read ledger.Read, warehouse string, id Identifier, view bool) (*Labels, error) {
	if view {
		return views.labels(ctx, c.core, read, warehouse, id)
	}
	return tables.labels(ctx, c.core, read, warehouse, id)
}

// ChangeLabels changes the labels of a table, or of a view, and returns the log index of that.
func (c *Catalog) ChangeLabels(ctx context.Context, ch ledger.Change, warehouse string, id Identifier, view bool, change LabelsChange) (uint64, error) {
	if view {
		return views.changeLabels(ctx, c.core, ch, warehouse, id, change)
	}
	return tables.changeLabels(ctx, c.core, ch, warehouse, id, change)
}

func (k *kind[R]) labels(ctx context.Context, c *core, read ledger.Read, warehouse string, id Identifier) (*Labels, error) {
	_, e, index, err := k.lookup(ctx, c, read, warehouse, id)
	if err != nil {
		return nil, err
	}
	labels := labelsOf(e.labels, e.labelsRevision)
	labels.Index = index
	return &labels, nil
}

func labelsOf(rec *state.Labels, revision uint64) Labels {
	out := Labels{Object: rec.GetObject(), Revision: revision}
	if len(rec.GetFields()) > 0 {
		out.Fields = make(map[int32]map[string]string, len(rec.GetFields()))
		for id, field := range rec.GetFields() {
			out.Fields[id] = field.GetLabels()
		}
	}
	return out
}

func (k *kind[R]) changeLabels(ctx context.Context, c *core, ch ledger.Change, warehouse string, id Identifier, change LabelsChange) (uint64, error) {
	res, err := k.change(ctx, c, ch, warehouse, id, "label", func(_ context.Context, p *plan) error {
		if p.View.CommandVersion < command.LabelsVersion {
			return ledger.Refuse(ledger.KindUnavailable, "Labels need this release on all nodes: upgrade the others (floeberg cluster status names them), "+
				"and with --upgrade manual run floeberg cluster upgrade finish; nothing was changed")
		}
		e, err := k.findExpected(p, ch, id)
		if err != nil {
			return err
		}
		schema, err := k.schema(p, e)
		if err != nil {
			return err
		}
		labels, err := change.apply(e.labels, schema)
		if err != nil {
			return err
		}
		key := state.LabelsKey(p.wh.Name, id.Namespace, id.Name)
		// The table may have been dropped and created again, or have lost the column.
		p.Require(command.KeyUnchanged(e.key, e.revision), command.KeyUnchanged(key, e.labelsRevision))
		if proto.Equal(labels, e.labels) {
			p.Nothing = true
			return nil
		}
		p.Event(eventOf(strings.ToLower(string(k.holder))+".label", p.wh, id, e.record))
		if len(labels.Object)+len(labels.Fields) == 0 {
			p.Write(command.DeleteKey(key))
			return nil
		}
		return p.Put(key, labels)
	})
	return res.Index, WithoutConflict(id, err)
}

// apply returns the changed labels. Each column that gets one must be in the schema.
func (ch LabelsChange) apply(old *state.Labels, schema *types.Schema) (*state.Labels, error) {
	out := &state.Labels{Fields: map[int32]*state.FieldLabels{}}
	if !ch.Clear {
		out.Object = maps.Clone(old.GetObject())
		maps.Copy(out.Fields, old.GetFields())
	}
	var err error
	if out.Object, err = merge(out.Object, ch.Object); err != nil {
		return nil, err
	}
	for id, changed := range ch.Fields {
		known, err := schema.HasField(int(id))
		if err != nil {
			return nil, metadata.Refusal(err)
		}
		labels, err := merge(maps.Clone(out.Fields[id].GetLabels()), changed)
		switch {
		case err != nil:
			return nil, err
		case len(labels) == 0:
			delete(out.Fields, id)
		case !known && setsLabel(changed):
			return nil, ledger.Refuse(ledger.KindInvalid, "Invalid labels: there is no column with field id %d", id)
		default:
			out.Fields[id] = &state.FieldLabels{Labels: labels}
		}
	}
	if size := proto.Size(out); size > maxLabelsBytes {
		return nil, ledger.Refuse(ledger.KindTooLarge, "The labels are too large: %d bytes in all, at most %d are possible", size, maxLabelsBytes)
	}
	return out, nil
}

// setsLabel reports whether a change does more than remove labels.
func setsLabel(change map[string]*string) bool {
	for _, value := range change {
		if value != nil {
			return true
		}
	}
	return false
}

// merge changes the labels of one object.
func merge(labels map[string]string, change map[string]*string) (map[string]string, error) {
	if labels == nil {
		labels = map[string]string{}
	}
	for key, value := range change {
		if value == nil {
			delete(labels, key)
			continue
		}
		if !labelKey.MatchString(key) || len(key) > maxLabelKeyBytes {
			return nil, ledger.Refuse(ledger.KindInvalid, "Invalid label %q: a key has up to %d letters, digits, dots, dashes, underscores and slashes, "+
				"and begins and ends with a letter or digit", usertext.Excerpt(key), maxLabelKeyBytes)
		}
		if len(*value) > maxLabelValueBytes || !utf8.ValidString(*value) || strings.ContainsFunc(*value, unicode.IsControl) {
			return nil, ledger.Refuse(ledger.KindInvalid, "Invalid label %s: a value has up to %d bytes without control characters", key, maxLabelValueBytes)
		}
		labels[key] = *value
	}
	if len(labels) > maxLabels {
		return nil, ledger.Refuse(ledger.KindInvalid, "Invalid labels: %d on one object, at most %d are possible", len(labels), maxLabels)
	}
	return labels, nil
}

// dropLabels adds the deletion of an entry's labels, if there are any.
func (p *plan) dropLabels(id Identifier, revision uint64) {
	key := state.LabelsKey(p.wh.Name, id.Namespace, id.Name)
	p.Require(command.KeyUnchanged(key, revision))
	if revision != 0 {
		p.Write(command.DeleteKey(key))
	}
}
