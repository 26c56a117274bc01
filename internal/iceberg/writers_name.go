package iceberg

import (
	"path"
	"regexp"
	"strings"
)

var uuidInName = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// HasWritersName reports whether a file is named as Iceberg's writers name theirs: with a UUID. Spark's plain files have one too, after "part-".
func HasWritersName(location string) bool {
	name := path.Base(location)
	return uuidInName.MatchString(name) && !strings.HasPrefix(name, "part-")
}
