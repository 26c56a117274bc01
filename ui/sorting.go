package ui

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// scanSize is the size of the pages in which a list is read for sorting or filtering.
const scanSize = 100

var errTooLong = errors.New("This list is too long to sort or filter here. Use the search, or the floeberg command.") //nolint:staticcheck // shown as a sentence

// sortable defines the columns by which a list can be sorted. The URL parameter "sort" names a column. Text columns sort in ascending
// order, and number columns in descending order. A "-" before the column's name reverses the order. The parameter "filter" lists words
// that a row's text columns or description must contain.
type sortable[T any] struct {
	texts   map[string]func(*T) string
	numbers map[string]func(*T) int64
	// description returns a text of the row that has no column. Optional.
	description func(*T) string
}

// readPage is a function that reads one page of a list from the API. It also returns the token of the next page, or "" after the last page.
type readPage[T any] func(ctx context.Context, token string, size int) (rows []T, next string, err error)

// page returns one page of a list, sorted and filtered as the URL parameters request. The API can neither sort nor filter, so page scans
// the list from its start if either is requested. In that case, the token is the number of rows before the page.
func (s sortable[T]) page(r *request, token string, size int, read readPage[T]) (rows []T, next string, err error) {
	compare, words := s.comparison(r.FormValue("sort")), strings.Fields(strings.ToLower(r.FormValue("filter")))
	if compare == nil && len(words) == 0 {
		return read(r.Context(), token, size)
	}
	ctx, cancel := context.WithTimeout(r.Context(), readTimeout)
	defer cancel()
	skipped, _ := strconv.ParseUint(token, 10, 30) // 0 if it is no number
	end := int(skipped) + size
	for token = ""; compare != nil || len(rows) <= end; {
		var found []T
		if found, token, err = read(ctx, token, scanSize); err != nil && ctx.Err() != nil {
			return nil, "", errTooLong
		} else if err != nil {
			return nil, "", err
		}
		rows = append(rows, slices.DeleteFunc(found, func(row T) bool { return !s.matches(&row, words) })...)
		if compare != nil {
			slices.SortStableFunc(rows, compare)
			rows = rows[:min(len(rows), end+1)]
		}
		if token == "" {
			break
		}
	}
	if len(rows) > end {
		rows, next = rows[:end], strconv.Itoa(end)
	}
	return rows[min(len(rows), int(skipped)):], next, nil
}

// comparison returns the function that orders rows by the column in sort. It returns nil if the list can't be sorted by that column.
func (s sortable[T]) comparison(sort string) func(a, b T) int {
	column, reversed := strings.CutPrefix(sort, "-")
	sign := 1
	if reversed {
		sign = -1
	}
	if text, ok := s.texts[column]; ok {
		return func(a, b T) int { return sign * cmp.Compare(strings.ToLower(text(&a)), strings.ToLower(text(&b))) }
	}
	if number, ok := s.numbers[column]; ok {
		return func(a, b T) int { return sign * cmp.Compare(number(&b), number(&a)) }
	}
	return nil
}

func (s sortable[T]) matches(row *T, words []string) bool {
	var all strings.Builder
	for _, text := range s.texts {
		all.WriteString(strings.ToLower(text(row)) + "\n")
	}
	if s.description != nil {
		all.WriteString(strings.ToLower(s.description(row)))
	}
	return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(all.String(), word) })
}

// sortLink is the link in a column header that sorts the list by that column.
type sortLink struct {
	link string
	// order is the value of aria-sort.
	order string
}

// links returns the sort link for each column header. The variadic arguments are the URL parameters that select the list's first page, as
// alternating names and values.
func (s sortable[T]) links(r *request, first ...string) map[string]sortLink {
	all := map[string]sortLink{}
	add := func(column, usual, reversed string) {
		next, order := column, "none"
		switch r.FormValue("sort") {
		case column:
			next, order = "-"+column, usual
		case "-" + column:
			order = reversed
		}
		all[column] = sortLink{r.with(slices.Concat(first, []string{"sort", next})...), order}
	}
	for column := range s.texts {
		add(column, "ascending", "descending")
	}
	for column := range s.numbers {
		add(column, "descending", "ascending")
	}
	return all
}

// keptByFilter returns the URL parameters that the filter form must preserve when it is submitted. The variadic arguments are the URL
// parameters that select the list's first page, as alternating names and values.
func (r *request) keptByFilter(first ...string) url.Values {
	_, query, _ := strings.Cut(r.with(slices.Concat(first, []string{"filter", ""})...), "?")
	kept, _ := url.ParseQuery(query) // with has encoded it
	return kept
}

// timeOrder returns the number by which a time is sorted. A missing time is the oldest.
func timeOrder(t *time.Time) int64 {
	if t == nil {
		return -1
	}
	return t.UnixMilli()
}
