package iceberg

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// View is one version of a view's metadata. It is immutable and safe for concurrent use.
// Views are small and stored as whole documents.
type View struct {
	formatVersion    int
	uuid             string
	location         string
	properties       map[string]string
	schemas          []*Schema
	currentVersionID int
	versions         []viewVersion
	history          []viewHistoryEntry
	extra            []member
}

type viewVersion struct {
	id          int
	timestampMs int64
	schemaID    int
	sql         []sqlRepresentation
	unknownType string   // type of an unknown representation
	defaults    []string // the catalog and the namespace of names in the queries
	engine      string   // the engine-version of the summary
	equalityKey string   // equal for versions with equal queries and settings
	raw         []byte
}

type sqlRepresentation struct {
	sql, dialect string
}

type viewHistoryEntry struct {
	timestampMs int64
	versionID   int
	raw         []byte
}

const maxViewFormatVersion = 1

// viewNames are the known members of a view's document. Old versions of Iceberg wrote
// current-schema-id, which follows from the current version.
var viewNames = []string{
	"view-uuid", "format-version", "location", "properties", "schemas", "current-version-id",
	"versions", "version-log", "current-schema-id",
}

// ParseView parses a complete view document and preserves unknown members.
func ParseView(doc []byte) (*View, error) {
	raw, err := compactJSON(doc)
	if err != nil {
		return nil, err
	}
	r := readObject(raw, "view metadata")
	v := &View{
		formatVersion:    r.int("format-version"),
		uuid:             r.string("view-uuid"),
		location:         trimLocation(r.string("location")),
		currentVersionID: r.int("current-version-id"),
		properties:       map[string]string{},
	}
	if properties, ok := r.optional("properties"); ok {
		v.properties = r.toStringMap("properties", properties)
	}
	schemas, versions, history := r.array("schemas"), r.array("versions"), r.array("version-log")
	if r.err != nil {
		return nil, r.err
	}
	if v.formatVersion != maxViewFormatVersion {
		return nil, unsupportedf("Unsupported format version: %d", v.formatVersion)
	}
	if v.uuid == "" || v.location == "" {
		return nil, invalidf("Cannot parse view metadata: view-uuid and location must not be empty")
	}
	v.schemas = parseElements(r, schemas, parseSchema)
	v.versions = parseElements(r, versions, parseViewVersion)
	v.history = parseElements(r, history, parseViewHistoryEntry)
	if r.err != nil {
		return nil, r.err
	}
	v.extra = r.others(viewNames)
	return v, v.check()
}

func (v *View) check() error {
	if id, twice := firstDuplicate(v.schemas, func(s *Schema) int { return s.id }); twice {
		return invalidf("Multiple schemas with id %d", id)
	}
	if id, twice := firstDuplicate(v.versions, func(v viewVersion) int { return v.id }); twice {
		return invalidf("Multiple view versions with id %d", id)
	}
	if v.version(v.currentVersionID) == nil {
		return invalidf("Cannot find current version %d in view versions", v.currentVersionID)
	}
	return nil
}

func parseViewVersion(raw []byte) (viewVersion, error) {
	r := readObject(raw, "view version")
	v := viewVersion{
		id:          r.int("version-id"),
		timestampMs: r.long("timestamp-ms"),
		schemaID:    r.int("schema-id"),
	}
	summary := r.stringMap("summary")
	representations := r.array("representations")
	catalog := r.optString("default-catalog")
	namespace := r.strings("default-namespace", r.array("default-namespace"))
	for _, elem := range representations {
		rep := readObject(elem, "view representation")
		if kind := rep.string("type"); rep.err == nil && kind != "sql" {
			v.unknownType = kind
		} else {
			v.sql = append(v.sql, sqlRepresentation{rep.string("sql"), rep.string("dialect")})
		}
		if r.err == nil {
			r.err = rep.err
		}
	}
	if r.err != nil {
		return v, r.err
	}
	v.defaults = append([]string{*cmp.Or(catalog, new(""))}, namespace...)
	v.engine = summary["engine-version"]
	v.equalityKey = viewVersionKey(v, summary, catalog, namespace)
	v.raw = appendWithoutNulls(nil, raw)
	return v, nil
}

func viewVersionKey(v viewVersion, summary map[string]string, catalog *string, namespace []string) string {
	dst := appendStringMap(nil, summary)
	for _, rep := range v.sql {
		dst = appendString(appendString(dst, rep.dialect), rep.sql)
	}
	dst = append(dst, '/')
	if catalog != nil {
		dst = appendString(dst, *catalog)
	}
	dst = append(dst, '/')
	for _, level := range namespace {
		dst = appendString(dst, level)
	}
	return string(dst)
}

func parseViewHistoryEntry(raw []byte) (viewHistoryEntry, error) {
	r := readObject(raw, "view history entry")
	e := viewHistoryEntry{r.long("timestamp-ms"), r.int("version-id"), appendWithoutNulls(nil, raw)}
	return e, r.err
}

// renumbered returns the version with another id and schema.
func (v viewVersion) renumbered(id, schemaID int) viewVersion {
	dst := appendIntMember([]byte{'{'}, "version-id", int64(id))
	dst = appendIntMember(dst, "timestamp-ms", v.timestampMs)
	dst = appendIntMember(dst, "schema-id", int64(schemaID))
	for c := walkObject(v.raw); c.next(); {
		switch name := string(c.key); name {
		case "version-id", "timestamp-ms", "schema-id":
		default:
			dst = appendRawMember(dst, name, c.val)
		}
	}
	v.id, v.schemaID, v.raw = id, schemaID, append(dst, '}')
	return v
}

// dialects returns the SQL dialects of the version, in lower case and sorted.
func (v viewVersion) dialects() []string {
	found := make([]string, 0, len(v.sql))
	for _, rep := range v.sql {
		found = append(found, strings.ToLower(rep.dialect))
	}
	slices.Sort(found)
	return slices.Compact(found)
}

func (v *View) version(id int) *viewVersion {
	if i := slices.IndexFunc(v.versions, func(v viewVersion) bool { return v.id == id }); i >= 0 {
		return &v.versions[i]
	}
	return nil
}

// Document returns the complete view document. Equal views have equal bytes.
func (v *View) Document() []byte {
	dst := appendStringMember([]byte{'{'}, "view-uuid", v.uuid)
	dst = appendIntMember(dst, "format-version", int64(v.formatVersion))
	dst = appendStringMember(dst, "location", v.location)
	dst = appendStringMap(appendName(dst, "properties"), v.properties)
	dst = appendRawArray(dst, "schemas", v.schemas, func(s *Schema) []byte { return s.raw })
	dst = appendIntMember(dst, "current-version-id", int64(v.currentVersionID))
	dst = appendRawArray(dst, "versions", v.versions, func(v viewVersion) []byte { return v.raw })
	dst = appendRawArray(dst, "version-log", v.history, func(e viewHistoryEntry) []byte { return e.raw })
	for _, m := range v.extra {
		dst = appendRawMember(dst, m.name, m.raw)
	}
	return append(dst, '}')
}

// HasQueryOf reports whether the current versions of two views have the same queries, and the same defaults for their names.
func (v *View) HasQueryOf(other *View) bool {
	a, b := v.version(v.currentVersionID), other.version(other.currentVersionID)
	return slices.Equal(a.sql, b.sql) && slices.Equal(a.defaults, b.defaults)
}

// EngineVersion returns the version of the engine that wrote the current query, or "".
func (v *View) EngineVersion() string { return v.version(v.currentVersionID).engine }

// UUID returns the view's UUID.
func (v *View) UUID() string { return v.uuid }

// Location returns the root of the view's files without a trailing slash.
func (v *View) Location() string { return v.location }

// Schema returns the schema of the current version, or nil if the document lacks it.
func (v *View) Schema() *Schema {
	id := v.version(v.currentVersionID).schemaID
	if i := slices.IndexFunc(v.schemas, func(s *Schema) bool { return s.id == id }); i >= 0 {
		return v.schemas[i]
	}
	return nil
}

// Property returns a property of the view.
func (v *View) Property(name string) (string, bool) {
	value, ok := v.properties[name]
	return value, ok
}

// Properties returns a copy of the view's properties.
func (v *View) Properties() map[string]string { return maps.Clone(v.properties) }

// VersionIDs returns the ids of all retained versions.
func (v *View) VersionIDs() []int {
	ids := make([]int, len(v.versions))
	for i := range v.versions {
		ids[i] = v.versions[i].id
	}
	return ids
}
