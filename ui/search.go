package ui

import (
	"net/url"
	"strconv"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

const searchPath = "/ui/catalog/search"

// search shows the hits for the words in the parameter "q". The form is in the header of each page.
func (c *console) search(r *request) (templ.Component, error) {
	// The page's HTTP status is sent before the search begins. So make an API call now, while the status can still report an expired key or a
	// missing leader.
	_, err := client.Call(r.Context(), r.api, management.OpWhoami)
	return searchPage(r, strings.TrimSpace(r.FormValue("q"))), err
}

// searchHits returns the page of hits that the address selects. The first search on a node is slow,
// because it builds the index.
func (r *request) searchHits(text string) (*management.SearchResult, error) {
	query := url.Values{"q": {text}, "page_token": {r.FormValue("page")}, "page_size": {strconv.Itoa(pageSize)}}
	return client.Call(r.Context(), r.slowAPI, management.OpSearch.With(query))
}

// resourcePages has the paths of the pages about kinds of resources.
var resourcePages = map[string]string{"warehouse": catalogPath, "namespace": catalogPath, "table": tablePath, "view": viewPath}
