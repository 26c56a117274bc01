package manifest

import (
	"bytes"
	"math/bits"
)

// A manifest is stored by column, because its files have similar values. All columns share
// one string, so that the garbage collector has little to scan.

// numbers is a column of integers. Value i is base + i*slope + offset, where offset is stored for each value and takes width bytes.
type numbers struct {
	base, slope int64
	start       uint32
	width       uint8
}

// texts is a column of strings, which may be null. Equal neighbours are stored once.
type texts struct {
	index numbers // of the string, or -1
	ends  numbers
	start uint32
}

// at returns value i of a column.
func (c *numbers) at(data string, i int) int64 {
	var n uint64
	for k, p := 0, int(c.start)+i*int(c.width); k < int(c.width); k++ {
		n |= uint64(data[p+k]) << (8 * k)
	}
	return c.base + int64(i)*c.slope + int64(n)
}

func (c *texts) at(data string, i int) (string, bool) {
	k := int(c.index.at(data, i))
	if k < 0 {
		return "", false
	}
	begin := int64(0)
	if k > 0 {
		begin = c.ends.at(data, k-1)
	}
	start := int64(c.start)
	return data[start+begin : start+c.ends.at(data, k)], true
}

// textList collects the strings of a column.
type textList struct {
	index, ends []int32
	data        []byte
}

func (l *textList) add(v []byte) {
	if v == nil {
		l.index = append(l.index, -1)
		return
	}
	if n := len(l.ends); n > 0 {
		begin := int32(0)
		if n > 1 {
			begin = l.ends[n-2]
		}
		if bytes.Equal(l.data[begin:], v) {
			l.index = append(l.index, int32(n-1))
			return
		}
	}
	l.data = append(l.data, v...)
	l.index = append(l.index, int32(len(l.ends)))
	l.ends = append(l.ends, int32(len(l.data)))
}

// cutPrefix removes the longest common prefix of all strings and returns it.
func (l *textList) cutPrefix() string {
	if len(l.ends) == 0 {
		return ""
	}
	prefix, begin := l.data[:l.ends[0]], 0
	for _, end := range l.ends {
		n := 0
		for text := l.data[begin:end]; n < min(len(prefix), len(text)) && prefix[n] == text[n]; {
			n++
		}
		prefix, begin = prefix[:n], int(end)
	}
	cut := string(prefix)
	rest := textList{index: l.index}
	begin = 0
	for _, end := range l.ends {
		rest.data = append(rest.data, l.data[begin+len(cut):end]...)
		rest.ends = append(rest.ends, int32(len(rest.data)))
		begin = int(end)
	}
	*l = rest
	return cut
}

// packer joins columns to one string.
type packer struct{ data []byte }

// packNumbers packs a column in the fewest bytes.
// It stores the values either directly, or as offsets from a straight line through the first and the last value.
// Overflow in the calculations is harmless.
func packNumbers[N int32 | int64](p *packer, values []N) numbers {
	c := numbers{start: uint32(len(p.data)), width: 255}
	if len(values) == 0 {
		c.width = 0
		return c
	}
	slopes := []int64{0, 0}
	if last := len(values) - 1; last > 0 {
		slopes[1] = (int64(values[last]) - int64(values[0])) / int64(last)
	}
	for _, slope := range slopes {
		low, high := int64(values[0]), int64(values[0])
		for i, value := range values {
			v := int64(value) - int64(i)*slope
			low, high = min(low, v), max(high, v)
		}
		if width := uint8((bits.Len64(uint64(high-low)) + 7) / 8); width < c.width {
			c.base, c.slope, c.width = low, slope, width
		}
	}
	for i, v := range values {
		rest := uint64(int64(v) - int64(i)*c.slope - c.base)
		for range c.width {
			p.data = append(p.data, byte(rest))
			rest >>= 8
		}
	}
	return c
}

// texts packs a column of at least n strings.
func (p *packer) texts(l *textList, n int) texts {
	c := texts{index: packNumbers(p, pad(l.index, n)), ends: packNumbers(p, l.ends)}
	c.start = uint32(len(p.data))
	p.data = append(p.data, l.data...)
	return c
}
