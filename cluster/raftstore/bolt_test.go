package raftstore

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// This test fails if the library's private field or its buckets change.
func TestDatabaseOfTheLibrary(t *testing.T) {
	t.Parallel()
	store, db, err := openBolt(filepath.Join(t.TempDir(), LogFile))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	if err := errors.Join(store.Set([]byte("key"), []byte("value")), store.StoreLog(&raft.Log{Index: 7})); err != nil {
		t.Fatal(err)
	}
	err = db.View(func(tx *bbolt.Tx) error {
		if string(tx.Bucket(valueBucket).Get([]byte("key"))) != "value" || tx.Bucket(logBucket).Get([]byte{7: 7}) == nil {
			return errors.New("the database lacks what the library has written")
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	for name, changed := range map[string]any{
		"another name": &struct{ db *bbolt.DB }{db},
		"another type": &struct{ conn *bbolt.Tx }{&bbolt.Tx{}},
	} {
		if _, err := databaseOf(changed); !errors.Is(err, errLibrary) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
