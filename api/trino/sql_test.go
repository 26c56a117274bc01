package trino_test

import (
	"fmt"
	"strings"
	"testing"
)

func field(id int, name, dataType string) string {
	if !strings.HasPrefix(dataType, "{") {
		dataType = `"` + dataType + `"`
	}
	return fmt.Sprintf(`{"id":%d,"name":%q,"type":%s,"required":false}`, id, name, dataType)
}

func structOf(fields ...string) string { return string(schemaOf(strings.Join(fields, ","))) }

func TestFiltersOfEachType(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for i, tc := range [][3]string{
		{"boolean", `"type":"eq","value":true`, `("c" = BOOLEAN 'true')`},
		{"int", `"type":"lt","value":-3`, `("c" < INTEGER '-3')`},
		{"long", `"type":"in","values":[1,9007199254740993]`, `("c" IN (BIGINT '1', BIGINT '9007199254740993'))`},
		{"float", `"type":"gt","value":1`, `("c" > REAL '1.0')`},
		{"double", `"type":"not-nan"`, `(NOT is_nan("c"))`},
		{"decimal(9,2)", `"type":"lt-eq","value":"1.50"`, `("c" <= DECIMAL '1.50')`},
		{"date", `"type":"gt-eq","value":"2026-01-31"`, `("c" >= DATE '2026-01-31')`},
		{"date", `"type":"lt","value":"+10000-01-01"`, `false`},
		{"time", `"type":"not-eq","value":"10:00"`, `("c" <> TIME '10:00:00')`},
		{"timestamp", `"type":"eq","value":"2026-01-31T10:00:00.5"`, `("c" = TIMESTAMP '2026-01-31 10:00:00.5')`},
		{"timestamptz", `"type":"eq","value":"2026-01-31T10:00:00+00:00"`, `("c" = TIMESTAMP '2026-01-31 10:00:00 UTC')`},
		{"string", `"type":"starts-with","value":"%s') OR ('ü\\"`, `starts_with("c", '%s'') OR (''ü\')`},
		{"string", `"type":"not-in","values":["a"]`, `("c" NOT IN ('a'))`},
		{"uuid", `"type":"eq","value":"F79C3E09-677C-4BBD-A479-3F349CB785E7"`, `("c" = UUID 'f79c3e09-677c-4bbd-a479-3f349cb785e7')`},
		{"fixed[2]", `"type":"eq","value":"00ff"`, `("c" = X'00FF')`},
		{"binary", `"type":"not-null"`, `("c" IS NOT NULL)`},
		{"int", `"type":"eq","value":"text"`, `false`},
	} {
		name := fmt.Sprint("t", i)
		l.createTable("sales."+name, field(1, "c", tc[0]))
		l.restrict(name, `{"term":"c",`+tc[1]+`}`, "")
		same(t, l.filters("ann", "lake/sales/"+name), tc[2])
		if tc[2] == "false" {
			l.only("eve root", "SelectFromColumns", on("lake/sales/"+name))
		}
	}
}

func TestStructsAreRebuiltByPosition(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createTable("sales.t", field(1, `u"r`, structOf(field(3, "a b", "string"), field(4, "Born", "date")))+","+field(2, "w", structOf(field(5, "n", "decimal(5,2)"), field(6, "f", "fixed[3]"))))
	l.restrict("t", `{"type":"not-null","term":"u\"r.a b"}`, `{"u\"r.Born":"truncate-to-year","w":"mask-to-fixed-value"}`)
	same(t, l.filters("ann", "lake/sales/t"), `(IF(true, "u""r")."a b" IS NOT NULL)`)
	same(t, l.masks("ann", "lake/sales/t", `u"r row(a b varchar, Born date)`, "w row(n decimal(5,2), f varbinary)"),
		`u"r: IF("u""r" IS NOT NULL, ROW("u""r"[1], date_trunc('year', "u""r"[2])))`, `w: ROW(CAST(0 AS decimal(5, 2)), rpad(X'', 3, X'00'))`)
}

// A query of an old snapshot uses the column names and types of an old schema. The masks must fit that schema.
func TestMasksFitEachSchema(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createTable("sales.t", field(1, "old", "string")+","+field(2, "n", "int"))
	l.setSchema("sales.t", field(1, "new", "string")+","+field(2, "n", "int"))
	l.setSchema("sales.t", field(1, "new", "string")+","+field(2, "n", "long"))
	l.setSchema("sales.t", field(1, "new", "string")+","+field(2, "n", "long")+","+field(3, "old", "string"))
	l.restrict("t", "", `{"new":"mask-to-fixed-value","n":"sha-256-global"}`)
	hash := func(bits int) string {
		return fmt.Sprintf(`n: from_big_endian_%d(reverse(substr(sha256(reverse(to_big_endian_%[1]d("n"))), 1, %d)))`, bits, bits/8)
	}
	same(t, l.masks("ann", "lake/sales/t", "old varchar", "n integer"), "old: 'XXXXXXXX'", hash(32))
	same(t, l.masks("ann", "lake/sales/t", "new varchar", "n integer"), "new: 'XXXXXXXX'", hash(32))
	same(t, l.masks("ann", "lake/sales/t", "new varchar", "n bigint", "old varchar"), "new: 'XXXXXXXX'", hash(64))
	// The type "number" is unknown, so two schemas match equally well. Their masks for the column n differ, so n is masked with NULL.
	same(t, l.masks("ann", "lake/sales/t", "new varchar", "n number"), "new: 'XXXXXXXX'", "n: NULL")
}

// A row filter on a reused column name denies the read. In an old snapshot, the name would refer to a different field.
func TestFilterOnAReusedNameIsDenied(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createTable("sales.t", field(1, "region", "string")+","+field(2, "Area", "string"))
	l.restrict("t", `{"type":"eq","term":"region","value":"EU"}`, "")
	l.setSchema("sales.t", field(1, "zone", "string")+","+field(2, "Area", "string"))
	same(t, l.filters("ann", "lake/sales/t"), `("zone" = 'EU')`)
	l.setSchema("sales.t", field(1, "area", "string"))
	l.only("eve root", "SelectFromColumns", on("lake/sales/t"))
}
