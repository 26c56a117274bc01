package ui

import (
	"bytes"
	"net/http"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/manual"
)

const (
	manualPath = "/ui/docs/"
	// manualStyleSheet is loaded only by the pages of the manual.
	manualStyleSheet = "manual.css"
	// manualHits limits the hits of a search.
	manualHits = 50
)

// showManual serves the menu, a search, a page or a picture of the manual. It calls no API, so it needs no sign-in and no quorum.
func (c *console) showManual(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	if name == "" {
		c.render(w, r, http.StatusOK, manualHome(c.manual, strings.TrimSpace(r.URL.Query().Get("q"))))
		return
	}
	if picture := c.manual.Picture(name); picture != nil {
		http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(picture))
		return
	}
	page, err := c.manual.Page(name)
	switch {
	case err != nil:
		c.render(w, r, http.StatusNotFound, unknownManualPage(c.manual, err))
	case strings.Contains(name, "/"): // the page's relative links would break
		seeOther(w, r, manualPath+page.Name)
	default:
		c.render(w, r, http.StatusOK, manualPage(c.manual, page))
	}
}

// toManual redirects /ui/docs to /ui/docs/. The router's own redirect would omit the proxy's path prefix.
func toManual(w http.ResponseWriter, r *http.Request) { seeOther(w, r, manualPath) }

// mainSections returns the sections directly below a page's title.
func mainSections(page *manual.Page) (sections []manual.Section) {
	for _, section := range page.Sections() {
		if section.Level == 2 {
			sections = append(sections, section)
		}
	}
	return sections
}
