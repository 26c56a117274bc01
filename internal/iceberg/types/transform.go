package types

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

var widthPattern = regexp.MustCompile(`^(\w+)\[(\d+)\]$`)

const voidTransform = "void"

// checkTransform checks the syntax of a transform and, if source is not nil, whether it
// applies to that type. Unknown transforms pass, because newer writers may use them.
func checkTransform(transform string, source *Type) error {
	name, _, err := parseTransform(transform)
	if err != nil || source == nil || transformable(name, source.Kind) {
		return err
	}
	return formaterr.Invalidf("Invalid source type %s for transform: %s", source, transform)
}

// parseTransform returns the name of a transform, and the width of a bucket or truncate.
func parseTransform(transform string) (name string, width int64, err error) {
	name = strings.ToLower(transform)
	m := widthPattern.FindStringSubmatch(name)
	if m == nil || m[1] != "bucket" && m[1] != "truncate" {
		return name, 0, nil
	}
	width, err = strconv.ParseInt(m[2], 10, 32)
	switch {
	case err == nil && width > 0:
		return m[1], width, nil
	case m[1] == "bucket":
		return "", 0, formaterr.Invalidf("Invalid number of buckets: %s (must be > 0)", m[2])
	}
	return "", 0, formaterr.Invalidf("Invalid truncate width: %s (must be > 0)", m[2])
}

func transformable(name string, kind Kind) bool {
	switch name {
	case "identity":
		switch kind {
		case KindVariant, KindGeometry, KindGeography:
			return false
		}
	case "year", "month", "day":
		switch kind {
		case KindDate, KindTimestamp, KindTimestamptz, KindTimestampNs, KindTimestamptzNs:
			return true
		}
		return false
	case "hour":
		switch kind {
		case KindTimestamp, KindTimestamptz, KindTimestampNs, KindTimestamptzNs:
			return true
		}
		return false
	case "bucket":
		switch kind {
		case KindInt, KindLong, KindDecimal, KindDate, KindTime, KindTimestamp, KindTimestamptz,
			KindTimestampNs, KindTimestamptzNs, KindString, KindUUID, KindFixed, KindBinary:
			return true
		}
		return false
	case "truncate":
		switch kind {
		case KindInt, KindLong, KindDecimal, KindString, KindBinary:
			return true
		}
		return false
	}
	return true
}

// checkSource checks the source columns of a partition or sort field against a schema.
// The arguments purpose ("partition" or "sort") and describe (the field) are for error
// messages.
func checkSource(schema *SchemaIndex, sources []int, transform, purpose, describe string) error {
	if strings.EqualFold(transform, voidTransform) {
		// The column of a void transform may be missing: v1 tables drop a partition field
		// that way.
		return nil
	}
	for _, id := range sources {
		f := schema.FieldByID(id)
		if f == nil {
			return formaterr.Invalidf("Cannot find source column for %s field: %s", purpose, describe)
		}
		if !f.Type.IsPrimitive() {
			return formaterr.Invalidf("Cannot %s by non-primitive source field: %s", purpose, f.Type)
		}
		if len(sources) == 1 {
			if err := checkTransform(transform, f.Type); err != nil {
				return err
			}
		}
	}
	return nil
}

// readSources reads source-id and source-ids. Fields of multi-argument transforms may
// have only source-ids.
func readSources(r *jsonread.Reader) []int {
	sources := r.Ints("source-ids", r.OptArray("source-ids"))
	if id := r.OptInt("source-id"); id != nil {
		if len(sources) == 0 {
			return []int{*id}
		}
		return sources
	}
	if len(sources) == 0 {
		r.Fail("Cannot parse missing int: source-id")
	}
	return sources
}

func appendInts(dst []byte, ids []int) []byte {
	dst = append(dst, '[')
	for i, id := range ids {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = strconv.AppendInt(dst, int64(id), 10)
	}
	return append(dst, ']')
}

func appendSources(dst []byte, sources []int) []byte {
	dst = jsonread.AppendIntMember(dst, "source-id", int64(sources[0]))
	if len(sources) > 1 {
		dst = appendInts(jsonread.AppendName(dst, "source-ids"), sources)
	}
	return dst
}
