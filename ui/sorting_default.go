package ui

import "context"

// maxSortedByDefault is the length up to which a list is sorted although the address names no order.
const maxSortedByDefault = 500

// pageBy is page with a default order. A long list keeps the order of the API, so that its first page stays fast.
func (s sortable[T]) pageBy(r *request, column string, size int, read readPage[T]) (rows []T, next string, err error) {
	if r.FormValue("sort") == "" {
		all, rest, err := read(r.Context(), "", maxSortedByDefault)
		if err != nil {
			return nil, "", err
		}
		if rest == "" {
			r.Form.Set("sort", column)
			read = func(context.Context, string, int) ([]T, string, error) { return all, "", nil }
		}
	}
	return s.page(r, r.FormValue("page"), size, read)
}
