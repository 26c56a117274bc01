package apply

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/spelling"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// file is a TOML file, with the errors found so far.
type file struct {
	name, text string
	// offsets has the byte offset of each TOML key and list item. The map key is the item's path, as in the field value.path.
	offsets map[string]int
	errs    []error
}

// value is a key's value or a list item in a TOML file. If the value has the wrong type, its methods add an error to file.errs.
type value struct {
	file   *file
	path   string
	offset int
	raw    any // nil if the value is missing from the file
}

func (f *file) parse() (value, error) {
	var tree map[string]any
	if err := toml.Unmarshal([]byte(f.text), &tree); err != nil {
		line := 1
		if decode, ok := errors.AsType[*toml.DecodeError](err); ok {
			line, _ = decode.Position()
		}
		return value{}, f.errorAt(line, err)
	}
	var parser unstable.Parser
	table, items := "", map[string]int{}
	for parser.Reset([]byte(f.text)); parser.NextExpression(); {
		switch e := parser.Expression(); e.Kind {
		case unstable.KeyValue:
			f.index(table, e)
		case unstable.ArrayTable:
			list := f.indexKey("", e)
			table = childPath(list, items[list])
			f.offsets[table] = int(e.Child().Raw.Offset)
			items[list]++
		default:
			table = f.indexKey("", e)
		}
	}
	return value{file: f, raw: tree}, nil
}

func childPath(path string, key any) string { return fmt.Sprint(path, "\x00", key) }

// indexKey records the position of a dotted key, and returns its path.
func (f *file) indexKey(path string, n *unstable.Node) string {
	for keys := n.Key(); keys.Next(); {
		path = childPath(path, string(keys.Node().Data))
		f.offsets[path] = cmp.Or(f.offsets[path], int(keys.Node().Raw.Offset))
	}
	return path
}

func (f *file) index(path string, n *unstable.Node) {
	if n.Kind == unstable.KeyValue {
		path, n = f.indexKey(path, n), n.Value()
	}
	f.offsets[path] = cmp.Or(int(n.Raw.Offset), f.offsets[path])
	for i, children := 0, n.Children(); children.Next(); i++ {
		if n.Kind == unstable.Array {
			f.index(childPath(path, i), children.Node())
		} else {
			f.index(path, children.Node())
		}
	}
}

// errorAt adds the file name and line number to an error. It also adds a hint if the line has a likely cause: a backslash, or a look-alike
// character such as a typographic quote.
func (f *file) errorAt(line int, err error) error {
	lines := strings.Split(f.text, "\n")
	text := lines[min(line, len(lines))-1]
	if pasted := usertext.Lookalike(text); pasted != nil {
		err = fmt.Errorf("%w; the line %w", err, pasted)
	} else if strings.Contains(text, `\`) && strings.Contains(text, `"`) {
		err = fmt.Errorf("%w; put a text with a backslash in single quotes", err)
	}
	return fmt.Errorf("%s:%d: %w", f.name, line, err)
}

func (v value) line() int { return 1 + strings.Count(v.file.text[:v.offset], "\n") }

func (v value) errorf(format string, args ...any) error {
	return v.file.errorAt(v.line(), fmt.Errorf(format, args...))
}

func (v value) refuse(format string, args ...any) {
	v.file.errs = append(v.file.errs, v.errorf(format, args...))
}

func as[T any](v value, expected string) T {
	typed, ok := v.raw.(T)
	if !ok && v.raw != nil {
		v.refuse("expected %s", expected)
	}
	return typed
}

func (v value) text() string { return as[string](v, "a text in quotes") }
func (v value) flag() bool   { return as[bool](v, "true or false, without quotes") }

// scalar is like text, but also accepts an integer or a boolean.
func (v value) scalar() string {
	switch v.raw.(type) {
	case int64, bool:
		return fmt.Sprint(v.raw)
	}
	return v.text()
}

func (v value) child(key, raw any) value {
	path := childPath(v.path, key)
	return value{v.file, path, cmp.Or(v.file.offsets[path], v.offset), raw}
}

func (v value) get(key string) value {
	table, _ := v.raw.(map[string]any)
	return v.child(key, table[key])
}

func (v value) isTable() bool {
	_, ok := v.raw.(map[string]any)
	return ok
}

func (v value) keys() []string {
	return sortedKeys(as[map[string]any](v, "a section such as [namespace.WAREHOUSE.NAME], or {KEY = VALUE}"))
}

// allow records an error for each key that is not in known.
func (v value) allow(known ...string) {
	for _, key := range v.keys() {
		if slices.Contains(known, key) {
			continue
		}
		advice := "; expected " + strings.Join(known, ", ")
		if v.get(key).isTable() && key != "properties" {
			advice += `; a name with dots needs quotes, as in [table.default."sales.orders"]`
		}
		v.get(key).refuse("unknown key %q%s", key, cmp.Or(spelling.Suggest(key, known), advice))
	}
}

func (v value) items() (items []value) {
	for i, raw := range as[[]any](v, "a list in square brackets") {
		items = append(items, v.child(i, raw))
	}
	return items
}

// set returns the items of a list, sorted and without repeats.
func (v value) set(read func(value) string) []string {
	texts := []string{}
	for _, item := range v.items() {
		texts = append(texts, read(item))
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}

// flatten collects the scalars of a TOML table and of its nested tables, and joins their keys with dots. TOML parses an unquoted key such as
// gc.enabled as a nested table, so users need not quote such keys.
func (v value) flatten(prefix string, into map[string]value) map[string]value {
	for _, key := range v.keys() {
		item := v.get(key)
		if item.isTable() {
			item.flatten(prefix+key+".", into)
			continue
		}
		if _, twice := into[prefix+key]; twice || key == "" {
			item.refuse("the key %q is empty or set twice: remove it", prefix+key)
		}
		item.raw = item.scalar()
		into[prefix+key] = item
	}
	return into
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// format returns a value as one line of TOML. Equal values have equal texts.
func format(v any) string {
	var parts []string
	switch v := v.(type) {
	case string:
		var text strings.Builder
		_ = cli.WriteJSON(&text, v) // TOML uses the same escapes as JSON
		return strings.TrimSpace(text.String())
	case []string:
		for _, item := range slices.Sorted(slices.Values(v)) {
			parts = append(parts, format(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case map[string]string:
		for _, key := range sortedKeys(v) {
			parts = append(parts, formatKey(key)+" = "+format(v[key]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case nil:
		return "not set"
	}
	return fmt.Sprint(v)
}

func formatKey(key string) string {
	if strings.Trim(key, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") == "" {
		return key
	}
	return format(key)
}

func isEmpty(v any) bool {
	return v == nil || slices.Contains([]string{`""`, "[]", "{}", "false"}, format(v))
}
