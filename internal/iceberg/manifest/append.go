package manifest

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"io"
	"slices"
	"strconv"
	"sync"
)

// Appended describes how a snapshot changed the manifests of its parent. The snapshot added files. It may also have rewritten manifests, as
// clients do when they merge manifests or compact data files.
type Appended struct {
	own       []listEntry // the manifests that the snapshot wrote
	kept      digest      // the other ones
	rewrites  bool        // whether the snapshot rewrote manifests
	rewritten int64       // rows that these had
	block     []byte      // of the other manifests in that case
	files     fileSet     // that the snapshot added; see ReadFiles
}

// listEntry is an entry of a manifest list with the fields of listSchemas.
type listEntry struct {
	raw, path  []byte
	numbers    [12]int64 // the fields after the path
	rest       []byte    // the fields between these and first_row_id
	firstRowID int64     // or -1
}

// These constants are indexes into listEntry.numbers, for the fields that an append changes or checks. Index 0 is the size of the
// manifest.
const (
	listSpec                                                 = 1
	listContent, listSequence, listMinSequence, listSnapshot = 2, 3, 4, 5
	listAddedFiles, listExistingFiles, listDeletedFiles      = 6, 7, 8
	listAddedRows, listExistingRows, listDeletedRows         = 9, 10, 11
)

// rows returns the number of rows in the manifest's files.
func (e *listEntry) rows() int64 { return e.numbers[listAddedRows] + e.numbers[listExistingRows] }

// isEmpty reports whether the manifest only records removed files. Such a manifest belongs to the snapshot that
// removed the files: clients leave it out of later lists, and delete it when that snapshot expires.
func (e *listEntry) isEmpty() bool {
	return e.numbers[listAddedFiles]+e.numbers[listExistingFiles] == 0
}

// listEntries reads a manifest list and calls the callback for every entry. An entry is valid only until the next call of the
// callback. listEntries returns ErrUnsupported unless the fields are in the order of the specification, which Iceberg's libraries
// follow. Only the field key_metadata may be missing, as in DuckDB's lists; it then reads as null.
func listEntries(r io.Reader, version int, each func(e *listEntry) error) error {
	var known *schema
	var keyless bool
	for e, err := range readObjects(r, func(d *decoder, s *schema) (e listEntry, err error) {
		if s != known {
			if keyless = !s.equal(listTypes()[version]); keyless && !s.equal(withoutKey(listTypes()[version])) {
				return e, fmt.Errorf("%w: unknown order of fields", ErrUnsupported)
			}
		}
		known, e.firstRowID = s, -1
		begin := d.pos
		e.path, err = d.readLengthPrefixed()
		for i := 0; i < len(e.numbers) && err == nil; i++ {
			e.numbers[i], err = d.varint()
		}
		rest := d.pos
		for i := 1 + len(e.numbers); i < len(s.fields) && err == nil; i++ {
			if s.fields[i].name == "first_row_id" {
				e.rest = d.data[rest:d.pos]
				err = d.readInteger(s.fields[i].schema, &e.firstRowID)
			} else if err = d.skipValue(s.fields[i].schema); err == nil {
				e.rest = d.data[rest:d.pos]
			}
		}
		e.raw = d.data[begin:d.pos]
		if keyless && err == nil {
			key := rest - begin + len(e.rest)
			e.raw = slices.Concat(e.raw[:key], []byte{0}, e.raw[key:])
			e.rest = e.raw[rest-begin : key+1]
		}
		return e, err
	}) {
		if err == nil {
			err = each(&e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// withoutKey returns the schema of a manifest list without the field key_metadata.
func withoutKey(s *schema) *schema {
	return &schema{kind: s.kind, fields: slices.DeleteFunc(slices.Clone(s.fields), func(f field) bool { return f.name == "key_metadata" })}
}

// equal reports whether two schemas have the same encoding and the same fields.
func (s *schema) equal(other *schema) bool {
	return s.kind == other.kind && s.size == other.size && (s.items == nil || s.items.equal(other.items)) &&
		slices.EqualFunc(s.branches, other.branches, (*schema).equal) &&
		slices.EqualFunc(s.fields, other.fields, func(a, b field) bool { return a.id == b.id && a.schema.equal(b.schema) })
}

// digest identifies a set of manifests by the sum of their paths' hashes. It leaves out manifests without files,
// because not all clients keep such manifests.
type digest struct {
	manifests int
	sum       uint64
	rows      int64
}

// seed is random, so that a client can't choose paths with equal hashes.
var seed = maphash.MakeSeed()

func (d *digest) add(e *listEntry) {
	if e.isEmpty() {
		return
	}
	d.manifests++
	d.sum += maphash.Bytes(seed, e.path)
	d.rows += e.rows()
}

// ReadAppended reads the manifest list of an append. It returns ErrUnsupported if the snapshot added delete files, or added no
// manifest. It also returns ErrUnsupported unless the new manifests have the sequence numbers and row ids that List.Append would
// assign.
func ReadAppended(body []byte, version int, snapshot, sequence, firstRowID int64) (*Appended, error) {
	a := &Appended{}
	err := listEntries(bytes.NewReader(body), version, func(e *listEntry) error {
		n := &e.numbers
		switch {
		case n[listSnapshot] != snapshot:
			a.kept.add(e)
			return nil
		case n[listSequence] != sequence || n[listMinSequence] > sequence || min(n[listAddedRows], n[listExistingRows]) < 0,
			n[listContent] != 0 && n[listAddedFiles] != 0:
			return fmt.Errorf("%w: manifest %s has delete files or invalid numbers", ErrUnsupported, e.path)
		case version > 2 && n[listContent] == 0:
			if e.firstRowID != firstRowID && e.rows() > 0 {
				return fmt.Errorf("%w: manifest %s has an unexpected first row id", ErrUnsupported, e.path)
			}
			firstRowID += e.rows()
		}
		a.rewrites = a.rewrites || n[listExistingFiles] != 0 || n[listDeletedFiles] != 0
		a.rewritten += n[listExistingRows] + n[listDeletedRows]
		a.own = append(a.own, listEntry{path: bytes.Clone(e.path), numbers: *n, rest: bytes.Clone(e.rest)})
		return nil
	})
	if err == nil && a.rewrites {
		a.block, err = otherManifests(body, version, snapshot)
	}
	if err == nil && (len(a.own) == 0 || len(a.block) > maxBlockBytes) {
		err = fmt.Errorf("%w: the snapshot added no manifest, or the list is too large", ErrUnsupported)
	}
	if err != nil {
		return nil, err
	}
	return a, nil
}

// SpecIDs returns the partition specs of the manifests that the snapshot wrote.
func (a *Appended) SpecIDs() []int {
	ids := make([]int, len(a.own))
	for i, e := range a.own {
		ids[i] = int(e.numbers[listSpec])
	}
	return ids
}

// otherManifests returns an Avro block with the entries of a manifest list. It omits empty manifests, and the manifests that the given
// snapshot wrote.
func otherManifests(body []byte, version int, snapshot int64) ([]byte, error) {
	var others int
	var entries []byte
	err := listEntries(bytes.NewReader(body), version, func(e *listEntry) error {
		if e.numbers[listSnapshot] != snapshot && !e.isEmpty() {
			others, entries = others+1, append(entries, e.raw...)
		}
		return nil
	})
	return listBlock(others, entries), err
}

// List has the manifests of a snapshot, and remembers the manifests of the appends before that snapshot. A List is immutable.
type List struct {
	*listed
	version int
	blocks  []byte // of the manifests with files
	emptied []byte // a block of the snapshot's own manifests without files, which the next list does not have
}

// listed describes the manifests of one snapshot. The Lists of later snapshots refer to this description as an ancestor, and don't copy it.
type listed struct {
	snapshot int64
	digest
	end      int     // of its manifests in the blocks, until a later snapshot rewrites manifests
	rewrites bool    // whether the snapshot did so
	files    fileSet // that the snapshot added
	parent   *listed
	parents  int // that are remembered
}

// A List remembers keptSnapshots snapshots, and up to twice as many before it drops the older ones.
const keptSnapshots = 1000

// latest returns a copy of s whose chain of ancestors is cut to the given length.
func (s *listed) latest(parents int) *listed {
	cut := *s
	if cut.parent, cut.parents = nil, parents; parents > 0 {
		cut.parent = s.parent.latest(parents - 1)
	}
	return &cut
}

// NewList returns the list of a branch without a snapshot. id must be negative.
func NewList(version int, id int64) *List {
	return &List{listed: &listed{snapshot: id}, version: version}
}

// ReadHead reads the manifest list of a branch's snapshot.
func ReadHead(r io.Reader, version int, snapshot int64) (*List, error) {
	var all digest
	var manifests int
	var entries []byte
	err := listEntries(r, version, func(e *listEntry) error {
		if e.isEmpty() {
			return nil
		}
		if version > 2 && e.firstRowID < 0 && e.numbers[listContent] == 0 {
			// After an upgrade to version 3, old manifests have no row ids until a client's next snapshot assigns them.
			return fmt.Errorf("%w: manifest %s has no first row id", ErrUnsupported, e.path)
		}
		all.add(e)
		manifests, entries = manifests+1, append(entries, e.raw...)
		if len(entries) > maxBlockBytes {
			return fmt.Errorf("%w: the manifest list is too large", ErrUnsupported)
		}
		return nil
	})
	block := listBlock(manifests, entries)
	return &List{listed: &listed{snapshot: snapshot, digest: all, end: len(block)}, version: version, blocks: block}, err
}

// listBlock returns a block of a manifest list.
func listBlock(manifests int, entries []byte) []byte {
	if manifests == 0 {
		return nil
	}
	return append(appendText(binary.AppendVarint(nil, int64(manifests)), entries), listSync...)
}

// next returns the list of the next snapshot.
func (l *List) next(s listed, emptied []byte, blocks ...[]byte) *List {
	if s.parent = l.listed; l.parents+1 == 2*keptSnapshots {
		s.parent = l.latest(keptSnapshots)
	}
	next := &List{&s, l.version, slices.Concat(blocks...), emptied}
	s.end, s.parents = len(next.blocks), s.parent.parents+1
	return next
}

// Snapshot returns the id of the snapshot.
func (l *List) Snapshot() int64 { return l.snapshot }

// Len returns the number of manifests that have files.
func (l *List) Len() int { return l.manifests }

// Bytes returns the memory size.
func (l *List) Bytes() int {
	size := len(l.blocks) + len(l.emptied)
	for s := l.listed; s != nil; s = s.parent {
		size += 96 + 8*cap(s.files)
	}
	return size
}

// Follows reports whether the list has the history since the given snapshot. Append needs that history.
func (l *List) Follows(snapshot int64) bool {
	s := l.listed
	for s != nil && s.snapshot != snapshot {
		s = s.parent
	}
	return s != nil
}

// Append rebases a client's snapshot onto all snapshots that were committed after its parent, and returns the snapshot's new list. It returns
// false in these cases:
//
//   - The client did not keep all rows of the parent.
//   - The history of l does not reach back to the parent.
//   - A snapshot after the parent has added one of the same data files.
//   - Both the client and a snapshot after the parent have rewritten manifests.
func (l *List) Append(a *Appended, parent, snapshot, sequence, firstRowID int64) (*List, bool) {
	seen, rewritten := l.listed, false
	for ; seen != nil && seen.snapshot != parent; seen = seen.parent {
		if seen.files.overlaps(a.files) {
			return nil, false
		}
		rewritten = rewritten || seen.rewrites
	}
	if seen == nil || !a.rewrites && a.kept != seen.digest || a.rewrites && (rewritten || a.kept.rows+a.rewritten != seen.rows) {
		return nil, false
	}
	all := digest{l.manifests - seen.manifests + a.kept.manifests, l.sum - seen.sum + a.kept.sum, l.rows - seen.rows + a.kept.rows}
	var full, emptied struct {
		manifests int
		entries   []byte
	}
	for _, e := range a.own {
		to := &full
		if e.isEmpty() {
			to = &emptied
		}
		to.manifests, to.entries = to.manifests+1, e.appendNumbered(to.entries, l.version, sequence, firstRowID)
		if e.numbers[listContent] == 0 {
			firstRowID += e.rows()
		}
		all.add(&e)
	}
	block, once := listBlock(full.manifests, full.entries), listBlock(emptied.manifests, emptied.entries)
	s := listed{snapshot: snapshot, digest: all, rewrites: a.rewrites, files: a.files}
	if a.rewrites {
		return l.next(s, once, a.block, block, l.blocks[seen.end:]), true
	}
	return l.next(s, once, l.blocks, block), true
}

// appendNumbered appends the entry of a new manifest to dst, with the given sequence number and first row id.
func (e *listEntry) appendNumbered(dst []byte, version int, sequence, firstRowID int64) []byte {
	numbers := e.numbers
	if numbers[listMinSequence] == numbers[listSequence] {
		numbers[listMinSequence] = sequence
	}
	numbers[listSequence] = sequence
	dst = appendText(dst, e.path)
	for _, n := range numbers {
		dst = binary.AppendVarint(dst, n)
	}
	dst = append(dst, e.rest...)
	switch {
	case version < 3:
		return dst
	case numbers[listContent] != 0:
		return binary.AppendVarint(dst, 0)
	}
	return binary.AppendVarint(binary.AppendVarint(dst, 1), firstRowID)
}

// Add returns the list of a snapshot that adds a manifest with one data file. If merge is true, the new manifest replaces all other
// manifests, and contains their files too.
func (l *List) Add(path string, snapshot, sequence, firstRowID, rows int64, merge bool) *List {
	e := listEntry{path: []byte(path), rest: []byte{0, 0}} // neither partitions nor key metadata
	e.numbers[listSnapshot], e.numbers[listAddedFiles], e.numbers[listAddedRows] = snapshot, 1, rows
	a := &Appended{kept: l.digest, own: []listEntry{e}}
	if merge {
		a.own[0].numbers[listExistingFiles], a.own[0].numbers[listExistingRows] = int64(l.manifests), l.rows
		a.kept, a.rewrites, a.rewritten = digest{}, true, l.rows
	}
	next, _ := l.Append(a, l.Snapshot(), snapshot, sequence, firstRowID)
	return next
}

// File returns the manifest list as a file.
func (l *List) File(parent, sequence, firstRowID int64) []byte {
	header := []string{
		"avro.schema", listSchemas[l.version], "avro.codec", "null", "format-version", strconv.Itoa(l.version),
		"snapshot-id", strconv.FormatInt(l.Snapshot(), 10), "parent-snapshot-id", strconv.FormatInt(parent, 10),
		"sequence-number", strconv.FormatInt(sequence, 10), "first-row-id", strconv.FormatInt(firstRowID, 10),
	}
	header = header[:len(header)-2*(3-l.version)] // Each of the last two came with a format version.
	return append(containerOf(header, l.blocks), l.emptied...)
}

// containerOf returns an Avro file. header alternates between names and values.
func containerOf(header []string, blocks []byte) []byte {
	out := binary.AppendVarint(append(make([]byte, 0, 4096+len(blocks)), magic...), int64(len(header)/2))
	for _, text := range header {
		out = appendText(out, text)
	}
	return append(append(append(out, 0), listSync...), blocks...)
}

func appendText[T string | []byte](dst []byte, text T) []byte {
	return append(binary.AppendVarint(dst, int64(len(text))), text...)
}

// listSync is the Avro sync marker of the manifest lists that this package writes. All lists need the same marker, because they share blocks.
const listSync = "floeberg's list\n"

// listStart and listEnd are the fields that all manifest lists have.
const listStart = `{"type":"record","name":"manifest_file","fields":[
{"name":"manifest_path","type":"string","field-id":500},{"name":"manifest_length","type":"long","field-id":501},
{"name":"partition_spec_id","type":"int","field-id":502},`

// listFields1 and listFields are the fields of manifest lists of format versions 1 and 2.
const listFields1 = listStart + `{"name":"added_snapshot_id","type":"long","field-id":503},
{"name":"added_files_count","type":["null","int"],"default":null,"field-id":504},
{"name":"existing_files_count","type":["null","int"],"default":null,"field-id":505},
{"name":"deleted_files_count","type":["null","int"],"default":null,"field-id":506},
{"name":"added_rows_count","type":["null","long"],"default":null,"field-id":512},
{"name":"existing_rows_count","type":["null","long"],"default":null,"field-id":513},
{"name":"deleted_rows_count","type":["null","long"],"default":null,"field-id":514},` + listEnd

const listFields = listStart + `{"name":"content","type":"int","field-id":517},
{"name":"sequence_number","type":"long","field-id":515},{"name":"min_sequence_number","type":"long","field-id":516},
{"name":"added_snapshot_id","type":"long","field-id":503},{"name":"added_files_count","type":"int","field-id":504},
{"name":"existing_files_count","type":"int","field-id":505},{"name":"deleted_files_count","type":"int","field-id":506},
{"name":"added_rows_count","type":"long","field-id":512},{"name":"existing_rows_count","type":"long","field-id":513},
{"name":"deleted_rows_count","type":"long","field-id":514},` + listEnd

const listEnd = `
{"name":"partitions","type":["null",{"type":"array","element-id":508,"items":{"type":"record","name":"r508","fields":[
{"name":"contains_null","type":"boolean","field-id":509},{"name":"contains_nan","type":["null","boolean"],"default":null,"field-id":518},
{"name":"lower_bound","type":["null","bytes"],"default":null,"field-id":510},
{"name":"upper_bound","type":["null","bytes"],"default":null,"field-id":511}]}}],"default":null,"field-id":507},
{"name":"key_metadata","type":["null","bytes"],"default":null,"field-id":519}`

// listSchemas are the Avro schemas of manifest lists by format version.
var listSchemas = [...]string{
	1: listFields1 + `]}`,
	2: listFields + `]}`,
	3: listFields + `,{"name":"first_row_id","type":["null","long"],"default":null,"field-id":520}]}`,
}

// listTypes returns the parsed schemas.
var listTypes = sync.OnceValue(func() (types [len(listSchemas)]*schema) {
	for version := 2; version < len(types); version++ {
		var err error
		if types[version], _, err = parseSchema([]byte(listSchemas[version])); err != nil {
			panic(err)
		}
	}
	return types
})
