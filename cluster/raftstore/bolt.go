package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"

	"go.etcd.io/bbolt"
)

// The file has the layout of hashicorp/raft-boltdb, with which older programs write it. That library does not give
// out its database, which the journal and the limit of the size need.
var (
	// logBucket has the entries by their index.
	logBucket = []byte("logs")
	// valueBucket has term, vote and the keys of this package.
	valueBucket = []byte("conf")
)

// errNoKey is returned when valueBucket lacks a key. Raft recognizes the error by its text.
var errNoKey = errors.New("not found")

// openBolt opens the file and creates its buckets.
func openBolt(path string) (*bbolt.DB, error) {
	// The map makes finding free pages cheap in a file that was cut often.
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: lockTimeout, FreelistType: bbolt.FreelistMapType})
	if err != nil {
		return nil, err
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists(logBucket)
		if err == nil {
			_, err = tx.CreateBucketIfNotExists(valueBucket)
		}
		return err
	})
	if err != nil {
		_ = db.Close() // the transaction's error matters more
		return nil, err
	}
	return db, nil
}

// edgeIndex returns the index of the entry to which edge moves a cursor; 0 if there are no entries.
func edgeIndex(db *bbolt.DB, edge func(*bbolt.Cursor) (key, value []byte)) (index uint64, err error) {
	err = db.View(func(tx *bbolt.Tx) error {
		if key, _ := edge(tx.Bucket(logBucket).Cursor()); key != nil {
			index = binary.BigEndian.Uint64(key)
		}
		return nil
	})
	return index, err
}

// deleteEntries deletes the entries from low to high, both included.
func deleteEntries(db *bbolt.DB, low, high uint64) error {
	return db.Update(func(tx *bbolt.Tx) error {
		entries := tx.Bucket(logBucket).Cursor()
		key, _ := entries.Seek(binary.BigEndian.AppendUint64(nil, low))
		for ; key != nil && binary.BigEndian.Uint64(key) <= high; key, _ = entries.Next() {
			if err := entries.Delete(); err != nil {
				return err
			}
		}
		return nil
	})
}

func putValue(db *bbolt.DB, key, value []byte) error {
	return db.Update(func(tx *bbolt.Tx) error { return tx.Bucket(valueBucket).Put(key, value) })
}

// getValue returns the value of a key, or errNoKey.
func getValue(db *bbolt.DB, key []byte) (value []byte, err error) {
	err = db.View(func(tx *bbolt.Tx) error {
		if value = bytes.Clone(tx.Bucket(valueBucket).Get(key)); value == nil {
			return errNoKey
		}
		return nil
	})
	return value, err
}
