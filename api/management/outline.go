package management

// OutlineHeader with the value "true" declares that the client reads no table files. If a mask or filter restricts the caller, the client then
// gets the table's outline instead of a refusal. The outline is the part of the metadata that no mask or filter hides.
const OutlineHeader = "Floeberg-Outline"

// These values name the details of a table that a response omits.
const (
	// HiddenFiles means that a mask applies, so the table's files and column values are omitted.
	HiddenFiles = "files"
	// HiddenCounts means that a row filter applies, so the numbers of rows, files and bytes are omitted too.
	HiddenCounts = "counts"
)

// HiddenText describes HiddenFiles or HiddenCounts for people.
func HiddenText(hidden string) string {
	if hidden == HiddenCounts {
		return "a row filter, or the source of a clone, hides the table's values, files, row counts and sizes from you"
	}
	return "a mask hides the table's values and files from you"
}
