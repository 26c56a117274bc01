package manual

import (
	"strings"

	"github.com/yuin/goldmark/ast"
	table "github.com/yuin/goldmark/extension/ast"
)

// Part is a row of the README's index.
type Part struct {
	Name    string
	Entries []Entry
}

// Entry is a link of the README's index.
type Entry struct {
	Title string
	// Reference is PAGE or PAGE#SECTION.
	Reference string
}

// Menu returns the README's index, which is its last table.
func (m *Manual) Menu() []Part {
	pages := m.Pages()
	if len(pages) == 0 {
		return nil
	}
	return pages[0].document().menu
}

// readMenu returns the rows of the README's last table. The links must be relinked already.
func (d *document) readMenu(root ast.Node) (parts []Part) {
	tables := nodesOf[*table.Table](root)
	if len(tables) == 0 {
		return nil
	}
	for _, row := range nodesOf[*table.TableRow](tables[len(tables)-1]) {
		part := Part{Name: d.plainText(row.FirstChild())}
		for _, link := range nodesOf[*ast.Link](row) {
			reference := string(link.Destination)
			if strings.HasPrefix(reference, "#") {
				reference = FirstPage + reference
			}
			part.Entries = append(part.Entries, Entry{d.plainText(link), reference})
		}
		parts = append(parts, part)
	}
	return parts
}
