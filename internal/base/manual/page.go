package manual

import (
	"strings"
	"sync"
)

// Page is one Markdown file of the manual.
type Page struct {
	// Name is the name of the file without ".md".
	Name string
	// Title is the first heading.
	Title string

	document func() *document
}

// Section is a heading with its text, up to the next heading of the same or a higher level.
type Section struct {
	// Anchor is the fragment that GitHub gives to the heading.
	Anchor string
	Title  string
	// Level is 1 for the page's title.
	Level int

	start int      // the offset of the heading's line
	lines []string // the plain text up to the next heading of any level
}

func newPage(file, source string) *Page {
	firstLine, _, _ := strings.Cut(source, "\n")
	return &Page{
		Name:     pageName(file),
		Title:    strings.TrimPrefix(firstLine, "# "),
		document: sync.OnceValue(func() *document { return parse(file, source) }),
	}
}

// Sections returns all sections, in the order of the page.
func (p *Page) Sections() []Section { return p.document().sections }

// HTML returns the page as a part of an HTML document. Its links are relative, and expect all pages and pictures in one directory.
func (p *Page) HTML() string { return p.document().html }

// Text returns the Markdown of a section, or of the whole page if anchor is empty. The error of an unknown section names the nearest ones.
func (p *Page) Text(anchor string) (string, error) {
	d := p.document()
	if anchor == "" {
		return d.source, nil
	}
	anchor = strings.ToLower(anchor)
	var others []candidate
	for i, section := range d.sections {
		if section.Anchor == anchor {
			return strings.TrimSpace(d.source[section.start:d.endOfSection(i)]) + "\n", nil
		}
		others = append(others, candidate{section.Anchor, section.Title})
	}
	return "", notFound("the page "+p.Name+" has no section", anchor, others)
}
