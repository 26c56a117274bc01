package rows

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Inspector finds the data files that must not be rewritten. It is safe for concurrent use.
type Inspector struct {
	// AnyEqualityKey allows equality deletes on any column, even if some client applies them wrongly. The inspector then never returns
	// ErrEqualityKey.
	AnyEqualityKey bool

	store   Store
	table   *iceberg.Table
	mapping nameMapping
	fields  []types.Field
	columns []*column
}

// NewInspector returns the inspector for the current schema of a table. It also accepts a table that Check refuses.
func NewInspector(store Store, t *iceberg.Table) (in *Inspector, err error) {
	in = &Inspector{store: store, table: t}
	if in.mapping, err = parseNameMapping(t); err != nil {
		return nil, err
	}
	if in.fields, err = t.Schema(nil).TopFields(); err != nil {
		return nil, err
	}
	in.addColumns(nil, in.fields)
	return in, nil
}

// addColumns adds the fields and their nested fields to in.columns. It skips fields of unsupported types.
func (in *Inspector) addColumns(parents []*types.Field, fields []types.Field) {
	for i := range fields {
		path := append(slices.Clip(parents), &fields[i])
		if fields[i].Type.Kind == types.KindVariant {
			in.columns = append(in.columns, newVariantColumns(path)...)
		} else if c, err := newColumn(path...); err == nil && !c.isGeospatial() {
			in.columns = append(in.columns, c)
		}
		in.addColumns(path, fields[i].Type.Fields)
	}
}

// StatsFields returns the ids of the fields whose statistics Inspect needs. Only a table with a name mapping has any.
func (in *Inspector) StatsFields() (ids []int) {
	for _, c := range in.columns {
		if in.mapping != nil && c.maxRep == 0 && c.part != valuePart {
			ids = append(ids, c.field.ID)
		}
	}
	return ids
}

// Inspect opens a data file, and returns a refusal if the file must stay as it is. If several refusals apply, it prefers one that
// wraps ErrUnsafe. It reads rows only if the file has no field ids. keys has the ids of the key columns of the equality deletes
// that apply to the file.
func (in *Inspector) Inspect(ctx context.Context, data *scan.File, keys []int64) error {
	if err := checkFormat(data); err != nil {
		return err
	}
	identities, err := identityValues(in.table, data)
	if err != nil {
		return err
	}
	f, err := in.open(ctx, data)
	if err == nil {
		err = in.checkFile(ctx, f, data, keys, identities)
	}
	if err != nil {
		return &FileError{data, err}
	}
	return nil
}

// LacksFieldIDs reports whether a data file is a Parquet file without field ids. It reads only the footer.
func (in *Inspector) LacksFieldIDs(ctx context.Context, data *scan.File) (bool, error) {
	if err := checkFormat(data); err != nil {
		return false, err
	}
	_, err := openFile(newRangeSource(ctx, in.store, data.Path, data.Size), data.Records, nil)
	if err != nil && !errors.Is(err, errNoFieldIDs) {
		return false, &FileError{data, err}
	}
	return err != nil, nil
}

func (in *Inspector) checkFile(ctx context.Context, f *file, data *scan.File, keys []int64, identities map[int][]byte) error {
	if err := in.checkKeys(keys, f.root.hasPath); err != nil {
		return err
	}
	var refused error
	for _, c := range in.columns {
		p, err := f.project(c, identities)
		if err == nil && p.missing && c.field.Type.Kind == types.KindUUID && !isNull(identities[c.field.ID]) {
			return unsafely("the file lacks the uuid column %.100s, and DuckDB reads another value from its partition; delete its rows and insert them again", c.name)
		}
		if err == nil && f.mapped && c.maxRep == 0 {
			err = f.checkImported(ctx, c, data.Stats, identities)
		}
		if errors.Is(err, ErrUnsafe) || err != nil && !errors.Is(err, ErrRefused) {
			return err
		}
		refused = cmp.Or(refused, err)
	}
	return cmp.Or(refused, f.root.requireCurrentField(in.fields))
}

// open opens a data file. If the table has a name mapping, Inspect is likely to read columns, so open fetches a small file whole with one
// call. In all other cases, open fetches only the footer.
func (in *Inspector) open(ctx context.Context, data *scan.File) (f *file, err error) {
	src := newRangeSource(ctx, in.store, data.Path, data.Size)
	if in.mapping != nil {
		if src, err = newSource(ctx, in.store, data.Path, data.Size); err != nil {
			return nil, err
		}
	}
	if f, err = openFile(src, data.Records, in.mapping); err != nil {
		return nil, err
	}
	_, err = f.root.field(0) // This checks the ids, so that no column seems absent because of them.
	return f, err
}

// requireCurrentField refuses a row or a struct for which the file stores none of the current schema's fields.
// Clients don't agree on whether such a value is null.
func (n *node) requireCurrentField(fields []types.Field) error {
	found := false
	for _, f := range fields {
		child, err := n.field(f.ID)
		if err == nil && child != nil && f.Type.Kind == types.KindStruct {
			err = child.requireCurrentField(f.Type.Fields)
		}
		if err != nil {
			return err
		}
		found = found || child != nil
	}
	if !found && len(fields) > 0 {
		return refuse("the file has neither the column %s nor another current one beside it", fields[0].Name)
	}
	return nil
}
