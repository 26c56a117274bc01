package jsonread

import (
	"bytes"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
)

func TestCompactJSON(t *testing.T) {
	t.Parallel()
	nested := func(levels int, inner string) string {
		return strings.Repeat("[", levels) + inner + strings.Repeat("]", levels)
	}
	for text, want := range map[string]string{
		" {\n\t\"a b\" : [ 1.0 , -0 , 1E+400 ] }\r": `{"a b":[1.0,-0,1E+400]}`,
		`[ "\u0061\/<" , "\\" , "\" ]" ]`:           `["\u0061\/<","\\","\" ]"]`,
		`{"a": {"a": "\ud83d\ude00"}}`:              `{"a":{"a":"\ud83d\ude00"}}`,
		nested(MaxDepth, "1, { }"):                  nested(MaxDepth, "1,{}"),
	} {
		if got, err := Compact([]byte(text)); err != nil || string(got) != want {
			t.Errorf("%.40q: got %.40q, %v", text, got, err)
		}
	}
	for text, want := range map[string]string{
		` `:                        "byte 1: unexpected end",
		`["a`:                      "byte 3: unexpected end",
		`1 2`:                      "byte 2: text after the value",
		`[1 2]`:                    "byte 3: invalid character '2'",
		`{"a":1 "b":2}`:            "byte 7: expected a comma",
		`[{"a/~":1,"\u0061/~":2}]`: "byte 10: member a/~ appears twice",
		`["\udc00"]`:               "byte 2: invalid escape",
		"[\"a\xc0\x80\"]":          "byte 3: the text is not UTF-8",
		nested(MaxDepth+1, "1"):    "nested too deep",
	} {
		if _, err := Compact([]byte(text)); !errors.Is(err, formaterr.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: got %v, want %q", text, err, want)
		}
	}
}

// TestCompactJSONIsLikeTheStandard compares random texts with encoding/json. They have no duplicate names
// and no invalid characters, which only Compact rejects.
func TestCompactJSONIsLikeTheStandard(t *testing.T) {
	t.Parallel()
	pieces := []string{"[", "[", "]", "]", `{"a":`, "}", ",", " ", "\n", `"`, `" ["`, `\`, `\"`, "1", "0", ".5", "-", "null"}
	random := rand.New(rand.NewPCG(1, 1))
	valid := 0
	for range 20_000 {
		var text []byte
		for range random.IntN(7) {
			text = append(text, pieces[random.IntN(len(pieces))]...)
		}
		var want bytes.Buffer
		wantErr := json.Compact(&want, text)
		got, err := Compact(text)
		if (err == nil) != (wantErr == nil) || !bytes.Equal(got, want.Bytes()) {
			t.Fatalf("%q: got %q, %v, want %q, %v", text, got, err, want.Bytes(), wantErr)
		}
		if err == nil {
			valid++
		}
	}
	if valid < 500 {
		t.Errorf("only %d texts were valid", valid)
	}
}
