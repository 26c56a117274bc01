package manual

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	table "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/text"
)

// document is a parsed page.
type document struct {
	// source is the page's Markdown, in which links to source files have become text.
	source   string
	sections []Section
	html     string
	menu     []Part // only the README has one
}

func parse(file, source string) *document {
	markdown := goldmark.New(
		// The default is a style attribute, which the Content-Security-Policy forbids.
		goldmark.WithExtensions(extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))),
	)
	original := markdown.Parser().Parse(text.NewReader([]byte(source)))
	d := &document{source: unlinkSourceFiles(file, source, original)}
	root := markdown.Parser().Parse(text.NewReader([]byte(d.source)))
	d.addSections(root)
	relink(root)
	if file == readmeFile {
		d.menu = d.readMenu(root)
	}

	var out strings.Builder
	_ = markdown.Renderer().Render(&out, []byte(d.source), root) // a strings.Builder can't fail
	// Wide tables and code scroll. The tabindex lets a keyboard scroll them.
	d.html = strings.NewReplacer(
		"<table>", `<div class="scrolling" tabindex="0"><table>`,
		"</table>", "</table></div>",
		"<pre>", `<div class="snippet"><pre tabindex="0">`,
		"</pre>", `</pre><button type="button" class="quiet small copy">Copy</button></div>`,
		"<th></th>", "<td></td>", // screen readers expect a text in each header
	).Replace(out.String())
	return d
}

// nodesOf returns all nodes of one type below root, in the order of the page.
func nodesOf[T ast.Node](root ast.Node) []T {
	var found []T
	for child := root.FirstChild(); child != nil; child = child.NextSibling() {
		if node, ok := child.(T); ok {
			found = append(found, node)
		}
		found = append(found, nodesOf[T](child)...)
	}
	return found
}

// addSections records the sections, and gives each heading its id.
func (d *document) addSections(root ast.Node) {
	uses := map[string]int{}
	for block := root.FirstChild(); block != nil; block = block.NextSibling() {
		if heading, ok := block.(*ast.Heading); ok && heading.Lines().Len() > 0 {
			d.addSection(heading, uses)
		} else if len(d.sections) > 0 {
			last := &d.sections[len(d.sections)-1]
			last.lines = append(last.lines, d.plainLines(block)...)
		}
	}
}

// addSection appends the section of a heading. The map counts the headings with each anchor, because GitHub numbers repeated ones.
func (d *document) addSection(heading *ast.Heading, uses map[string]int) {
	title := d.plainText(heading)
	base := anchorOf(title)
	anchor := base
	if uses[base] > 0 {
		anchor = fmt.Sprintf("%s-%d", base, uses[base])
	}
	uses[base]++
	heading.SetAttributeString("id", []byte(anchor))
	start := strings.LastIndexByte(d.source[:heading.Lines().At(0).Start], '\n') + 1
	d.sections = append(d.sections, Section{Anchor: anchor, Title: title, Level: heading.Level, start: start})
}

func (d *document) endOfSection(i int) int {
	for _, later := range d.sections[i+1:] {
		if later.Level <= d.sections[i].Level {
			return later.start
		}
	}
	return len(d.source)
}

func (d *document) plainText(node ast.Node) string {
	var plain strings.Builder
	for _, part := range nodesOf[*ast.Text](node) {
		plain.WriteString(d.source[part.Segment.Start:part.Segment.Stop])
		if part.SoftLineBreak() {
			plain.WriteByte(' ')
		}
	}
	return plain.String()
}

// plainLines returns the text of a block without Markdown: a line for each paragraph, row of a table, and line of code.
func (d *document) plainLines(block ast.Node) (lines []string) {
	switch block.Kind() {
	case ast.KindParagraph, ast.KindTextBlock, table.KindTableCell:
		return []string{d.plainText(block)}
	case ast.KindFencedCodeBlock, ast.KindCodeBlock:
		for _, line := range block.Lines().Sliced(0, block.Lines().Len()) {
			lines = append(lines, strings.TrimSpace(d.source[line.Start:line.Stop]))
		}
	}
	for child := block.FirstChild(); child != nil; child = child.NextSibling() {
		lines = append(lines, d.plainLines(child)...)
	}
	if block.Kind() == table.KindTableRow || block.Kind() == table.KindTableHeader {
		return []string{strings.Join(lines, " | ")}
	}
	return lines
}

// anchorOf returns the fragment that GitHub gives to a heading.
func anchorOf(title string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-', r == '_', unicode.IsLetter(r), unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, title)
}
