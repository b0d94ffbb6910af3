package file

import (
	"errors"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"faultlab/internal/yamlfile"
)

// maxValues is the limit of values in one file, with aliases expanded.
const maxValues = 50_000

// A node is a YAML value with its position. Aliases and merge keys are expanded.
type node struct {
	at       position // in a mapping, of the key
	kind     yaml.Kind
	key      string // "" in a list
	text     string // of a scalar
	value    any    // of a scalar; nil for null
	tag      string
	children []*node
}

// child returns the value of a key in a mapping, or nil. n may be nil.
func (n *node) child(key string) *node {
	for _, c := range n.fields() {
		if c.key == key {
			return c
		}
	}
	return nil
}

// fields returns the values of a mapping. It returns nil for any other node.
func (n *node) fields() []*node {
	if n == nil || n.kind != yaml.MappingNode {
		return nil
	}
	return n.children
}

// items returns the items of a list. Any other value but null counts as a list of one item.
func (n *node) items() []*node {
	switch {
	case n.isNull():
		return nil
	case n.kind == yaml.SequenceNode:
		return n.children
	}
	return []*node{n}
}

func (n *node) isNull() bool {
	return n == nil || n.tag == "!reset" || n.kind == yaml.ScalarNode && n.value == nil
}

// plain returns a new copy of the value as maps, slices and scalars.
func (n *node) plain() any {
	switch n.kind {
	case yaml.MappingNode:
		fields := map[string]any{}
		for _, c := range n.children {
			if c.tag != "!reset" {
				fields[c.key] = c.plain()
			}
		}
		return fields
	case yaml.SequenceNode:
		items := []any{}
		for _, c := range n.children {
			items = append(items, c.plain())
		}
		return items
	}
	return n.value
}

// walk calls visit for n and for every value inside n.
func (n *node) walk(visit func(*node)) {
	visit(n)
	for _, c := range n.children {
		c.walk(visit)
	}
}

// parseYAML returns the documents of a file that are not empty. Each is a mapping.
func parseYAML(path, text string) ([]*node, error) {
	var roots []*node
	e := expander{path: path, open: map[*yaml.Node]bool{}}
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var doc yaml.Node
		if err := decoder.Decode(&doc); errors.Is(err, io.EOF) {
			return roots, nil
		} else if err != nil {
			line, message := yamlfile.Explain(text, err)
			return nil, position{path, line}.errorf("%s", message)
		}
		for _, content := range doc.Content {
			root, err := e.expand(content)
			switch {
			case err != nil:
				return nil, err
			case root.kind == yaml.MappingNode:
				roots = append(roots, root)
			case !root.isNull():
				return nil, root.at.errorf(`a compose file must be a mapping with the key "services"`)
			}
		}
	}
}

// An expander converts the YAML parser's nodes to the [node] type, and expands aliases and merge keys.
type expander struct {
	path   string
	values int
	open   map[*yaml.Node]bool // the nodes that are being expanded
}

func (e *expander) expand(y *yaml.Node) (*node, error) {
	at := position{e.path, y.Line}
	if y.Kind == yaml.AliasNode {
		if e.open[y.Alias] {
			return nil, at.errorf("the anchor %q contains itself", y.Value)
		}
		return e.expand(y.Alias)
	}
	if e.values++; e.values > maxValues {
		return nil, at.errorf("with aliases expanded, the file has more than the limit of %d values", maxValues)
	}
	const maxDepth = 64
	if len(e.open) > maxDepth {
		return nil, at.errorf("values are nested deeper than the limit of %d levels", maxDepth)
	}
	e.open[y] = true
	defer delete(e.open, y)
	n := &node{at: at, kind: y.Kind, tag: y.Tag}
	switch y.Kind {
	case yaml.MappingNode:
		return n, e.expandMapping(y, n)
	case yaml.SequenceNode:
		for _, item := range y.Content {
			c, err := e.expand(item)
			if err != nil {
				return nil, err
			}
			n.children = append(n.children, c)
		}
	default:
		n.text = y.Value
		if y.Decode(&n.value) != nil {
			return nil, at.errorf("%q is not a valid %s", y.Value, y.Tag)
		}
	}
	return n, nil
}

func (e *expander) expandMapping(y *yaml.Node, n *node) error {
	var merged []*node
	lines := map[string]int{}
	for pair := range slices.Chunk(y.Content, 2) {
		key, at := pair[0], position{e.path, pair[0].Line}
		if key.Kind == yaml.AliasNode {
			key = key.Alias
		}
		if err := checkKey(key, at, lines[key.Value]); err != nil {
			return err
		}
		lines[key.Value] = at.line
		c, err := e.expand(pair[1])
		if err != nil {
			return err
		}
		c.key, c.at = key.Value, at
		if key.ShortTag() != "!!merge" {
			n.children = append(n.children, c)
			continue
		}
		sources := c.items()
		if c.isNull() || slices.ContainsFunc(sources, func(s *node) bool { return s.kind != yaml.MappingNode }) {
			return at.errorf("<< needs the alias of a mapping, or a list of such aliases")
		}
		for _, source := range sources {
			merged = append(merged, source.children...)
		}
	}
	for _, c := range merged {
		if lines[c.key] == 0 {
			lines[c.key] = c.at.line
			n.children = append(n.children, c)
		}
	}
	return nil
}

// checkKey checks a key of a mapping. earlier is the line on which the mapping already has the key, or 0.
func checkKey(key *yaml.Node, at position, earlier int) error {
	switch tag := key.ShortTag(); {
	case key.Kind != yaml.ScalarNode:
		return at.errorf("a key must be text: put a value that starts with { or [ in quotes")
	case earlier > 0 && tag == "!!merge":
		return at.errorf("<< is already on line %d: merge several anchors with <<: [*a, *b]", earlier)
	case earlier > 0:
		return at.errorf("the key %q is already on line %d", key.Value, earlier)
	case tag != "!!str" && tag != "!!merge":
		return at.errorf("the key %q must be in quotes", key.Value)
	case strings.ContainsFunc(key.Value, yamlfile.Invisible):
		return at.errorf("the key %+q has a special space or an invisible character: retype the line", key.Value)
	}
	return nil
}
