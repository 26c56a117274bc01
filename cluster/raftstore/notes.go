package raftstore

import "errors"

// notePrefix separates the keys of notes (see SetNote) from the other keys in the database.
const notePrefix = "floeberg.note."

// Note returns a value that SetNote has written; nil if there is none.
func (s *Store) Note(name string) ([]byte, error) {
	value, err := s.get([]byte(notePrefix + name))
	if err != nil && !errors.Is(err, errNoKey) {
		return nil, logError(err)
	}
	return value, nil
}

// SetNote stores a value with a checksum in the log's database, and syncs it. Notes share that file with the term, so a note
// is never older than the term. A recovery does not copy notes to the new log.
func (s *Store) SetNote(name string, value []byte) error {
	err := s.opts.Watch(backgroundWrite, func() error { return s.set([]byte(notePrefix+name), value) })
	if err != nil {
		return logError(err)
	}
	return nil
}
