package management

// OutlineHeader with the value "true" says that the client reads no files. It gets the outline of a table on which it has a mask
// or filter, instead of a refusal.
const OutlineHeader = "Floeberg-Outline"

// What a response leaves out of a table.
const (
	// HiddenFiles is the table's files and values, under a mask.
	HiddenFiles = "files"
	// HiddenCounts is also its numbers of rows, files and bytes, under a row filter.
	HiddenCounts = "counts"
)

// HiddenText describes HiddenFiles or HiddenCounts for people.
func HiddenText(hidden string) string {
	if hidden == HiddenCounts {
		return "a row filter hides the table's values, files, row counts and sizes from you"
	}
	return "a mask hides the table's values and files from you"
}
