package importer

import (
	"context"
	"encoding/json"
	"errors"
	"iter"

	"github.com/floeberg/floeberg/api/client"
)

// Source is a REST catalog, a Hive metastore or a list. An error of a method ends the import, unless it is an *itemError.
type Source interface {
	// namespaces returns the given namespaces and their descendants. If the slice "only" is empty, it returns all namespaces.
	namespaces(ctx context.Context, only []client.Name, warn func(string)) ([]client.Name, error)
	properties(ctx context.Context, namespace client.Name) (map[string]string, error)
	// items yields the tables and views of a namespace. It sets Status on the items that the import must leave out.
	items(ctx context.Context, namespace client.Name, warn func(string)) iter.Seq2[*Item, error]
	load(ctx context.Context, it *Item) (*entry, error)
	Close()
}

// entry is a table or a view as the source has it.
type entry struct {
	// file is the metadata file. A view may have none.
	file string
	// metadata is nil if the source has only the name of the file.
	metadata json.RawMessage
	labels   client.LoadedLabels
	// unconvertible is the reason why a view has neither a file nor metadata.
	unconvertible error
	// movedTo is the fence's message, which names the table's new catalog.
	movedTo string
	fenced  bool
}

// document returns the entry in the form of a load response.
func (e *entry) document(raw json.RawMessage) (*loaded, error) {
	doc := &loaded{MetadataLocation: e.file, Labels: e.labels}
	if raw == nil {
		return doc, nil
	}
	return doc, json.Unmarshal(raw, &doc.Metadata)
}

// itemError is an error that concerns one item. The import goes on with the others.
type itemError struct {
	status Status
	reason string
}

func (o *itemError) Error() string { return o.reason }

// skipped converts an error to an *itemError with the status Skipped. It returns nil if err is nil.
func skipped(err error) error {
	if err == nil {
		return nil
	}
	return &itemError{Skipped, err.Error()}
}

// sourceFailure is an error of the source that ends the import.
type sourceFailure struct{ error }

// ofSource wraps an error from the source catalog, so that it is not mistaken for an error from the cluster.
func ofSource(err error) error {
	if _, ok := errors.AsType[*itemError](err); ok || err == nil {
		return err
	}
	return sourceFailure{err}
}
