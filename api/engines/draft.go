package engines

import (
	"cmp"
	"fmt"
	"strings"
	"unicode/utf16"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// KeyPlaceholder stands for the API key in a generated configuration if the engine can't read an environment variable.
const KeyPlaceholder = "fb_…"

// keyVariable is the environment variable that holds the API key, for engines that can read a variable.
const keyVariable = "FLOEBERG_KEY"

// draft is a Snippet under construction.
type draft struct {
	Target
	engine Engine
	way    management.Delegation
	out    Snippet
}

// setting is a property of an Iceberg catalog.
type setting struct{ key, value string }

func (d *draft) line(format string, args ...any) { d.out.Text += fmt.Sprintf(format, args...) + "\n" }

func (d *draft) note(format string, args ...any) {
	d.out.Notes = append(d.out.Notes, Note{Text: fmt.Sprintf(format, args...)})
}

// noteLines adds a note that introduces lines of a file.
func (d *draft) noteLines(text string, lines ...string) {
	d.out.Notes = append(d.out.Notes, Note{Text: text, Code: strings.Join(lines, "\n") + "\n"})
}

// noteCommands adds a note that introduces shell commands.
func (d *draft) noteCommands(text string, commands ...string) {
	d.out.Notes = append(d.out.Notes, Note{Text: text, Code: strings.Join(commands, "\n") + "\n", Shell: true})
}

// lastNoteIs assigns the last note to a step.
func (d *draft) lastNoteIs(step Step) { d.out.Notes[len(d.out.Notes)-1].Step = step }

// chooseVersion replaces the requested engine version by the matching supported version, such as 3.5 for 3.5.1. The names of the jars
// contain the version in this form.
func (d *draft) chooseVersion() error {
	for _, version := range d.engine.versions {
		if d.Version == "" || strings.HasPrefix(d.Version+".", version+".") {
			d.Version = version
			return nil
		}
	}
	if len(d.engine.versions) > 0 {
		return fmt.Errorf("no settings for %s %q: use the nearest --version of %s, and change the versions of the jars", d.engine.Name, d.Version, strings.Join(d.engine.versions, ", "))
	}
	if d.Version != "" {
		d.note("--version has no effect on the settings of %s.", d.engine.Name)
	}
	return nil
}

// key returns the text to use as the API key in the configuration. If the target has a key, the method returns it. Otherwise the method adds a
// note on how to supply a key, and returns envExpr, which is the engine's syntax for reading keyVariable from the environment. If envExpr is
// empty, the method returns KeyPlaceholder instead.
func (d *draft) key(envExpr string) string {
	if d.Key != "" {
		return d.Key
	}
	switch {
	case d.TokenCommand != nil && envExpr != "":
		d.noteCommands("Give your token to "+d.engine.Name+", and again after each login:", "export "+keyVariable+"=$("+d.tokenCommand(usertext.ShellWord, " ")+")")
	case d.TokenCommand != nil:
		d.note("Put the output of floeberg token in place of %s, or add --with-key.", KeyPlaceholder)
	case envExpr != "":
		d.note("Set %s to an API key or token in the environment of %s.", keyVariable, d.engine.Name)
	default:
		d.note("In the settings, put an API key or token in place of %s", KeyPlaceholder)
	}
	d.lastNoteIs(StepKey)
	return cmp.Or(envExpr, KeyPlaceholder)
}

// tokenCommand joins the quoted words of TokenCommand.
func (d *draft) tokenCommand(quote func(string) string, separator string) string {
	words := make([]string, len(d.TokenCommand))
	for i, word := range d.TokenCommand {
		words[i] = quote(word)
	}
	return strings.Join(words, separator)
}

// catalog returns the properties of a REST catalog in Iceberg's libraries, without its type and key.
func (d *draft) catalog() []setting {
	out := []setting{{"uri", d.Address}, {"warehouse", d.Warehouse}}
	if d.way != "" {
		out = append(out, setting{delegationHeader, string(d.way)})
	}
	return out
}

// property adds a line of a Java properties file. It escapes non-ASCII characters, because engines read the file in different encodings.
func (d *draft) property(key, value string) {
	if value == KeyPlaceholder {
		d.line("%s=%s", key, value)
		return
	}
	var escaped strings.Builder
	for i, unit := range utf16.Encode([]rune(value)) {
		switch {
		case unit > '~' || unit == ' ' && i == 0:
			fmt.Fprintf(&escaped, `\u%04x`, unit)
		case unit == '\\':
			escaped.WriteString(`\\`)
		default:
			escaped.WriteString(string(rune(unit)))
		}
	}
	d.line("%s=%s", key, escaped.String())
}

// sqlText returns a string literal of standard SQL.
func sqlText(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
