package iceberg_test

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// filterTable has a column of each type, named like the type.
func filterTable(t testing.TB, fields string) *iceberg.Table {
	t.Helper()
	return mustParse(t, []byte(`{"format-version":3,"table-uuid":"9c12d441-03fe-4693-9a96-a0705ddf69c1","location":"s3://b/t","last-sequence-number":0,"last-updated-ms":1,
"last-column-id":99,"current-schema-id":0,"schemas":[{"type":"struct","schema-id":0,"fields":[`+fields+`]}],"default-spec-id":0,"partition-specs":[{"spec-id":0,"fields":[]}],
"last-partition-id":999,"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}],"next-row-id":0}`))
}

// The hashes are those of the specification's appendix B.
func TestBucket(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		typ, value string
		hash       int32
	}{
		{"int", `34`, 2017239379}, {"long", `34`, 2017239379}, {"decimal(9, 2)", `"14.20"`, -500754589},
		{"date", `"2017-11-16"`, -653330422}, {"time", `"22:31:08"`, -662762989},
		{"timestamp", `"2017-11-16T22:31:08"`, -2047944441}, {"timestamp", `"2017-11-16T22:31:08.000001"`, -1207196810},
		{"timestamptz", `"2017-11-16T14:31:08-08:00"`, -2047944441}, {"timestamptz", `"2017-11-16T14:31:08.000001-08:00"`, -1207196810},
		{"timestamp_ns", `"2017-11-16T22:31:08"`, -2047944441}, {"timestamp_ns", `"2017-11-16T22:31:08.000001001"`, -1207196810},
		{"timestamptz_ns", `"2017-11-16T22:31:08.000001Z"`, -1207196810},
		{"string", `"iceberg"`, 1210000089}, {"uuid", `"f79c3e09-677c-4bbd-a479-3f349cb785e7"`, 1488055340},
		{"fixed[4]", `"00010203"`, -188683207}, {"binary", `"00010203"`, -188683207},
	} {
		table := filterTable(t, field(1, "c", strconv.Quote(tc.typ)))
		f, err := table.Schema(nil).Filter([]byte(`{"type":"eq","term":"c","value":`+tc.value+`}`), true)
		if err != nil {
			t.Errorf("%s: %v", tc.typ, err)
			continue
		}
		field := types.PartitionField{SourceIDs: []int{1}, Transform: fmt.Sprintf("bucket[%d]", math.MaxInt32)}
		bucket, ok := field.TransformOf(f.Type)
		if got := bucket.Bucket(f.Values[0]); !ok || got != int64(tc.hash&math.MaxInt32) {
			t.Errorf("%s %s: %d, want the hash %d", tc.typ, tc.value, got, tc.hash)
		}
	}
}

func TestValuesAsJSON(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ typ, value, want string }{
		{"boolean", `true`, ``}, {"int", `-5`, ``}, {"long", `9223372036854775807`, ``},
		{"float", `0.1`, ``}, {"double", `5`, `5.0`}, {"double", `-0.0`, `-0.0`}, {"double", `1e300`, `1e+300`},
		{"decimal(38, 2)", `"-123456789012345678901234567890123456.78"`, ``}, {"decimal(9, 2)", `0`, `"0.00"`}, {"decimal(9, 2)", `"-0.05"`, ``},
		{"decimal(9, 2)", `"1e3"`, `"1000.00"`}, {"decimal(9, 0)", `12`, `"12"`},
		{"date", `"2024-02-29"`, ``}, {"date", `-1`, `"1969-12-31"`}, {"date", `"+12024-02-29"`, ``}, {"date", `"-0044-03-15"`, ``},
		{"time", `"23:59:59.000001"`, ``}, {"time", `"10:00"`, `"10:00:00"`}, {"time", `1000000`, `"00:00:01"`},
		{"timestamp", `"1969-12-31T23:59:59.999999"`, ``}, {"timestamp", `-1`, `"1969-12-31T23:59:59.999999"`},
		{"timestamptz", `"2020-01-01T00:30:00+02:00"`, `"2019-12-31T22:30:00+00:00"`}, {"timestamptz", `"2020-01-01T00:30:00Z"`, `"2020-01-01T00:30:00+00:00"`},
		{"timestamp_ns", `"2020-01-01T00:00:00.000000001"`, ``}, {"timestamptz_ns", `1`, `"1970-01-01T00:00:00.000001+00:00"`},
		// PyIceberg and Spark send these.
		{"double", `"1.5"`, `1.5`}, {"double", `"Infinity"`, `1e999`}, {"float", `"-Infinity"`, `-1e999`}, {"long", `"1"`, `1`}, {"int", `2.0`, `2`},
		{"boolean", `"TRUE"`, `true`}, {"timestamptz", `"2020-01-01T00:30:00"`, `"2020-01-01T00:30:00+00:00"`}, {"date", `"1969-12-31T12:00:00"`, `"1969-12-31"`},
		{"uuid", `"f79c3e09677c4bbda4793f349cb785e7"`, `"f79c3e09-677c-4bbd-a479-3f349cb785e7"`},
		{"string", `"a\"b"`, ``}, {"uuid", `"f79c3e09-677c-4bbd-a479-3f349cb785e7"`, ``}, {"fixed[2]", `"ff0A"`, `"FF0A"`}, {"binary", `""`, ``},
	} {
		table := filterTable(t, field(1, "c", strconv.Quote(tc.typ)))
		f, err := table.Schema(nil).Filter([]byte(`{"type":"eq","term":"c","value":`+tc.value+`}`), true)
		if err != nil {
			t.Errorf("%s: %v", tc.typ, err)
			continue
		}
		if tc.want == "" {
			tc.want = tc.value
		}
		if got := string(f.Type.AppendValue(nil, f.Values[0])); got != tc.want {
			t.Errorf("%s %s: %s, want %s", tc.typ, tc.value, got, tc.want)
		}
	}
}

func TestFilterErrors(t *testing.T) {
	t.Parallel()
	table := filterTable(t, strings.Join([]string{
		field(1, "i", `"int"`), field(2, "I", `"int"`), field(3, "s", `"string"`), field(4, "ts", `"timestamp"`), field(5, "d", `"double"`),
		field(6, "r", `{"type":"struct","fields":[`+field(7, "x", `"date"`)+`]}`), field(8, "v", `"variant"`), field(11, "ns", `"timestamp_ns"`),
		field(9, "l", `{"type":"list","element-id":10,"element":"int","element-required":false}`),
	}, ","))
	deep := strings.Repeat(`{"type":"or","left":true,"right":`, 300) + `true` + strings.Repeat(`}`, 300)
	for text, want := range map[string]string{
		`{`: "Cannot parse JSON",
		`{"type":"eq","term":"nothing","value":1}`:                                                                          "Cannot find field 'nothing'",
		`{"type":"eq","left":{"type":"reference","id":77},"right":1}`:                                                       "Cannot find field 77",
		`{"type":"eq","term":"i","value":"one"}`:                                                                            `"one" is not a valid value of type int of column i`,
		`{"type":"eq","term":"d","value":"NaN"}`:                                                                            `"NaN" is not a valid value of type double`,
		`{"type":"eq","term":"ns","value":1700000000000000000}`:                                                             "not a valid value of type timestamp_ns",
		`{"type":"eq","term":"ts","value":{"type":"literal","value":1,"data-type":"date"}}`:                                 "not a valid value of type timestamp",
		`{"type":"eq","term":{"type":"transform","transform":"zorder","term":"i"},"value":1}`:                               "Cannot apply the transform zorder",
		`{"type":"eq","term":{"type":"transform","transform":"day","term":"i"},"value":1}`:                                  "Cannot apply the transform day",
		`{"type":"eq","term":{"type":"transform","transform":"bucket","term":"i"},"value":1}`:                               "Cannot apply the transform bucket",
		`{"type":"eq","left":{"type":"apply","function":"now","arguments":[]},"right":1}`:                                   "evaluates no other functions",
		`{"type":"eq","left":{"type":"apply","function":["my","day"],"arguments":[{"type":"reference","id":4}]},"right":1}`: "evaluates no other functions",
		`{"type":"eq","term":"i","value":1.5}`:                                                                              "1.5 is not a valid value of type int",
		`{"type":"eq","term":"s","value":1}`:                                                                                "1 is not a valid value of type string",
		`{"type":"eq","term":"ts","value":"2020-01-01T00:00:00+00:00"}`:                                                     "not a valid value of type timestamp",
		`{"type":"eq","term":"r.x","value":"2020-13-01"}`:                                                                   "not a valid value of type date of column r.x",
		`{"type":"is-nan","term":"i"}`:                                                                                      "requires a floating-point column",
		`{"type":"starts-with","term":"i","value":1}`:                                                                       "requires a string column",
		`{"type":"eq","term":"r","value":1}`:                                                                                "does not support comparisons",
		`{"type":"eq","term":"v","value":1}`:                                                                                "does not support comparisons",
		`{"type":"eq","term":"l.element","value":1}`:                                                                        "within the list l",
		deep: "nested more than 256 deep",
		`{"type":"eq","term":"s","value":"` + strings.Repeat("x", 1<<20) + `"}`: "larger than",
	} {
		_, err := table.Schema(nil).Filter([]byte(text), true)
		if !errors.Is(err, formaterr.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.80s: %v, want %q", text, err, want)
		}
	}
	if _, err := table.Schema(nil).Filter([]byte(`{"type":"is-null","term":"i"}`), false); !errors.Is(err, formaterr.ErrInvalid) || !strings.Contains(err.Error(), "ambiguous") {
		t.Errorf("a name that two columns have: %v", err)
	}
	f, err := table.Schema(nil).Filter([]byte(`{"type":"is-null","term":"R.X"}`), false)
	if err != nil || f.FieldID != 7 || string(f.JSON) != `{"type":"is-null","term":"r.x"}` {
		t.Errorf("a name in other case: %+v, %v", f, err)
	}
}

// Clients that parse filters accept the legacy form only.
func TestFilterAsJSON(t *testing.T) {
	t.Parallel()
	table := filterTable(t, field(1, "i", `"int"`)+","+field(2, "p", `"decimal(9, 2)"`))
	const isOne, day = `{"type":"eq","term":"i","value":1}`, `{"type":"eq","term":{"type":"transform","transform":"bucket[4]","term":"i"},"value":1}`
	for text, want := range map[string]string{
		`true`: `true`,
		isOne:  isOne,
		`{"type":"not","child":{"type":"and","left":` + isOne + `,"right":{"type":"lt","term":"i","value":5}}}`:                                                  `{"type":"or","left":{"type":"not-eq","term":"i","value":1},"right":{"type":"gt-eq","term":"i","value":5}}`,
		`{"type":"or","left":false,"right":{"type":"not-in","child":{"type":"reference","id":1},"values":{"type":"literals","values":[2,1],"data-type":"int"}}}`: `{"type":"or","left":false,"right":{"type":"not-in","term":"i","values":[2,1]}}`,
		day:                                  day,
		`{"type":"not","child":` + day + `}`: strings.Replace(day, "eq", "not-eq", 1),
		`{"type":"eq","left":{"type":"apply","function":{"catalog":"iceberg_functions","identifier":["bucket"]},"arguments":[4,{"type":"reference","id":1}]},"right":1}`: day,
		`{"type":"lt","term":"p","value":"1.005"}`:                    `{"type":"lt","term":"p","value":"1.005"}`,
		`{"type":"not-null","child":{"type":"reference","name":"i"}}`: `{"type":"not-null","term":"i"}`,
	} {
		f, err := table.Schema(nil).Filter([]byte(text), true)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if got := string(f.AppendJSON(nil)); got != want {
			t.Errorf("%s:\n%s, want\n%s", text, got, want)
		}
	}
}

func FuzzFilter(f *testing.F) {
	table := filterTable(f, strings.Join([]string{
		field(1, "i", `"int"`), field(2, "s", `"string"`), field(3, "ts", `"timestamptz"`), field(4, "d", `"double"`), field(5, "p", `"decimal(38, 10)"`), field(6, "day", `"date"`),
	}, ","))
	for _, seed := range []string{
		`{"type":"eq","term":"i","value":1}`, `{"type":"not","child":{"type":"in","term":"p","values":["1.5",1e9,-2]}}`,
		`{"type":"or","left":{"type":"lt","term":"ts","value":"2020-01-01T00:00:00+02:00"},"right":{"type":"gt","term":"day","value":"+99999-01-01"}}`,
		`{"type":"lt","left":{"type":"apply","function":"truncate","arguments":[3,{"type":"reference","name":"s"}]},"right":"x"}`,
		`{"type":"and","left":{"type":"is-nan","term":"d"},"right":{"type":"starts-with","term":"s","value":"x"}}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		filter, err := table.Schema(nil).Filter(text, true)
		if err != nil {
			checkClass(t, err)
			return
		}
		written := filter.AppendJSON(nil)
		again, err := table.Schema(nil).Filter(written, true)
		if err != nil || string(again.AppendJSON(nil)) != string(written) {
			t.Fatalf("%s becomes %s: %v", text, written, err)
		}
	})
}
