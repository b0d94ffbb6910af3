package grade

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"faultlab/internal/yamlfile"
	"faultlab/nemesis"
)

// Read reads the assignment in a file, and the plans and kits that it names.
func Read(path string) (*Assignment, error) {
	source, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer source.Close()
	a, err := decode(path, source)
	if err != nil {
		return nil, err
	}
	for i := range a.Build {
		if err := a.Build[i].readKit(filepath.Dir(path)); err != nil {
			return nil, fmt.Errorf("%s: build %d: kit: %w", path, i+1, err)
		}
	}
	for i := range a.Tasks {
		t := &a.Tasks[i]
		if t.Faults, err = t.readPlan(path, t.Plan); err != nil {
			return nil, err
		}
	}
	return a, nil
}

// readPlan reads a plan that the task names, beside the file of the assignment. It returns nil only if name is "".
func (t *Task) readPlan(assignment, name string) (nemesis.Schedule, error) {
	if name == "" {
		return nil, nil
	}
	file, err := os.Open(filepath.Join(filepath.Dir(assignment), filepath.FromSlash(name)))
	if err != nil {
		return nil, fmt.Errorf("%s: %s: %w", assignment, t.where(), err)
	}
	defer file.Close()
	faults, err := nemesis.ReadPlan(file)
	if faults == nil {
		faults = nemesis.Schedule{}
	}
	return faults, err
}

// Parse parses an assignment and fills in the defaults. An error names the file, and the line or the task. Use [Assignment.Fits]
// to check the assignment against its lab.
func Parse(name string, text []byte) (*Assignment, error) { return decode(name, bytes.NewReader(text)) }

func decode(name string, r io.Reader) (*Assignment, error) {
	documents, err := yamlfile.Load(name, r)
	if err != nil {
		return nil, err
	}
	if len(documents) == 0 {
		return nil, fmt.Errorf("%s: the file is empty; an assignment starts with format: 1", name)
	}
	a := &Assignment{}
	if err := documents[0].Load(a, yaml.WithV3Defaults(), yaml.WithKnownFields()); err != nil {
		return nil, yamlError(name, err)
	}
	if len(documents) > 1 {
		return nil, fmt.Errorf("%s: the file has several YAML documents; use one file per assignment", name)
	}
	if err := a.fill(); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return a, nil
}

var (
	unknownField = regexp.MustCompile(`field (\S+) not found in type \S+`)
	wrongType    = regexp.MustCompile("cannot construct !!(\\w+)(?: `(.*)`)? into (\\S+)")
)

// yamlError rewrites an error of the YAML decoder as a readable message with the file name and line.
func yamlError(name string, err error) error {
	cause := yamlfile.Cause(err)
	place, text := name, cause.Message
	if cause.Mark.Line > 0 {
		place = fmt.Sprintf("%s:%d", name, cause.Mark.Line)
	}
	if m := unknownField.FindStringSubmatch(text); m != nil {
		text = "unknown field " + m[1] + " (docs/reference/grading.md lists the fields)"
	}
	if m := wrongType.FindStringSubmatch(text); m != nil {
		wanted := map[string]string{
			"int": "a whole number", "uint64": "a whole number, 0 or more", "float64": "a number", "string": "a word",
			"bool": "true or false without quotes", "time.Duration": "a duration such as 10s or 2m",
		}[m[3]]
		if wanted == "" {
			wanted = "another kind of value"
		}
		if text = "expected " + wanted; m[2] != "" {
			text += ", found " + m[2]
		}
		if _, err := strconv.ParseFloat(m[2], 64); err == nil && m[1] == "str" {
			text += " in quotes"
		}
	}
	return fmt.Errorf("%s: %s", place, text)
}

// UnmarshalYAML reads {B1: 5, B2: 5}, or [a, b] for a point each.
func (p *Points) UnmarshalYAML(n *yaml.Node) error {
	*p = nil
	add := func(name *yaml.Node, most int) error {
		if slices.ContainsFunc(*p, func(x Point) bool { return x.Name == name.Value }) {
			return yamlfile.ErrorAt(name, "%s is listed twice", name.Value)
		}
		*p = append(*p, Point{name.Value, most})
		return nil
	}
	switch n.Kind {
	case yaml.SequenceNode:
		for _, name := range n.Content {
			if err := add(name, 1); err != nil {
				return err
			}
		}
	case yaml.MappingNode:
		for i := 0; i+1 < len(n.Content); i += 2 {
			var most int
			if err := n.Content[i+1].Decode(&most); err != nil || most < 0 {
				return yamlfile.ErrorAt(n.Content[i+1], "%s: %s: points must be a whole number, 0 or more, without quotes",
					n.Content[i].Value, n.Content[i+1].Value)
			}
			if err := add(n.Content[i], most); err != nil {
				return err
			}
		}
	default:
		return yamlfile.ErrorAt(n, "expected points, such as {B1: 5, B2: 5}")
	}
	return nil
}

// UnmarshalYAML accepts a list of words or a space-separated string.
func (c *Command) UnmarshalYAML(n *yaml.Node) error {
	words, err := words(n, strings.Fields)
	*c = words
	return err
}

// UnmarshalYAML accepts a list of words or a comma-separated string.
func (l *List) UnmarshalYAML(n *yaml.Node) error {
	words, err := words(n, func(text string) []string {
		return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
	})
	*l = words
	return err
}

func words(n *yaml.Node, split func(string) []string) (all []string, err error) {
	if n.Kind == yaml.ScalarNode && n.Tag != "!!null" {
		return split(n.Value), nil
	}
	if err := n.Decode(&all); err != nil {
		return nil, yamlfile.ErrorAt(n, "expected a list of words, such as [one, two]")
	}
	return all, nil
}
