package worker_test

import (
	"flag"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// TestProtocolIsKept fails if a JSON field between nodes and workers changes its name or its type.
// That includes the protobuf messages in the protocol, whose field names are their JSON names.
func TestProtocolIsKept(t *testing.T) {
	t.Parallel()
	fields := slices.Concat(
		jsonFields("request", reflect.TypeFor[worker.Message]()),
		jsonFields("response", reflect.TypeFor[worker.Response]()),
	)
	slices.Sort(fields)
	got := strings.Join(fields, "\n") + "\n"

	const golden = "testdata/protocol.txt"
	if *update {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("The protocol has changed. Released fields must stay; record new ones with -update:\n%s", diff)
	}
}

// jsonFields returns the path and the kind of each value in the JSON form of a type.
func jsonFields(path string, typ reflect.Type) (fields []string) {
	switch typ.Kind() {
	case reflect.Pointer:
		return jsonFields(path, typ.Elem())
	case reflect.Slice, reflect.Map:
		return jsonFields(path+"[]", typ.Elem())
	case reflect.Struct:
		for field := range typ.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			switch {
			case !field.IsExported() || name == "-":
			case name != "":
				fields = append(fields, jsonFields(path+"."+name, field.Type)...)
			case field.Anonymous:
				fields = append(fields, jsonFields(path, field.Type)...)
			default:
				fields = append(fields, jsonFields(path+"."+field.Name, field.Type)...)
			}
		}
		return fields
	default:
		return []string{path + " " + typ.Kind().String()}
	}
}
