package cedar

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"unicode/utf8"

	cedargo "github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// DefaultText is the policies of a cluster whose operators have set none.
//
//go:embed default.cedar
var DefaultText string

// Limits for a policy text. The library's parser and validator are recursive and compare expressions with each other. Without
// limits, a text could crash the process or keep a CPU busy.
const (
	// MaxTextBytes is the longest text of a set: about ten thousand policies.
	MaxTextBytes = 4 << 20
	// maxPolicyBytes is the longest policy.
	maxPolicyBytes = 16 << 10
	// maxIDBytes is the longest @id.
	maxIDBytes = 128
	// maxNesting is the deepest nesting of brackets.
	maxNesting = 64
)

// The annotations that a policy may have.
const (
	annotationID          = "id"
	annotationDescription = "description"
	annotationRowFilter   = "row_filter"
	annotationColumnMask  = "column_mask"
)

// labelsAttribute is the attribute of tables and views that has their labels.
const labelsAttribute = "labels"

// Set is the compiled policies of one scope. It is safe for concurrent use.
type Set struct {
	scope    string
	policies []*policy
	index    index
	// labels is true if a policy uses labels.
	labels bool
}

// Scope returns the name of the set's warehouse, or "" for the cluster.
func (s *Set) Scope() string { return s.scope }

// Len returns the number of policies in the set.
func (s *Set) Len() int { return len(s.policies) }

// Without returns the policies of s that are not in other. The comparison ignores order, formatting and comments.
func (s *Set) Without(other *Set) (refs []Ref) {
	known := map[string]bool{}
	for _, p := range other.policies {
		known[string(p.compiled.MarshalCedar())] = true
	}
	for _, p := range s.policies {
		if !known[string(p.compiled.MarshalCedar())] {
			refs = append(refs, p.Ref)
		}
	}
	return refs
}

// policy is a compiled policy of a set.
type policy struct {
	Ref
	compiled *cedargo.Policy
	// key is the policy's id, unique among all sets.
	key types.PolicyID
	// actions are the actions that the policy's head matches. The head is the (principal, action, resource) clause.
	actions actionSet
	// ofResource is true if the policy's conditions use the resource. The conditions may then have a different result for each entry of a
	// listing.
	ofResource bool
	// ofContext is true if its conditions use the context of the request.
	ofContext bool
	// ofLabels is true if its conditions or masks use labels.
	ofLabels bool
	// restriction holds the row filter and the masks that apply when this policy permits loading a table. It is nil if the policy has neither.
	restriction *restriction.Restriction
	// grant is set only if the policy represents a grant. It holds the key and the revision of the grant's record.
	grant *authz.KeyRevision
}

// Compile checks and compiles the policies of a warehouse, or of the cluster if scope is "". It
// returns an ErrInvalid that names each wrong policy, its line and a fix.
func Compile(text, scope string) (*Set, error) {
	s, err := Load(text, scope)
	if err != nil {
		return nil, err
	}
	if err := checkComments(text); err != nil {
		return nil, err
	}
	var wrong PolicyErrors
	for p, own := range s.texts(text) {
		for _, e := range p.check(scope) {
			e.locate(own)
			wrong = append(wrong, e)
		}
	}
	if len(wrong) > 0 {
		return nil, wrong
	}
	return s, nil
}

// texts returns each policy with its part of the set's text.
func (s *Set) texts(text string) iter.Seq2[*policy, string] {
	text = Normalize(text)
	return func(yield func(*policy, string) bool) {
		for i, p := range s.policies {
			end := len(text)
			if i+1 < len(s.policies) {
				end = s.policies[i+1].syntaxTree().Position.Offset
			}
			if !yield(p, text[p.syntaxTree().Position.Offset:end]) {
				return
			}
		}
	}
}

// Load compiles a policy text that Compile has already accepted, perhaps in another floeberg version. If a policy uses a name that this
// version does not know, that name matches nothing.
func Load(text, scope string) (*Set, error) {
	text = Normalize(text)
	if err := checkText(text); err != nil {
		return nil, err
	}
	var list cedargo.PolicyList
	if err := list.UnmarshalCedar([]byte(text)); err != nil {
		if pasted := findLookalike(text); pasted != nil {
			return nil, PolicyErrors{pasted}
		}
		return nil, syntaxError(err)
	}
	s := &Set{scope: scope, policies: make([]*policy, len(list))}
	taken := make(map[string]bool, len(list))
	for i, compiled := range list {
		p := newPolicy(scope, i, compiled)
		if taken[p.Policy] {
			return nil, PolicyErrors{p.problem("another policy has this name: give each its own @id")}
		}
		taken[p.Policy] = true
		s.policies[i] = p
		s.labels = s.labels || p.ofLabels
	}
	s.index = newIndex(s.policies)
	return s, nil
}

// Normalize removes a byte-order mark, and converts CR and CRLF line endings to LF. The parser supports neither a byte-order mark
// nor CR line endings. With CR endings, a comment would extend over all following lines.
func Normalize(text string) string {
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.TrimPrefix(text, "\ufeff"))
}

func newPolicy(scope string, i int, compiled *cedargo.Policy) *policy {
	tree := (*ast.Policy)(compiled.AST())
	p := &policy{
		Ref:      Ref{Scope: scope, Policy: "policy-" + strconv.Itoa(i+1), Line: tree.Position.Line, Forbid: tree.Effect == ast.EffectForbid},
		compiled: compiled,
	}
	for _, a := range tree.Annotations {
		if a.Key == annotationID {
			p.Policy = string(a.Value)
		}
	}
	p.restriction = restrictionOf(tree, p.Ref)
	p.key = types.PolicyID(scope + "\x00" + p.Policy)
	p.actions = actionsOf(tree.Action)
	p.ofLabels = p.restriction != nil && p.restriction.UsesLabels()
	inspect(tree, func(n ast.IsNode) {
		switch n := n.(type) {
		case ast.NodeTypeVariable:
			p.ofResource = p.ofResource || n.Name == "resource"
			p.ofContext = p.ofContext || n.Name == "context"
		case ast.NodeTypeAccess:
			p.ofLabels = p.ofLabels || n.Value == labelsAttribute
		}
	})
	return p
}

func (p *policy) syntaxTree() *ast.Policy { return (*ast.Policy)(p.compiled.AST()) }

func (p *policy) problem(message string) *PolicyError {
	return &PolicyError{Policy: p.Policy, Line: p.Line, Column: p.syntaxTree().Position.Column, Message: message}
}

// inspect calls fn for each node of a policy's conditions.
func inspect(p *ast.Policy, fn func(ast.IsNode)) {
	for _, c := range p.Conditions {
		ast.Inspect(ast.NewNode(c.Body), func(n ast.IsNode) bool {
			fn(n)
			return true
		})
	}
}

// actionsOf returns the actions that a policy's head includes.
func actionsOf(scope ast.IsActionScopeNode) actionSet {
	var out actionSet
	switch a := scope.(type) {
	case ast.ScopeTypeAll:
		for n := range vocab().actions {
			out.add(n)
		}
	case ast.ScopeTypeEq:
		out = vocab().singleAction(a.Entity)
	case ast.ScopeTypeIn:
		out = vocab().members[a.Entity]
	case ast.ScopeTypeInSet:
		for _, uid := range a.Entities {
			out.addAll(vocab().members[uid])
		}
	}
	return out
}

// checkText enforces the limits before the library parses a text. Like the parser, it skips
// comments and strings.
func checkText(text string) error {
	fail := func(line int, format string, args ...any) error {
		return PolicyErrors{{Line: line, Message: fmt.Sprintf(format, args...)}}
	}
	if len(text) > MaxTextBytes {
		return fail(0, "the policies have %d bytes; the limit is %d", len(text), MaxTextBytes)
	}
	if !utf8.ValidString(text) {
		return fail(0, "the policies are not valid UTF-8")
	}
	line, depth, size := 1, 0, 0
	for i := 0; i < len(text); i++ {
		end := skipLength(text[i:])
		if end < 0 {
			return nil // the parser reports the missing end
		}
		if end > 0 {
			line += strings.Count(text[i:i+end], "\n")
			if text[i] == '"' {
				size += end
			}
			i += end - 1
			continue
		}
		size++
		switch c := text[i]; c {
		case '\n':
			line++
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth = max(depth-1, 0)
		case ';':
			depth, size = 0, 0
		}
		switch {
		case depth > maxNesting:
			return fail(line, "brackets are nested more than %d deep", maxNesting)
		case size > maxPolicyBytes:
			return fail(line, "the policy that ends after this line has more than %d bytes: split it", maxPolicyBytes)
		}
	}
	return nil
}

// skipLength returns the length of the comment or string at the start of text. If text starts with neither, it returns 0. If the comment or
// string is unterminated, it returns -1.
func skipLength(text string) int {
	switch {
	case strings.HasPrefix(text, "//"):
		if end := strings.IndexByte(text, '\n'); end >= 0 {
			return end
		}
		return len(text)
	case strings.HasPrefix(text, "/*"):
		end := strings.Index(text[2:], "*/")
		if end < 0 {
			return -1
		}
		return 2 + end + 2
	case text[0] != '"':
		return 0
	}
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '"':
			return i + 1
		case '\n':
			return -1
		case '\\':
			i++
		}
	}
	return -1
}

// findLookalike returns an error about the first non-ASCII character that resembles an ASCII character, such as a curly quote. It returns nil
// if there is none. Comments and strings may have such characters.
func findLookalike(text string) *PolicyError {
	inStrings := false
	for i := 0; i < len(text); {
		switch skip := skipLength(text[i:]); {
		case inStrings && text[i] == '\n':
			return nil
		case inStrings:
		case skip < 0: // rescan the line: any of its strings may have been closed with a curly quote
			i, inStrings = strings.LastIndexByte(text[:i], '\n')+1, true
			continue
		case skip > 0:
			i += skip
			continue
		}
		_, size := utf8.DecodeRuneInString(text[i:])
		if size > 1 {
			if err := usertext.Lookalike(text[i : i+size]); err != nil {
				e := &PolicyError{Line: 1, Column: 1, Message: "syntax error: the text " + err.Error()}
				e.advance(text[:i])
				return e
			}
		}
		i += size
	}
	return nil
}

// syntaxError turns an error of the library's parser into a PolicyErrors with the line.
func syntaxError(err error) error {
	message := strings.TrimPrefix(err.Error(), "parser error: ")
	line, column := 0, 0
	if m := parsePosition.FindStringSubmatchIndex(message); m != nil {
		line, _ = strconv.Atoi(message[m[2]:m[3]])
		column, _ = strconv.Atoi(message[m[4]:m[5]])
		message = strings.TrimLeft(message[m[1]:], ": ")
	}
	if m := parseExpected.FindStringSubmatch(message); m != nil {
		message = "expected " + m[2] + " before " + cmp.Or(m[1], "the end of the text")
	}
	return PolicyErrors{{Line: line, Column: column, Message: "syntax error: " + message}}
}

// IsInvalid returns the PolicyErrors in err, if there are any.
func IsInvalid(err error) (PolicyErrors, bool) {
	var all PolicyErrors
	ok := errors.As(err, &all)
	return all, ok
}
