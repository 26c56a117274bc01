package cedar

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/cedar-policy/cedar-go/types"

	"github.com/floeberg/floeberg/authz"
)

// The entity types, as policies write them.
const (
	typeUser      types.EntityType = "Floeberg::User"
	typeGroup     types.EntityType = "Floeberg::Group"
	typeTenant    types.EntityType = "Floeberg::Tenant"
	typeCluster   types.EntityType = "Floeberg::Cluster"
	typeWarehouse types.EntityType = "Floeberg::Warehouse"
	typeNamespace types.EntityType = "Floeberg::Namespace"
	typeTable     types.EntityType = "Floeberg::Table"
	typeView      types.EntityType = "Floeberg::View"
	typePolicySet types.EntityType = "Floeberg::PolicySet"
	typeAction    types.EntityType = "Floeberg::Action"
)

// The ids of the cluster and of the policy sets.
const (
	clusterID       = "cluster"
	warehousePolicy = "warehouse/"
)

// The id of a warehouse, namespace, table or view is its path. The path starts with the warehouse's name, and slashes separate the names.
// Slashes, quotes, percent signs and invisible characters in a name are percent-encoded, so each id stands for exactly one path.

// appendEscaped appends one name of a path.
func appendEscaped(dst []byte, name string) []byte {
	const digits = "0123456789ABCDEF"
	for i := 0; i < len(name); {
		r, size := utf8.DecodeRuneInString(name[i:])
		if escaped(r, size) {
			for _, b := range []byte(name[i : i+size]) {
				dst = append(dst, '%', digits[b>>4], digits[b&15])
			}
		} else {
			dst = append(dst, name[i:i+size]...)
		}
		i += size
	}
	return dst
}

// escaped reports whether a character must be escaped. The list is fixed and does not follow the Unicode tables,
// because an id must not change with the binary's version.
func escaped(r rune, size int) bool {
	switch {
	case r == utf8.RuneError && size <= 1: // invalid UTF-8
		return true
	case r < 0x20, r == '%', r == '/', r == '"', r == '\\':
		return true
	case r < 0x7F:
		return false
	case r <= 0x9F, r == 0xAD, // control characters, soft hyphen
		r >= 0x200B && r <= 0x200F, r >= 0x2028 && r <= 0x202E, // zero width, text direction, separators
		r >= 0x2060 && r <= 0x206F, r == 0xFEFF:
		return true
	}
	return false
}

// EscapeName returns a name in the form that ids use.
func EscapeName(name string) string {
	for i := 0; i < len(name); i++ {
		if c := name[i]; c < 0x20 || c >= 0x7F || c == '%' || c == '/' || c == '"' || c == '\\' {
			return string(appendEscaped(nil, name))
		}
	}
	return name
}

// unescapeName reverses EscapeName; ok is false if EscapeName can't have written the text.
func unescapeName(text string) (name string, ok bool) {
	name = text
	if strings.Contains(text, "%") {
		var b []byte
		for i := 0; i < len(text); i++ {
			if text[i] != '%' {
				b = append(b, text[i])
				continue
			}
			if i+2 >= len(text) {
				return "", false
			}
			hi, lo := unhex(text[i+1]), unhex(text[i+2])
			if hi < 0 || lo < 0 {
				return "", false
			}
			b = append(b, byte(hi<<4|lo))
			i += 2
		}
		name = string(b)
	}
	return name, EscapeName(name) == text
}

func unhex(c byte) int {
	switch {
	case c >= '0' && c <= '9':
		return int(c - '0')
	case c >= 'A' && c <= 'F':
		return int(c-'A') + 10
	}
	return -1
}

// ID returns the id of a resource's entity, as policies write it.
func ID(r authz.Resource) string { return string(resourceUID(r).ID) }

func resourceUID(r authz.Resource) types.EntityUID {
	switch r.Kind {
	case authz.KindWarehouse:
		return types.NewEntityUID(typeWarehouse, types.String(EscapeName(r.Warehouse)))
	case authz.KindNamespace:
		return types.NewEntityUID(typeNamespace, types.String(pathID(r.Warehouse, r.Namespace)))
	case authz.KindTable:
		return types.NewEntityUID(typeTable, types.String(pathID(r.Warehouse, r.Namespace, r.Name)))
	case authz.KindView:
		return types.NewEntityUID(typeView, types.String(pathID(r.Warehouse, r.Namespace, r.Name)))
	case authz.KindPolicySet:
		if r.Warehouse == "" {
			return types.NewEntityUID(typePolicySet, clusterID)
		}
		return types.NewEntityUID(typePolicySet, types.String(warehousePolicy+EscapeName(r.Warehouse)))
	}
	return types.NewEntityUID(typeCluster, clusterID)
}

func pathID(warehouse string, namespace []string, name ...string) string {
	size := len(warehouse)
	for _, level := range namespace {
		size += 1 + len(level)
	}
	for _, n := range name {
		size += 1 + len(n)
	}
	id := make([]byte, 0, size+8)
	id = appendEscaped(id, warehouse)
	for _, level := range namespace {
		id = appendEscaped(append(id, '/'), level)
	}
	for _, n := range name {
		id = appendEscaped(append(id, '/'), n)
	}
	return string(id)
}

// cutID splits an id before its last name; parent is "" if there is only one name.
func cutID(id string) (parent, last string) {
	if i := strings.LastIndexByte(id, '/'); i >= 0 {
		return id[:i], id[i+1:]
	}
	return "", id
}

// minNames returns the minimum number of names in an id of a type, or 0 if its ids are not paths.
func minNames(t types.EntityType) int {
	switch t {
	case typeWarehouse:
		return 1
	case typeNamespace:
		return 2
	case typeTable, typeView:
		return 3
	}
	return 0
}

// checkID returns an error if a policy names an entity that can't exist. The error suggests a fix.
func checkID(uid types.EntityUID) error {
	id := string(uid.ID)
	switch uid.Type {
	case typeCluster:
		if id != clusterID {
			return fmt.Errorf("there is no %s: the only one is %s::%q", uid, typeCluster, clusterID)
		}
		return nil
	case typePolicySet:
		if name, ok := strings.CutPrefix(id, warehousePolicy); ok {
			return checkPath(uid, name, 1, 1)
		}
		if id != clusterID {
			return fmt.Errorf("there is no %s: write %s::%q, or %q and a warehouse's name", uid, typePolicySet, clusterID, warehousePolicy)
		}
		return nil
	case typeWarehouse:
		return checkPath(uid, id, 1, 1)
	case typeNamespace, typeTable, typeView:
		return checkPath(uid, id, minNames(uid.Type), 0)
	}
	return nil
}

// checkPath checks that each name in a path is valid. The parameters fewest and most limit the number of names. If most is 0, there is no
// upper limit.
func checkPath(uid types.EntityUID, id string, fewest, most int) error {
	names := strings.Split(id, "/")
	if len(names) < fewest || most > 0 && len(names) > most {
		return fmt.Errorf("%s is not a valid id: write %s", uid, idForm(uid.Type))
	}
	for _, text := range names {
		if text == "" {
			return fmt.Errorf("%s has an empty name: write %s", uid, idForm(uid.Type))
		}
		if _, ok := unescapeName(text); !ok {
			return fmt.Errorf("%s is not a valid id: write the name %q as %q", uid, intendedName(text), EscapeName(intendedName(text)))
		}
	}
	return nil
}

// intendedName guesses which name a policy's author meant by a badly escaped name.
func intendedName(text string) string {
	var b []byte
	for i := 0; i < len(text); i++ {
		if text[i] == '%' && i+2 < len(text) {
			upper := strings.ToUpper(text[i+1 : i+3])
			if hi, lo := unhex(upper[0]), unhex(upper[1]); hi >= 0 && lo >= 0 {
				b = append(b, byte(hi<<4|lo))
				i += 2
				continue
			}
		}
		b = append(b, text[i])
	}
	return string(b)
}

func idForm(t types.EntityType) string {
	switch t {
	case typeWarehouse:
		return `Floeberg::Warehouse::"WAREHOUSE"`
	case typePolicySet:
		return `Floeberg::PolicySet::"warehouse/WAREHOUSE"`
	case typeNamespace:
		return `Floeberg::Namespace::"WAREHOUSE/LEVEL", with "/LEVEL" for each further level`
	}
	return string(t) + `::"WAREHOUSE/LEVEL/NAME", with "/LEVEL" for each further level`
}

// warehouseOf returns the escaped name of the warehouse that contains an entity; ok is false if
// none does.
func warehouseOf(uid types.EntityUID) (warehouse string, ok bool) {
	id := string(uid.ID)
	switch uid.Type {
	case typeWarehouse, typeNamespace, typeTable, typeView:
		warehouse, _, _ = strings.Cut(id, "/")
		return warehouse, true
	case typePolicySet:
		return strings.CutPrefix(id, warehousePolicy)
	}
	return "", false
}
