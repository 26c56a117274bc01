// Package spelling compares words, to suggest the right one for a mistyped one.
package spelling

// maxBytes bounds the work of a comparison.
const maxBytes = 64

// Distance returns the number of edits that turn one word into another. An edit adds, removes or replaces a byte, or swaps two
// neighbors. If the words differ and either is longer than 64 bytes, it returns the sum of their lengths.
func Distance(a, b string) int {
	switch {
	case a == b:
		return 0
	case len(a) > maxBytes || len(b) > maxBytes:
		return len(a) + len(b)
	}
	var rows [3][maxBytes + 1]int
	before, last, row := &rows[0], &rows[1], &rows[2]
	for j := range len(b) + 1 {
		row[j] = j
	}
	for i := 1; i <= len(a); i++ {
		before, last, row = last, row, before
		row[0] = i
		for j := 1; j <= len(b); j++ {
			replace := last[j-1]
			if a[i-1] != b[j-1] {
				replace++
			}
			row[j] = min(replace, last[j]+1, row[j-1]+1)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
	}
	return row[len(b)]
}
