package file

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/schema"
	"github.com/compose-spec/compose-go/v2/tree"
	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v4"
)

// diagnose converts an error from compose-go into problems with line numbers. It does not depend on the wording of the
// error: it loads ever smaller parts of the documents, and blames the smallest part that fails in the same way.
func (l *loading) diagnose(ctx context.Context, err error) {
	for _, d := range l.documents {
		l.rejectUnknownKeys(d.root, tree.NewPath(), "")
	}
	l.rejectInvalidExtends()
	if len(l.problems) > 0 {
		return
	}
	b := blame{ctx: ctx, dir: l.dir, want: cause(err), budget: 2000}
	for _, d := range l.documents {
		b.variables = d.variables
		if path, message := b.search([]*node{d.root}); path != nil {
			l.problems = append(l.problems, path[len(path)-1].at.errorf("%s", reword(path, message)))
			return
		}
	}
	// The error arises only when several parts are merged. Use the line of the longest field path that the error
	// mentions.
	field := ""
	for _, word := range strings.Fields(b.want) {
		if word = strings.Trim(word, `:'"`); strings.HasPrefix(word, "services.") && len(word) > len(field) {
			field = word
		}
	}
	if field == "" {
		field = "services"
	}
	l.problems = append(l.problems, l.documents.locate(field, "").errorf("%s", b.want))
}

// reword returns the cause of an error as a message about the last node of path.
func reword(path []*node, message string) string {
	field, last := fieldName(path), path[len(path)-1]
	message = strings.Replace(goField.ReplaceAllString(message, ""), "a array", "a list", 1)
	switch n := len(path); {
	case n > 3 && path[n-3].key == "environment" && path[n-3].kind == yaml.SequenceNode:
		return fieldName(path[:n-1]) + `: write an item of the list as "- NAME=VALUE", or remove the dashes`
	case n > 3 && path[n-3].kind == yaml.SequenceNode && strings.HasSuffix(message, "must be a string") &&
		strings.HasPrefix(message, fieldName(path[:n-1])+" "):
		return fmt.Sprintf("%s: YAML reads the item with %q as a mapping: put the item in quotes",
			fieldName(path[:n-1]), last.key+":")
	case !strings.Contains(message, field):
		return field + ": " + message
	case last.key == "" && strings.HasPrefix(message, field+" "):
		return "an item of " + message
	}
	return message
}

// rejectUnknownKeys records the keys in n that the compose specification does not have.
func (l *loading) rejectUnknownKeys(n *node, path tree.Path, field string) {
	if len(n.children) == 0 || len(l.problems) > maxProblems {
		return
	}
	if n.kind == yaml.SequenceNode {
		for _, c := range n.children {
			l.rejectUnknownKeys(c, path.Next(tree.PathMatchList), field)
		}
		return
	}
	var known []string
	for _, p := range schema.AttributePaths() {
		if parent := p.Parent(); parent == path || parent != "" && path != "" && path.Matches(parent) {
			known = append(known, p.Last())
		}
	}
	free := len(known) == 0 || slices.Contains(known, tree.PathMatchAll)
	if path == "" {
		known = append(known, extension)
	}
	for _, c := range n.children {
		switch {
		case !free && strings.HasPrefix(c.key, "x-"):
		case free || slices.Contains(known, c.key):
			l.rejectUnknownKeys(c, path.Next(c.key), field+c.key+".")
		case path == "" && (c.child("image") != nil || c.child("build") != nil):
			l.problems = append(l.problems, c.at.errorf(`unknown key %q: indent services under "services:"`, c.key))
		default:
			l.problems = append(l.problems, c.at.errorf("unknown key %q%s", field+c.key, didYouMean(c.key, known)))
		}
	}
}

// rejectInvalidExtends records the services that extend themselves or a service that no document has.
func (l *loading) rejectInvalidExtends() {
	for _, d := range l.documents {
		for _, service := range d.root.child("services").fields() {
			extends := service.child("extends")
			if extends.isNull() || containing(extends, "$") != nil {
				continue
			}
			bases := l.documents.bases(service)
			if len(bases) == 0 {
				l.problems = append(l.problems, extends.at.errorf("services.%s.extends: no such service", service.key))
			}
			for range maxFiles {
				if len(bases) != 1 {
					break
				}
				if bases[0] == service {
					l.problems = append(l.problems,
						extends.at.errorf("services.%s: the service extends itself", service.key))
					return
				}
				bases = l.documents.bases(bases[0])
			}
		}
	}
}

// A blame holds the state of the search for the part of a YAML document that causes an error.
type blame struct {
	ctx       context.Context
	dir       string
	variables types.Mapping
	want      string // the cause of the error
	budget    int    // loads left
}

// search returns the path to the smallest failing part below the last node of path, and the cause of its error.
func (b *blame) search(path []*node) ([]*node, string) {
	for _, c := range path[len(path)-1].children {
		if b.budget--; b.budget < 0 || b.ctx.Err() != nil {
			break
		}
		part := append(slices.Clip(path), c)
		message := b.load(part)
		same := message != "" && strings.Contains(b.want, message)
		// A part with several errors may report a different error first, so the search descends into any part that
		// fails.
		if message != "" {
			if smaller, message := b.search(part); smaller != nil {
				return smaller, message
			}
		}
		if same {
			return part, message
		}
	}
	return nil, ""
}

// load loads a document that has only the last node of path. It returns the cause of the error, or "".
func (b *blame) load(path []*node) string {
	value := path[len(path)-1].plain()
	for i := len(path) - 1; i > 0; i-- {
		if path[i-1].kind == yaml.SequenceNode {
			value = []any{value}
		} else {
			value = map[string]any{path[i].key: value}
		}
	}
	config := value.(map[string]any)
	if _, ok := config["networks"]; !ok {
		config["networks"] = map[string]any{} // an empty document would be an error of its own
	}
	_, err := compile(b.ctx, types.ConfigDetails{
		WorkingDir:  b.dir,
		ConfigFiles: []types.ConfigFile{{Filename: "part", Config: config}},
		Environment: b.variables.Clone(),
	}, func(o *loader.Options) {
		o.SetProjectName("part", true)
		o.SkipInclude, o.SkipExtends = true, true
	})
	if err == nil {
		return ""
	}
	return cause(err)
}

// noise matches the parts of an error that change when a value is loaded alone: the file, and indexes in lists.
var noise = regexp.MustCompile(`^validating .*?: |^decoding failed .*:\n|\[\d+\]|([a-z_])\.\d+\b`)

// goField matches the name of a field as the decoder of compose-go spells it.
var goField = regexp.MustCompile(`^'\w+\[[^']*' `)

// cause returns the text of a compose-go error on one line, without the parts that [noise] matches.
func cause(err error) string {
	return strings.Join(strings.Fields(noise.ReplaceAllString(err.Error(), "$1")), " ")
}

func fieldName(path []*node) string {
	var keys []string
	for _, n := range path {
		if n.key != "" {
			keys = append(keys, n.key)
		}
	}
	return strings.Join(keys, ".")
}
