package manifest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"unsafe"
)

// Every error of this package matches one of these, except errors of the given reader.
var (
	// ErrMalformed is returned if a file violates the Avro format or lacks a required
	// field.
	ErrMalformed = errors.New("malformed Avro file")
	// ErrUnsupported is returned if a file uses something that this package can't read, copy or write. Examples are an unknown compression codec
	// and an unknown field.
	ErrUnsupported = errors.New("unsupported Avro file")
)

func malformed(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
}

// File is an entry of a manifest list.
type File struct {
	// Path is the location of the manifest.
	Path string
	// Length is the manifest's size in bytes according to its writer. It may be wrong.
	Length int64
	// SpecID is the partition spec of the files.
	SpecID int
	// Deletes is true if the manifest contains delete files, and false for data files.
	Deletes bool
	// Encrypted is true if the manifest has key metadata and can't be read without the
	// key.
	Encrypted bool
	// SequenceNumber and SnapshotID belong to the snapshot that added the manifest. The manifest's entries inherit both values.
	SequenceNumber, SnapshotID int64
	// AddedFiles and ExistingFiles count the entries with that status; -1 is unknown.
	AddedFiles, ExistingFiles int64
	// FirstRowID is the start of the row ids for those data files that have no first row id of their own. It may be nil.
	FirstRowID *int64
	// Partitions summarizes the partition values, one element for each field of the spec.
	// It is nil if it is unknown.
	Partitions []Summary
}

// Summary describes the values of one partition field in a manifest.
type Summary struct {
	// HasNull and HasNaN are false if there is no null and no NaN. They are true if this is
	// unknown.
	HasNull, HasNaN bool
	// Lower and Upper are the bounds of the values that are neither null nor NaN, in Iceberg's binary single-value form. They may be
	// nil.
	Lower, Upper []byte
}

// Embedded returns a File for a manifest that a snapshot lists directly, without a manifest list. Only format version 1 allows this.
func Embedded(path string, snapshotID int64) File {
	return File{Path: path, SnapshotID: snapshotID, AddedFiles: -1, ExistingFiles: -1}
}

// Entry is an entry of a manifest.
type Entry struct {
	// Path is the location of the data file or delete file.
	Path string
	// Removed is true if the snapshot that wrote the entry removed the file from the
	// table.
	Removed bool
	// Size is the file's size in bytes.
	Size int64
}

// ReadList yields the entries of a manifest list and stops after the first error. The
// memory for all entries is limited.
func ReadList(r io.Reader) iter.Seq2[File, error] {
	memory := 0
	return readObjects(r, func(d *decoder, s *schema) (File, error) {
		f := File{AddedFiles: -1, ExistingFiles: -1}
		var specID, content int64
		firstRowID := int64(-1)
		var key []byte
		err := d.readFields(s, fields{
			"manifest_path": readString(&f.Path), "manifest_length": &f.Length, "partition_spec_id": &specID, "content": &content,
			"sequence_number": &f.SequenceNumber, "added_snapshot_id": &f.SnapshotID, "first_row_id": &firstRowID, "key_metadata": &key,
			"added_files_count": &f.AddedFiles, "added_data_files_count": &f.AddedFiles,
			"existing_files_count": &f.ExistingFiles, "existing_data_files_count": &f.ExistingFiles,
			"partitions": func(d *decoder, s *schema) error {
				return d.readItems(s, func(s *schema) error {
					p, err := d.readSummary(s)
					f.Partitions = append(f.Partitions, p)
					memory += len(p.Lower) + len(p.Upper) + int(unsafe.Sizeof(p))
					return cmp.Or(err, checkMemory(memory))
				})
			},
		})
		f.SpecID, f.Deletes, f.Encrypted = int(specID), content != 0, len(key) > 0
		if firstRowID >= 0 {
			f.FirstRowID = &firstRowID
		}
		if err == nil && f.Path == "" {
			err = malformed("entry has no manifest_path")
		}
		memory += len(f.Path) + int(unsafe.Sizeof(f))
		return f, cmp.Or(err, checkMemory(memory))
	})
}

// maxMemory limits the memory for a manifest or a list. Writers start a new manifest after 8 MiB, and such a
// manifest needs a few times that size in memory.
const maxMemory = 512 << 20

func checkMemory(bytes int) error {
	if bytes > maxMemory {
		return malformed("file needs more than %d bytes of memory", maxMemory)
	}
	return nil
}

func readString(v *string) func(*decoder, *schema) error {
	return func(d *decoder, s *schema) error {
		raw, err := d.readValue(s)
		*v = string(raw)
		return err
	}
}

// readSummary reads the summary of a partition field. Missing fields count as unknown.
func (d *decoder) readSummary(s *schema) (Summary, error) {
	const no = "\x00"
	var null, nan []byte
	var bounds [2][]byte
	read := func(v *[]byte) func(*decoder, *schema) error {
		return func(d *decoder, s *schema) error {
			raw, err := d.readValue(s)
			*v = bytes.Clone(raw)
			return err
		}
	}
	s, err := d.unionBranch(s)
	if err == nil && s.kind != kindNull {
		err = d.readFields(s, fields{"contains_null": read(&null), "contains_nan": read(&nan), "lower_bound": read(&bounds[0]), "upper_bound": read(&bounds[1])})
	}
	if len(bounds[1]) == 0 {
		// Some writers leave the bounds null or empty although the partition field has values, and still fill in the rest of the
		// summary. So treat a summary without bounds as unknown.
		return Summary{HasNull: true, HasNaN: true}, err
	}
	return Summary{HasNull: string(null) != no, HasNaN: string(nan) != no, Lower: bounds[0], Upper: bounds[1]}, err
}

// ReadEntries yields the entries of a manifest and stops after the first error.
func ReadEntries(r io.Reader) iter.Seq2[Entry, error] {
	return readObjects(r, func(d *decoder, s *schema) (Entry, error) {
		var e Entry
		var status int64
		err := d.readFields(s, fields{"status": &status, "data_file": func(d *decoder, s *schema) error {
			return d.readFields(s, fields{"file_path": readString(&e.Path), "file_size_in_bytes": &e.Size})
		}})
		e.Removed = status == statusDeleted
		if err == nil && e.Path == "" {
			err = malformed("entry has no data_file.file_path")
		}
		return e, err
	})
}

// readObjects decodes each object of a file with decode and yields the results.
func readObjects[T any](r io.Reader, decode func(*decoder, *schema) (T, error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var zero T
		f, err := openContainer(r)
		if err != nil {
			yield(zero, err)
			return
		}
		for {
			d, objects, err := f.nextBlock()
			if errors.Is(err, io.EOF) {
				return
			}
			if err != nil {
				yield(zero, err)
				return
			}
			for range objects {
				v, err := decode(d, f.schema)
				if err != nil {
					yield(zero, err)
					return
				}
				if !yield(v, nil) {
					return
				}
			}
			if rest := len(d.data) - d.pos; rest > 0 {
				yield(zero, malformed("block has %d bytes after its %d objects", rest, objects))
				return
			}
		}
	}
}
