package iceberg

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// MainBranch is the branch that defines the current state of the table.
const MainBranch = "main"

// RefType is the type of a reference: a branch moves with commits, a tag does not.
type RefType string

// The types of references.
const (
	Branch RefType = "branch"
	Tag    RefType = "tag"
)

// Ref is a branch or a tag with its retention settings.
type Ref struct {
	SnapshotID         int64
	Type               RefType
	MinSnapshotsToKeep *int
	MaxSnapshotAgeMs   *int64
	MaxRefAgeMs        *int64
}

type namedRef struct {
	name string
	Ref
	raw []byte
}

// readRef reads the members that are common to refs in documents and set-snapshot-ref
// updates.
func readRef(r *jsonread.Reader) Ref {
	ref := Ref{
		SnapshotID:         r.Long("snapshot-id"),
		Type:               RefType(strings.ToLower(r.String("type"))),
		MinSnapshotsToKeep: r.OptInt("min-snapshots-to-keep"),
		MaxSnapshotAgeMs:   r.OptLong("max-snapshot-age-ms"),
		MaxRefAgeMs:        r.OptLong("max-ref-age-ms"),
	}
	switch {
	case r.Err != nil:
	case ref.Type != Branch && ref.Type != Tag:
		r.Fail("Invalid snapshot ref type: %s", jsonread.Excerpt([]byte(ref.Type)))
	case ref.Type == Tag && ref.MinSnapshotsToKeep != nil:
		r.Fail("Tags do not support setting minSnapshotsToKeep")
	case ref.Type == Tag && ref.MaxSnapshotAgeMs != nil:
		r.Fail("Tags do not support setting maxSnapshotAgeMs")
	case ref.MinSnapshotsToKeep != nil && *ref.MinSnapshotsToKeep <= 0:
		r.Fail("Min snapshots to keep must be greater than 0")
	case ref.MaxSnapshotAgeMs != nil && *ref.MaxSnapshotAgeMs <= 0:
		r.Fail("Max snapshot age must be greater than 0 ms")
	case ref.MaxRefAgeMs != nil && *ref.MaxRefAgeMs <= 0:
		r.Fail("Max reference age must be greater than 0")
	}
	return ref
}

func newRef(name string, ref Ref) namedRef {
	dst := jsonread.AppendIntMember([]byte{'{'}, "snapshot-id", ref.SnapshotID)
	dst = jsonread.AppendStringMember(dst, "type", string(ref.Type))
	if ref.MinSnapshotsToKeep != nil {
		dst = jsonread.AppendIntMember(dst, "min-snapshots-to-keep", int64(*ref.MinSnapshotsToKeep))
	}
	if ref.MaxSnapshotAgeMs != nil {
		dst = jsonread.AppendIntMember(dst, "max-snapshot-age-ms", *ref.MaxSnapshotAgeMs)
	}
	if ref.MaxRefAgeMs != nil {
		dst = jsonread.AppendIntMember(dst, "max-ref-age-ms", *ref.MaxRefAgeMs)
	}
	return namedRef{name, ref, append(dst, '}')}
}

func (r Ref) equal(other Ref) bool {
	return r.SnapshotID == other.SnapshotID && r.Type == other.Type &&
		samePointee(r.MinSnapshotsToKeep, other.MinSnapshotsToKeep) &&
		samePointee(r.MaxSnapshotAgeMs, other.MaxSnapshotAgeMs) &&
		samePointee(r.MaxRefAgeMs, other.MaxRefAgeMs)
}

func samePointee[T comparable](a, b *T) bool {
	return a == nil && b == nil || a != nil && b != nil && *a == *b
}

// parseRefs parses the refs of a document, ordered by name.
func parseRefs(raw []byte) ([]namedRef, error) {
	refs := []namedRef{}
	c := jsonread.WalkObject(raw)
	for c.Next() {
		if jsonread.IsNull(c.Value) {
			return nil, formaterr.Invalidf("Cannot parse snapshot reference %s from null", jsonread.Excerpt(c.Key))
		}
		r := jsonread.Object(c.Value, "snapshot reference")
		ref := readRef(r)
		if r.Err != nil {
			return nil, r.Err
		}
		refs = append(refs, namedRef{string(c.Key), ref, jsonread.AppendWithoutNulls(nil, c.Value)})
	}
	if c.Bad {
		return nil, formaterr.Invalidf("Cannot parse refs from non-object: %s", jsonread.Excerpt(raw))
	}
	slices.SortFunc(refs, func(a, b namedRef) int { return strings.Compare(a.name, b.name) })
	return refs, nil
}

func findRef(refs []namedRef, name string) (int, bool) {
	return slices.BinarySearchFunc(refs, name, func(r namedRef, name string) int { return strings.Compare(r.name, name) })
}
