package settings

import (
	"maps"
	"strings"
)

// joinLines turns a list with one item on each line into the comma-separated form, which all releases read.
func joinLines(list string) string {
	if !hasLineWithinItem(list) {
		return list
	}
	var lines []string
	for line := range strings.Lines(list) {
		if line = strings.Trim(line, ", \t\r\n"); line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, ",")
}

func hasLineWithinItem(list string) bool {
	for item := range strings.SplitSeq(list, ",") {
		if strings.Contains(strings.TrimSpace(item), "\n") {
			return true
		}
	}
	return false
}

// applyEdits applies edits to a copy of the given settings, and returns the copy. An empty value in edits unsets the setting. If the STS
// endpoint and the S3 endpoint have the same URL, an edit of the S3 endpoint changes both, because "floeberg init" sets both from one flag.
func applyEdits(before, edits map[string]string) map[string]string {
	values := maps.Clone(before)
	oldStore := strings.TrimSuffix(before["s3-endpoint"], "/")
	newStore := strings.TrimSuffix(edits["s3-endpoint"], "/")
	path, hasPrefix := strings.CutPrefix(before["s3-sts-endpoint"], oldStore)
	stsIsAtStore := oldStore != "" && hasPrefix && (path == "" || strings.HasPrefix(path, "/"))
	if stsIsAtStore && newStore != "" {
		values["s3-sts-endpoint"] = newStore + path
	}
	maps.Copy(values, edits)
	maps.DeleteFunc(values, func(_, value string) bool { return value == "" })
	return values
}
