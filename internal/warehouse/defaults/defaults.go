// Package defaults has the settings of a new warehouse, unless its creator chooses others. It imports nothing of the catalog, so that the
// node's configuration and the clients can use it too.
package defaults

import "time"

const (
	// Maintenance is off, because it changes tables and deletes files, and the catalog can't know who else relies on them.
	Maintenance = "off"
	// PurgeDelay is how long a drop with purge can be undone.
	PurgeDelay = 7 * 24 * time.Hour
	// MetadataCodec is the value of the property write.metadata.compression-codec.
	MetadataCodec = "gzip"
)
