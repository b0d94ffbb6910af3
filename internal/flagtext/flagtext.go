// Package flagtext converts between the text of a flag, its items, and the forms that the flag has in a YAML file.
package flagtext

import (
	"encoding/csv"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Of returns a value as it is written on the command line: [a, b] is a,b, and {a: 1, b: 2} is a=1,b=2. The value must
// be [Flat].
func Of(n *yaml.Node) string {
	if n.Tag == "!!null" {
		return ""
	}
	var items []string
	switch n.Kind {
	case yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			items = append(items, pair[0].Value+"="+Of(pair[1]))
		}
		return Join(items)
	case yaml.SequenceNode: // an item may itself be a comma-separated list
		for _, item := range n.Content {
			items = append(items, item.Value)
		}
		return strings.Join(items, ",")
	}
	return n.Value
}

// Flat reports whether a value has neither aliases nor nested values.
func Flat(n *yaml.Node) bool {
	nested := slices.ContainsFunc(n.Content, func(item *yaml.Node) bool { return item.Kind != yaml.ScalarNode })
	return !nested && n.Kind != yaml.AliasNode
}

// Split returns the items of a comma-separated text. An item in double quotes may contain commas.
func Split(text string) []string {
	items, err := csv.NewReader(strings.NewReader(text)).Read()
	if err != nil && text != "" {
		return strings.Split(text, ",")
	}
	return items
}

// Join returns the text from which [Split] returns the given items.
func Join(items []string) string {
	var text strings.Builder
	csv.NewWriter(&text).WriteAll([][]string{items}) // writing to memory cannot fail
	return strings.TrimSuffix(text.String(), "\n")
}
