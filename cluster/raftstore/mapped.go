package raftstore

import (
	"reflect"

	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

// Bolt maps its whole file, and each page that it has touched counts as memory of the process. So a node would
// grow with its log. The store releases the pages after each write, and after reads of mappedBytes.
const (
	mappedBytes = 8 << 20
	// faultBytes is how much Linux maps around a page that is read.
	faultBytes = 64 << 10
)

// mappingOf returns bolt's mapping of the file, which is a private field, or nil if the library has changed.
// The size in the file's header is no substitute: in a damaged file it can reach into other memory.
func mappingOf(db *bbolt.DB) []byte {
	field := reflect.ValueOf(db).Elem().FieldByName("dataref")
	if !field.IsValid() || field.Type() != reflect.TypeFor[[]byte]() {
		return nil
	}
	return field.Bytes()
}

// releasePages removes the file's pages from the process. They stay in the system's cache, and are mapped again
// when they are read. The open transaction keeps bolt from moving the mapping.
func (s *Store) releasePages(tx *bbolt.Tx) {
	s.mapped.Store(0)
	_ = unix.Madvise(mappingOf(tx.DB()), unix.MADV_DONTNEED) // a failure only costs memory
}

// countRead releases the pages if enough of them were read.
func (s *Store) countRead(tx *bbolt.Tx, bytes int) {
	if s.mapped.Add(int64(bytes+faultBytes)) >= mappedBytes {
		s.releasePages(tx)
	}
}
