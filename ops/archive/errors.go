package archive

import "errors"

var (
	// ErrDamaged is returned if a segment was changed or truncated after it was written.
	ErrDamaged = errors.New("damaged log segment")
	// ErrNewerFormat is returned when a segment was written by a newer binary.
	ErrNewerFormat = errors.New("log segment of a newer version")
	// ErrForeign is returned when a segment belongs to another cluster.
	ErrForeign = errors.New("log segment of another cluster")
	// ErrGap is returned when requested entries are missing in the archive although it has later ones.
	ErrGap = errors.New("gap in the log archive")
)
