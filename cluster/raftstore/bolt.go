package raftstore

import (
	"errors"
	"reflect"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

// The buckets of raft-boltdb.
var (
	// logBucket has the entries by their index.
	logBucket = []byte("logs")
	// valueBucket has the term, the vote, and the keys that this package adds.
	valueBucket = []byte("conf")
)

// errNoKey is returned when valueBucket lacks a key.
var errNoKey = raftboltdb.ErrKeyNotFound

// openBolt opens the log's file. It returns the store of the library raft-boltdb, and the bolt database that this store wraps.
func openBolt(path string) (*raftboltdb.BoltStore, *bbolt.DB, error) {
	store, err := raftboltdb.New(raftboltdb.Options{
		Path: path,
		// A freelist of the map type finds free pages quickly, even after many truncations of the log.
		BoltOptions: &bbolt.Options{Timeout: lockTimeout, FreelistType: bbolt.FreelistMapType},
	})
	if err != nil {
		return nil, nil, err
	}
	db, err := databaseOf(store)
	if err != nil {
		return nil, nil, errors.Join(err, store.Close())
	}
	return store, db, nil
}

// errLibrary is returned if raft-boltdb has changed its private fields.
var errLibrary = errors.New("this binary was built with an unsupported version of hashicorp/raft-boltdb: BoltStore.conn is not its database")

// databaseOf returns the bolt database from a private field of the library's store. Direct access is needed to move the
// journal's entries and record the journal's position in one transaction.
func databaseOf(store any) (*bbolt.DB, error) {
	field := reflect.ValueOf(store).Elem().FieldByName("conn")
	if !field.IsValid() || field.Type() != reflect.TypeFor[*bbolt.DB]() || field.IsNil() {
		return nil, errLibrary
	}
	return (*bbolt.DB)(field.UnsafePointer()), nil
}
