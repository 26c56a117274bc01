package manifest

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"sync"
)

// maxAddedManifests limits the manifests that ReadFiles reads. Writers begin a new manifest only after tens of thousands of files.
const maxAddedManifests = 64

// addedAtOnce is how many manifests ReadFiles reads at the same time.
const addedAtOnce = 4

// fileSet has the sorted hashes of the paths of data files. Two files with the same hash only cause a needless conflict.
type fileSet []uint64

// hashPath ignores the scheme, because clients spell the same location as s3:// and s3a://, or file:/ and file:///.
func hashPath(path string) uint64 {
	if scheme, rest, ok := strings.Cut(path, ":"); ok && !strings.Contains(scheme, "/") {
		path = rest
	}
	return maphash.String(seed, strings.TrimLeft(path, "/"))
}

func (s fileSet) overlaps(other fileSet) bool {
	if len(s) > len(other) {
		s, other = other, s
	}
	return slices.ContainsFunc(s, func(hash uint64) bool {
		_, found := slices.BinarySearch(other, hash)
		return found
	})
}

// ReadFiles reads which data files the snapshot added, so that List.Append adds none of them twice. The function read
// returns the content of a manifest, and is called by several goroutines.
func (a *Appended) ReadFiles(read func(path string) ([]byte, error)) error {
	adding := slices.DeleteFunc(slices.Clone(a.own), func(e listEntry) bool { return e.numbers[listAddedFiles] == 0 })
	if len(adding) > maxAddedManifests {
		return fmt.Errorf("%w: the snapshot added more than %d manifests", ErrUnsupported, maxAddedManifests)
	}
	for some := range slices.Chunk(adding, addedAtOnce) {
		bodies, errs := make([][]byte, len(some)), make([]error, len(some))
		var reading sync.WaitGroup
		for i, e := range some {
			reading.Go(func() { bodies[i], errs[i] = read(string(e.path)) })
		}
		reading.Wait()
		if err := cmp.Or(errs...); err != nil {
			return err
		}
		for i, body := range bodies {
			for path, err := range readObjects(bytes.NewReader(body), readAddedPath) {
				if err != nil {
					return fmt.Errorf("manifest %s: %w", some[i].path, err)
				}
				if path != "" {
					a.files = append(a.files, hashPath(path))
				}
			}
		}
	}
	slices.Sort(a.files)
	return nil
}

// readAddedPath reads an entry of a manifest, and returns the path of the added file. If the entry's status is not "added", it returns "".
func readAddedPath(d *decoder, s *schema) (path string, err error) {
	status, firstRowID := int64(-1), int64(-1)
	err = d.readFields(s, fields{"status": &status, "data_file": func(d *decoder, s *schema) error {
		return d.readFields(s, fields{"file_path": readString(&path), "first_row_id": &firstRowID})
	}})
	switch {
	case err != nil:
		return "", err
	case path == "" || status < 0:
		return "", malformed("entry has no status or no data_file.file_path")
	case status != statusAdded:
		return "", nil
	case firstRowID >= 0:
		// Another append may have taken these row ids, and a rebase can change only inherited row ids.
		return "", fmt.Errorf("%w: file %s has its own first row id", ErrUnsupported, path)
	}
	return path, nil
}

// pathsSchema has only those fields of a manifest that ReadFiles needs.
const pathsSchema = `{"type":"record","name":"manifest_entry","fields":[{"name":"status","type":"int","field-id":0},
{"name":"data_file","field-id":2,"type":{"type":"record","name":"r2","fields":[{"name":"file_path","type":"string","field-id":100}]}}]}`

// Adding returns a manifest that adds data files, for List.Add. It has only their paths, so no engine can read it.
func Adding(paths ...string) []byte {
	var entries []byte
	for _, path := range paths {
		entries = appendText(binary.AppendVarint(entries, statusAdded), path)
	}
	return containerOf([]string{"avro.schema", pathsSchema, "avro.codec", "null"}, listBlock(len(paths), entries))
}
