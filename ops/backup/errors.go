package backup

import "errors"

var (
	// ErrNoSnapshot is returned when the requested snapshot does not exist, or when there are no snapshots at all.
	ErrNoSnapshot = errors.New("no such backup")
	// ErrDamaged is returned if a snapshot or its manifest was changed or truncated after it was written.
	ErrDamaged = errors.New("damaged backup")
	// ErrNewerFormat is returned when a snapshot was written by a newer binary.
	ErrNewerFormat = errors.New("backup of a newer version")
	// ErrForeign is returned when a snapshot belongs to another cluster.
	ErrForeign = errors.New("backup of another cluster")
	// ErrKey is returned when no key can decrypt a snapshot, or when keys can't be read.
	ErrKey = errors.New("backup key")
	// ErrNoStore is returned when a node has no snapshot store.
	ErrNoStore = errors.New("there is no backup store: run floeberg config set backup-store=URL")
	// ErrNotNow is returned when a request can't be served at this time. No operation was started, and a retry may succeed.
	ErrNotNow = errors.New("not now")
	// ErrKeyReused is returned when an earlier, different request had the same Idempotency-Key.
	ErrKeyReused = errors.New("the Idempotency-Key was used for another request")
	// ErrNoNode is returned by Peers for a node that the cluster does not have.
	ErrNoNode = errors.New("no such node")
	// ErrNoOperation is returned when an operation is unknown or was forgotten.
	ErrNoOperation = errors.New("no such operation")
)
