package file

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v4"
)

// maxFiles is the limit of files that one project reads, with include and extends.
const maxFiles = 100

// A document is one YAML document of the project. It provides the line numbers for errors, because compose-go keeps no
// positions.
type document struct {
	root      *node
	variables types.Mapping
	base      bool // only extends refers to the file, so its services are not services of the project
}

// documents are in the order of precedence: a later document overrides an earlier one.
type documents []document

// errorf returns an error about a dotted field. In a list or mapping, the line is that of the item that contains hint.
func (ds documents) errorf(field, hint, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	if len(ds) == 0 {
		return fmt.Errorf("%s: %w", field, err)
	}
	return ds.locate(field, hint).errorf("%s: %w", field, err)
}

func (ds documents) locate(field, hint string) position {
	best, least := ds[len(ds)-1].root.at, 2*len(field)+1
	seen := map[*node]bool{}
	var search func(n *node, rest string)
	search = func(n *node, rest string) {
		n, rest = descend(n, rest)
		at, missing := n.at, 2*len(rest)
		if rest == "" && hint != "" {
			if item := containing(n, hint); item != nil {
				at = item.at
			} else {
				missing++
			}
		}
		if missing < least && rest != field {
			best, least = at, missing
		}
		if !seen[n] {
			seen[n] = true
			for _, base := range ds.bases(n) {
				search(base, rest)
			}
		}
	}
	for _, d := range slices.Backward(ds) {
		if !d.base {
			search(d.root, field)
		}
	}
	return best
}

// bases returns the services that a service may extend.
func (ds documents) bases(service *node) (bases []*node) {
	name := service.child("extends")
	if name.child("service") != nil {
		name = name.child("service")
	}
	for _, d := range slices.Backward(ds) {
		if name != nil && d.root.child("services").child(name.text) != nil {
			bases = append(bases, d.root.child("services").child(name.text))
		}
	}
	return bases
}

// descend follows a dotted field as far as possible, and returns the rest of it. Keys may contain dots.
func descend(n *node, field string) (*node, string) {
	var next *node
	var rest string
	for i, c := range n.children {
		key := c.key
		if n.kind == yaml.SequenceNode {
			key = strconv.Itoa(i)
		}
		if after, ok := strings.CutPrefix(field+".", key+"."); ok && (next == nil || len(key) > len(next.key)) {
			next, rest = c, strings.TrimSuffix(after, ".")
		}
	}
	if next == nil || field == "" {
		return n, field
	}
	return descend(next, rest)
}

// containing returns the value in n that equals hint, or else the first that contains it, or nil.
func containing(n *node, hint string) (found *node) {
	exact := false
	n.walk(func(c *node) {
		switch {
		case exact:
		case c.text == hint || c != n && c.key == hint:
			found, exact = c, true
		case found == nil && strings.Contains(c.text, hint):
			found = c
		}
	})
	return found
}

// remote matches the references that docker compose would download.
var remote = regexp.MustCompile(`^([a-zA-Z][a-zA-Z0-9+.-]+://|git@|github\.com/)`)

// follow adds the files that d names under "include" and "extends", and then d itself. Relative paths are resolved
// against dir. The parameter chain lists the files that led to d.
func (l *loading) follow(d document, dir string, chain []string) error {
	if err := l.checkExpansion(d.root, d.variables); err != nil {
		return err
	}
	chain = append(slices.Clip(chain), d.root.at.path)
	for _, service := range d.root.child("services").fields() {
		name := service.child("extends").child("file")
		if name.isNull() {
			continue
		}
		path, err := d.reference(name, dir)
		if err != nil {
			return err
		}
		if !l.bases[path] {
			l.bases[path] = true
			if err := l.add(path, document{variables: d.variables, base: true}, filepath.Dir(path), chain); err != nil {
				return err
			}
		}
	}
	for _, include := range d.root.child("include").items() {
		if d.base {
			break
		}
		if err := l.include(d, include, dir, chain); err != nil {
			return err
		}
	}
	l.documents = append(l.documents, d)
	return nil
}

func (l *loading) include(parent document, include *node, dir string, chain []string) error {
	names := include
	if include.kind == yaml.MappingNode {
		names = include.child("path")
	}
	var project string
	var variables types.Mapping
	for i, name := range names.items() {
		path, err := parent.reference(name, dir)
		if err != nil {
			return err
		}
		if slices.Contains(chain, path) {
			return name.at.errorf("include: %s includes itself", shortPath(path))
		}
		if i == 0 {
			if project = filepath.Dir(path); !include.child("project_directory").isNull() {
				text, _ := interpolate(include.child("project_directory").text, parent.variables)
				project = absolute(dir, text)
			}
			if variables, err = l.includedVariables(parent, include, dir, project); err != nil {
				return err
			}
		}
		if err := l.add(path, document{variables: variables}, project, chain); err != nil {
			return err
		}
	}
	return nil
}

// includedVariables returns the variables of an included project: those of its env files, and those of the parent.
func (l *loading) includedVariables(parent document, include *node, dir, project string) (types.Mapping, error) {
	var paths []string
	for _, name := range include.child("env_file").items() {
		text, _ := interpolate(name.text, parent.variables)
		paths = append(paths, absolute(dir, text))
	}
	if path := dotEnv(project); paths == nil && path != "" {
		paths = []string{path}
	}
	variables := types.Mapping{}
	for _, path := range paths {
		if err := l.readEnv(path, variables, parent.variables); err != nil {
			return nil, include.at.errorf("include: %w", err)
		}
	}
	maps.Copy(variables, parent.variables)
	return variables, nil
}

// add reads an included or extended file, and calls [loading.follow] for each of its documents.
func (l *loading) add(path string, d document, dir string, chain []string) error {
	_, roots, err := l.read(path)
	for _, d.root = range roots {
		if err == nil {
			err = l.follow(d, dir, chain)
		}
	}
	return err
}

// read returns the text and the documents of a compose file.
func (l *loading) read(path string) (string, []*node, error) {
	if l.files = append(l.files, path); len(l.files) > maxFiles {
		return "", nil, position{path: path}.errorf("the project reads more than the limit of %d files", maxFiles)
	}
	text, err := l.readText(path)
	if err != nil {
		return "", nil, err
	}
	roots, err := parseYAML(path, text)
	return text, roots, err
}

// reference returns the absolute path of the local file that a value names.
func (d document) reference(name *node, dir string) (string, error) {
	text, err := interpolate(name.text, d.variables)
	switch path := absolute(dir, text); {
	case err != nil:
		return "", name.at.errorf("%w", err)
	case remote.MatchString(text):
		return "", name.at.errorf("lab does not download %q: save the file and give its path", text)
	case !isFile(path):
		return "", name.at.errorf("there is no file %q", shortPath(path))
	default:
		return path, nil
	}
}
