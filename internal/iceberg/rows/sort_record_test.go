package rows

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func randomVector(random *rand.Rand, c *column, rows, nullPercent int) vector {
	var v vector
	v.reset(c.width)
	for range rows {
		for entry := range 1 + random.IntN(1+2*int(c.maxRep)) {
			def := c.maxDef
			if def > 0 && random.IntN(100) < nullPercent {
				def = byte(random.IntN(int(def)))
			} else {
				v.add(randomValue(random, c.width))
			}
			v.rep, v.def = append(v.rep, byte(entry)), append(v.def, def)
		}
	}
	return v
}

func recordsOf(l *layout, batch []vector, rows int) *recordBatch {
	cursors := make([]cursor, len(batch))
	for i := range batch {
		cursors[i].set(&batch[i])
	}
	records := &recordBatch{}
	for range rows {
		records.add(nextRecord(nil, l, cursors))
	}
	return records
}

// TestRecordFastPaths checks that the loops for common columns read the same vectors as the general one.
func TestRecordFastPaths(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 3))
	l := &layout{order: &sortOrder{}}
	for _, width := range []int{0, 1, 4, 5, 8, 16} {
		l.columns = append(l.columns, &column{width: width}, &column{width: width, maxDef: 2}, &column{width: width, maxDef: 3, maxRep: 2})
	}
	for _, rows := range []int{100, 1, 30} {
		for _, nullPercent := range []int{0, 3, 50, 100} {
			var batch []vector
			for _, c := range l.columns {
				batch = append(batch, randomVector(random, c, rows, nullPercent))
			}
			for name, read := range map[string]func(*recordBatch, *vector, *column){"fast": (*recordBatch).read, "general": (*recordBatch).readEntries} {
				from := recordsOf(l, batch, rows)
				var got vector
				for i, c := range l.columns {
					got.reset(c.width)
					read(from, &got, c)
					if want := &batch[i]; !bytes.Equal(got.rep, want.rep) || !bytes.Equal(got.def, want.def) || !equalValues(&got.values, &want.values) {
						t.Fatalf("%d rows, %d%% nulls: the %s path reads column %d wrongly", rows, nullPercent, name, i)
					}
				}
			}
		}
	}
}
