package scan

// Task is a data file to read.
type Task struct {
	File File
	// Deletes are the delete files that apply to the data file. Tasks that were planned with the same [Deletes] index share these pointers.
	Deletes []*File
	// Residual is the filter that the reader must apply to the rows, in the JSON form that all clients accept. It is
	// never nil, because clients disagree about a missing filter: PyIceberg treats it as true, while others apply the
	// request's filter.
	Residual []byte
	// Scope identifies the data file's spec and partition, so that the caller can match it with [EqualityFile.Scope]. It is set only if the task
	// was planned with an index from [Scan.UnverifiedDeletes].
	Scope string
}

// Content says whether a file holds data, position deletes or equality deletes.
type Content string

// The kinds of file content, as named by the REST protocol.
const (
	Data            Content = "data"
	PositionDeletes Content = "position-deletes"
	EqualityDeletes Content = "equality-deletes"
)

// File is a data file or a delete file as the client may see it. Numbers are -1 if they
// are unknown.
//
// It has no statistics and no partition values of masked columns. But Path can contain a
// masked value, because many writers name folders after partition values. Clients need the
// path, so a policy can't hide such a value.
type File struct {
	Content Content
	Path    string
	Format  string // in lower case
	SpecID  int
	// Partition is a JSON array with the value of each field of the partition spec. The
	// value of a field with a masked source column is null.
	Partition   []byte
	Records     int64
	Size        int64
	KeyMetadata []byte
	// SplitOffsets is nil if it is unknown.
	SplitOffsets []int64
	SortOrderID  int
	// FirstRowID is the id of the first row of a data file.
	FirstRowID int64
	// EqualityIDs lists the field ids of the columns on which an equality delete file matches rows.
	EqualityIDs []int64
	// ReferencedFile is the only data file to which a file of position deletes applies, or
	// empty.
	ReferencedFile string
	// ContentOffset and ContentSize locate a deletion vector in its file.
	ContentOffset, ContentSize int64
	// Stats are the statistics of the requested columns, ordered by field id. Delete files
	// have none.
	Stats []Stats
}

// Stats are the statistics of a column in a file. Counts are -1 and bounds nil if they are
// unknown.
type Stats struct {
	FieldID                   int
	Size, Values, Nulls, NaNs int64
	// Lower and Upper are in the binary single-value form. Clients expect them as
	// hexadecimal strings, whatever the column's type.
	Lower, Upper []byte
}
