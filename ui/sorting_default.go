package ui

import "context"

// maxSortedByDefault limits the length of a list that pageBy sorts by default. A longer list is sorted only if the URL has the parameter
// "sort".
const maxSortedByDefault = 500

// pageBy is like page, but sorts by the given column by default. A long list stays in the API's order, so that its first page loads fast.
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
