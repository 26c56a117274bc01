package ui

import (
	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// shownReaders limits the readers that a page lists.
const shownReaders = 100

// readers lists the principals that have read the tables of a place.
func (c *console) readers(r *request) (templ.Component, error) {
	at, err := r.place(0)
	if err != nil {
		return nil, err
	}
	list, err := client.Call(r.Context(), r.api, management.OpListReaders.In(at.warehouse).With(pathQuery(at)))
	if err != nil {
		return nil, err
	}
	if len(list.Readers) > shownReaders {
		list.Readers, list.Warnings = list.Readers[:shownReaders], append(list.Warnings, "these are only the latest reads; floeberg audit readers prints all")
	}
	return readersPage(r, &subject{place: at}, list), nil
}
