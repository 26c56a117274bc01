package types

import (
	"slices"
	"strings"
)

// NestedPaths searches all schemas for nested fields whose path ends in the given path. It returns their full paths, case-folded
// and sorted. List elements, map keys and map values count as unnamed, so "value" does not match every map.
func (l *SchemaHistory) NestedPaths(path string) (out []string) {
	l.findDotted.Do(func() {
		for name := range l.names {
			if strings.Contains(name, ".") {
				l.dotted = append(l.dotted, name)
			}
		}
		slices.Sort(l.dotted)
	})
	if len(l.dotted) == 0 {
		return nil
	}
	suffix := "." + FoldName(path)
	for _, name := range l.dotted {
		if !strings.HasSuffix(name, suffix) {
			continue
		}
		if ids := l.names[name]; len(ids) == 0 || strings.Contains(path, ".") || slices.ContainsFunc(ids, l.hasOwnName) {
			out = append(out, name)
		}
	}
	return out
}

func (l *SchemaHistory) hasOwnName(id int) bool {
	return slices.ContainsFunc(l.schemas, func(b *SchemaIndex) bool {
		f := b.FieldByID(id)
		return f != nil && (f.Parent < 0 || b.Fields[f.Parent].Type.Kind == KindStruct)
	})
}

// HadAnywhere is like Had, but also matches nested fields whose path ends in the given path.
func (l *SchemaHistory) HadAnywhere(path string) bool {
	return l.Had(path) || len(l.NestedPaths(path)) > 0
}

// IDsAnywhere is like IDs, but also matches nested fields whose path ends in the given path.
func (l *SchemaHistory) IDsAnywhere(path string) []int {
	ids := slices.Clone(l.IDs(path))
	for _, nested := range l.NestedPaths(path) {
		ids = append(ids, l.names[nested]...)
	}
	return ids
}

// Maskable returns the fields that a reader must mask to hide the field with the given id. This is the outermost list or map around
// the field, or the field itself if there is none. The result has several ids only if the field was moved between schemas.
func (l *SchemaHistory) Maskable(id int) (ids []int) {
	for _, b := range l.schemas {
		i, ok := b.byID[id]
		if !ok {
			continue
		}
		for around := b.enclosingCollection(i); around != nil; around = b.enclosingCollection(i) {
			i = b.byID[around.ID]
		}
		if outer := b.Fields[i].ID; !slices.Contains(ids, outer) {
			ids = append(ids, outer)
		}
	}
	return ids
}
