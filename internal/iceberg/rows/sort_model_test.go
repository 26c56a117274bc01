package rows_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// sortField is a field of a sort order. path has the enclosing structs, and then the column.
type sortField struct {
	path                  []field
	transform             string
	descending, nullsLast bool
}

const sortOrderID = 7

func sortOrderJSON(order []sortField) string {
	var fields []string
	for _, f := range order {
		fields = append(fields, fmt.Sprintf(`{"source-id":%d,"transform":%q,"direction":%q,"null-order":%q}`, f.path[len(f.path)-1].id, f.transform,
			map[bool]string{false: "asc", true: "desc"}[f.descending], map[bool]string{false: "nulls-first", true: "nulls-last"}[f.nullsLast]))
	}
	id := sortOrderID * min(len(order), 1)
	return fmt.Sprintf(`"default-sort-order-id":%d,"sort-orders":[{"order-id":%[1]d,"fields":[%s]}]`, id, strings.Join(fields, ","))
}

// sortRows is the model of a sort. It compares values, and encodes no keys.
func sortRows(data []row, order []sortField) []row {
	return slices.SortedStableFunc(slices.Values(data), func(a, b row) int {
		for _, f := range order {
			if n := f.compare(f.result(a), f.result(b)); n != 0 {
				return n
			}
		}
		return 0
	})
}

func (f sortField) compare(a, b any) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil || b == nil:
		if (a == nil) == f.nullsLast {
			return 1
		}
		return -1
	case f.descending:
		a, b = b, a
	}
	switch x := a.(type) {
	case *big.Int:
		return x.Cmp(b.(*big.Int))
	case float64:
		y := b.(float64)
		if math.IsNaN(x) || math.IsNaN(y) {
			return -cmp.Compare(x, y) // Go has NaN first.
		}
		return cmp.Or(cmp.Compare(x, y), cmp.Compare(math.Copysign(1, x), math.Copysign(1, y)))
	}
	return bytes.Compare(a.([]byte), b.([]byte))
}

// result returns the transformed value of a row: nil, a *big.Int, a float64 or a []byte.
func (f sortField) result(r row) any {
	var value any = r
	for _, step := range f.path {
		if value = value.(row)[step.id]; value == nil {
			return nil
		}
	}
	typ := f.path[len(f.path)-1].typ
	switch value = plainValue(value, typ); f.transform {
	case "identity":
		return value
	case "void":
		return nil
	case "bucket[5]":
		return big.NewInt(bucketOf(value, typ))
	case "truncate[3]":
		if n, ok := value.(*big.Int); ok {
			return new(big.Int).Sub(n, new(big.Int).Mod(n, big.NewInt(3)))
		}
		text := value.([]byte)
		if characters := bytes.Runes(text); typ == "string" {
			return []byte(string(characters[:min(len(characters), 3)]))
		}
		return text[:min(len(text), 3)]
	}
	n := value.(*big.Int).Int64()
	at := map[string]time.Time{"date": time.Unix(n*86_400, 0), "timestamp": time.UnixMicro(n), "timestamp_ns": time.Unix(0, n)}[typ].UTC()
	return []byte(at.Format(map[string]string{"year": "2006", "month": "2006-01", "day": time.DateOnly, "hour": "2006-01-02 15"}[f.transform]))
}

func plainValue(value any, typ string) any {
	switch v := value.(type) {
	case bool:
		return fmt.Append(nil, v)
	case int32:
		return big.NewInt(int64(v))
	case int64:
		return big.NewInt(v)
	case float32:
		return float64(v)
	case string:
		return []byte(v)
	case [3]byte:
		return v[:]
	case [16]byte:
		if typ == "uuid" {
			return v[:]
		}
		n := new(big.Int).SetBytes(v[:])
		return n.Sub(n, new(big.Int).Lsh(big.NewInt(int64(v[0]>>7)), 128))
	}
	return value
}

// bucketOf hashes the bytes that the specification gives for a value.
func bucketOf(value any, typ string) int64 {
	hashed, _ := value.([]byte)
	switch n, ok := value.(*big.Int); {
	case !ok:
	case strings.HasPrefix(typ, "decimal"):
		magnitude := n
		if n.Sign() < 0 {
			magnitude = new(big.Int).Not(n)
		}
		hashed = make([]byte, magnitude.BitLen()/8+1)
		new(big.Int).Mod(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(hashed)))).FillBytes(hashed)
	case typ == "timestamp_ns":
		hashed = binary.LittleEndian.AppendUint64(nil, uint64(time.Unix(0, n.Int64()).UnixMicro()))
	default:
		hashed = binary.LittleEndian.AppendUint64(nil, uint64(n.Int64()))
	}
	source := &types.Type{Kind: types.KindBinary}
	transform, _ := (&types.PartitionField{SourceIDs: []int{1}, Transform: "bucket[5]"}).TransformOf(source)
	v, _ := source.ReadValue(string(hashed))
	return transform.Bucket(v)
}
