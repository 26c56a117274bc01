package ui

import (
	"net/url"
	"strconv"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/management"
)

const searchPath = "/ui/catalog/search"

// search shows the hits for the words in the parameter "q". The form is in the header of each page.
func (c *console) search(r *request) (templ.Component, error) {
	found := &management.SearchResult{}
	text := strings.TrimSpace(r.FormValue("q"))
	if text == "" {
		return searchPage(r, text, found), nil
	}
	query := url.Values{"q": {text}, "page_token": {r.FormValue("page")}, "page_size": {strconv.Itoa(pageSize)}}
	err := r.api.Get(r.Context(), "/management/v1/search", query, found)
	return searchPage(r, text, found), err
}

// resourcePages has the paths of the pages about kinds of resources.
var resourcePages = map[string]string{"warehouse": catalogPath, "namespace": catalogPath, "table": tablePath, "view": viewPath}
