package rootcmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/manual"
)

func manualCommand(m *manual.Manual) *cobra.Command {
	return &cobra.Command{
		Use:   "manual [PAGE[#SECTION] | WORD…]",
		Short: "Print a page of the manual, or search it",
		Long: `Print a page of the manual as Markdown, or one section of it. Without an argument, list the pages.
If no page has that name, list the sections that have all the words, also as parts of longer
words. Case is ignored, and hits in headings come first.

The manual is a part of this binary, so the command needs no node and no login.

To read it in a browser, with its pictures, open /ui/docs/ on any node.`,
		Example: `  floeberg manual
  floeberg manual backup | less
  floeberg manual operations#quorum-is-lost
  floeberg manual purge delay
  floeberg manual -- --purge-delay`,
		Args: func(cmd *cobra.Command, args []string) error {
			if slices.Contains(args, "") {
				return cli.EmptyArg(cmd)
			}
			return nil
		},
		ValidArgsFunction: func(_ *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return completeReference(m, typed), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return listPages(cmd.OutOrStdout(), m)
			}
			return printPageOrHits(cmd, m, strings.Join(args, " "))
		},
	}
}

func listPages(w io.Writer, m *manual.Manual) error {
	var rows [][]string
	for _, page := range m.Pages() {
		rows = append(rows, []string{page.Name, page.Title})
	}
	return cli.WriteTable(w, []string{"PAGE", "TITLE"}, rows)
}

// shownSections limits the hits of a search.
const shownSections = 20

func printPageOrHits(cmd *cobra.Command, m *manual.Manual, typed string) error {
	name, anchor, _ := strings.Cut(typed, "#")
	page, err := m.Page(name)
	if err == nil {
		return printPage(cmd.OutOrStdout(), page, anchor)
	}
	hits, total := m.Search(typed, shownSections)
	if total == 0 {
		return cli.Usagef("no section matches, and %w (floeberg manual lists all pages)", err)
	}
	var list strings.Builder
	for _, hit := range hits {
		fmt.Fprintf(&list, "%s\n    %s\n", hit.Reference(), cmp.Or(hit.Excerpt, hit.Section.Title))
	}
	if _, err := io.WriteString(cmd.OutOrStdout(), list.String()); err != nil {
		return err
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "\nTo print a section, run: floeberg manual %s\n", hits[0].Reference())
	if total > len(hits) {
		fmt.Fprintf(cmd.ErrOrStderr(), "These are the best %d of %d sections. To find fewer, add a word.\n", len(hits), total)
	}
	return nil
}

func printPage(w io.Writer, page *manual.Page, anchor string) error {
	text, err := page.Text(anchor)
	if err != nil {
		return cli.Usagef("%w (floeberg manual %s prints the whole page)", err, page.Name)
	}
	_, err = fmt.Fprint(w, text)
	return err
}

// completeReference returns the pages that begin with the typed text. After a "#", it returns that page's sections.
func completeReference(m *manual.Manual, typed string) (choices []string) {
	offer := func(word, title string) {
		if strings.HasPrefix(word, typed) {
			choices = append(choices, cobra.CompletionWithDesc(word, title))
		}
	}
	for _, page := range m.Pages() {
		offer(page.Name, page.Title)
		if strings.HasPrefix(typed, page.Name+"#") {
			for _, section := range page.Sections() {
				offer(page.Name+"#"+section.Anchor, section.Title)
			}
		}
	}
	return choices
}
