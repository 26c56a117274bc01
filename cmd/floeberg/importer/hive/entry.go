package hive

import (
	"maps"
	"strings"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

// The fields of Thrift's Table.
const (
	fieldName             = 1
	fieldDatabase         = 2
	fieldOwner            = 3
	fieldStorage          = 7
	fieldParameters       = 9
	fieldViewText         = 10
	fieldExpandedViewText = 11
	fieldType             = 12
	fieldSources          = 16
	fieldCatalog          = 17

	fieldLocation = 2 // in fieldStorage
)

// The parameters of a table.
const (
	pointerKey = "metadata_location"
	formatKey  = "table_type"
	purgeKey   = "external.table.purge"

	movedToKey = "floeberg.moved_to"
	// savedPrefix is the prefix of the parameters in which the fence saves the entry's original values.
	savedPrefix      = "floeberg.before."
	savedLocationKey = savedPrefix + "location"
	savedTypeKey     = savedPrefix + "type"

	// movedText is the beginning of the fence's notice. In a fenced entry, this notice replaces the table format and the metadata pointer.
	movedText = "moved to floeberg"
)

// replacedKeys are the parameters that the fence removes or replaces. The storage handler is among them, because with that parameter Hive
// would run Iceberg's code in DROP TABLE.
var replacedKeys = []string{pointerKey, formatKey, purgeKey, "storage_handler"}

// summaryKeys are the parameters that describe one metadata file. They are optional, and Java's next commit writes them again.
var summaryKeys = strings.Fields(`previous_metadata_location uuid current-schema default-partition-spec default-sort-order snapshot-count
	current-snapshot-id current-snapshot-summary current-snapshot-timestamp-ms numFiles numRows totalSize COLUMN_STATS_ACCURATE`)

// entry is the metastore's record of a table. It keeps every field that the metastore sent.
type entry struct {
	fields, storage thrift.Struct
	parameters      map[string]string
}

func parseEntry(value thrift.Value) *entry {
	fields := value.Struct()
	return &entry{fields, fields[fieldStorage].Struct(), fields[fieldParameters].Map()}
}

func (e *entry) encode() thrift.Value {
	fields := maps.Clone(e.fields)
	fields[fieldStorage], fields[fieldParameters] = e.storage.Value(), thrift.Map(e.parameters)
	return fields.Value()
}

func (e *entry) clone() *entry {
	return &entry{maps.Clone(e.fields), maps.Clone(e.storage), maps.Clone(e.parameters)}
}

// isFenced reports whether the metadata pointer has been replaced with the fence's text. If someone has restored the pointer by hand,
// the entry is not fenced: writers can commit, and the saved values are out of date.
func (e *entry) isFenced() bool {
	return strings.HasPrefix(e.parameters[pointerKey], movedText) && e.parameters[savedPrefix+pointerKey] != ""
}

// isSealed reports whether the entry has a fence from release 0.4. Release 0.4 prevented drops in one of two ways: it set the entry's location
// to "", or it set the entry's type to INDEX_TABLE. Both make Spark's SHOW TABLE EXTENDED fail for the whole database.
func (e *entry) isSealed() bool {
	_, hasLocation := e.storage[fieldLocation]
	return e.isFenced() && (hasLocation || e.parameters[savedTypeKey] != "")
}

// withMetadata returns a copy of the entry with another metadata file and location. It does not update the columns, because
// Iceberg's clients read the schema from the file.
func (e *entry) withMetadata(file, location string) *entry {
	f := e.clone()
	for _, key := range summaryKeys {
		delete(f.parameters, key)
	}
	f.parameters[pointerKey], f.storage[fieldLocation] = file, thrift.Text(location)
	return f
}

// withFence returns a fenced copy of the entry. In the copy, a notice replaces both the metadata pointer and the table format,
// and the location is removed.
//
// The pointer must change, because Java's and Trino's commits compare only the pointer, and then overwrite the format. Removing
// the pointer would not work, because CREATE TABLE would then take over the entry.
//
// The notice also replaces the format, because clients print the format when they refuse the table.
//
// The location is removed so that the metastore can't delete the directory, and so that no engine can treat the entry as a plain
// Hive table and overwrite the directory.
func (e *entry) withFence(movedTo string) *entry {
	f := e.withoutFence()
	maps.DeleteFunc(f.parameters, isFenceKey)
	for _, key := range replacedKeys {
		if value, ok := f.parameters[key]; ok {
			f.parameters[savedPrefix+key] = value
			delete(f.parameters, key)
		}
	}
	if location, ok := f.storage[fieldLocation]; ok {
		f.parameters[savedLocationKey] = location.Text()
		delete(f.storage, fieldLocation)
	}
	notice := strings.TrimSuffix(movedText+" at "+movedTo, " at ")
	f.parameters[pointerKey], f.parameters[formatKey], f.parameters[movedToKey] = notice, notice, movedTo
	return f
}

// withoutFence returns the entry as it was before the fence.
func (e *entry) withoutFence() *entry {
	f := e.clone()
	if hiveType, ok := e.parameters[savedTypeKey]; ok {
		f.fields[fieldType] = thrift.Text(hiveType)
	}
	if !e.isFenced() {
		return f
	}
	for _, key := range replacedKeys {
		delete(f.parameters, key)
		if value, ok := e.parameters[savedPrefix+key]; ok {
			f.parameters[key] = value
		}
	}
	delete(f.storage, fieldLocation)
	if location, ok := e.parameters[savedLocationKey]; ok {
		f.storage[fieldLocation] = thrift.Text(location)
	}
	maps.DeleteFunc(f.parameters, isFenceKey)
	return f
}

func isFenceKey(key, _ string) bool { return key == movedToKey || strings.HasPrefix(key, savedPrefix) }
