package file

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"
)

// maxExpansion limits the bytes that the substitution of variables handles, in all files of a project together.
// Variables that refer to each other can otherwise grow exponentially.
const maxExpansion = 16 << 20

var errExpansion = fmt.Errorf("the variables expand to more than the limit of %d MiB", maxExpansion>>20)

// anyVariable matches the start of any reference to a variable. The groups are the name, and the operator of a default.
var anyVariable = regexp.MustCompile(`\$\{?([A-Za-z_]\w*)(:?[-+?])?`)

// expansion returns an upper bound of the bytes that the substitution of variables in text handles.
func expansion(text string, lookup func(string) (string, bool)) (size int64) {
	for line := range strings.Lines(text) {
		for _, m := range anyVariable.FindAllStringSubmatch(line, -1) {
			value, _ := lookup(m[1])
			size += int64(len(value))
			if m[2] != "" {
				size += int64(len(line)) // compose-go scans the line again after each default
			}
		}
	}
	return size
}

// expand adds size to the bytes that substitution has handled, and returns an error once they exceed the limit.
func (l *loading) expand(at position, size int64) error {
	if l.expanded += size; l.expanded > maxExpansion {
		return at.errorf("%w", errExpansion)
	}
	return nil
}

// checkExpansion counts the substitution of all values under root, before compose-go performs it.
func (l *loading) checkExpansion(root *node, variables types.Mapping) (err error) {
	root.walk(func(n *node) {
		if err == nil {
			err = l.expand(n.at, expansion(n.text, variables.Resolve))
		}
	})
	return err
}

// checkEntry counts the substitution in some lines of an env file, before the parser performs it.
func (l *loading) checkEntry(at position, entry string, lookup func(string) (string, bool)) error {
	unset := func(string) (string, bool) { return "", false }
	if err := l.expand(at, int64(len(entry))+expansion(entry, unset)); err != nil {
		return err
	}
	// A trial with short values finds the references as the parser sees them, after quotes and escapes.
	var names []string
	keys, _ := dotenv.UnmarshalWithLookup(entry, func(name string) (string, bool) {
		names = append(names, name)
		return "x", true
	})
	var size int64
	for _, name := range names {
		value, known := lookup(name)
		size += int64(len(value))
		if _, defined := keys[name]; defined && !known { // one line can define several variables
			size = min(2*size+int64(len(entry)), maxExpansion+1)
		}
	}
	return l.expand(at, size)
}

func interpolate(text string, variables types.Mapping) (string, error) {
	return template.SubstituteWithOptions(text, variables.Resolve, template.WithoutLogging)
}

// HasVariable reports whether the value of a dotted field refers to a variable, in the last file that has the field.
func (f *File) HasVariable(field string) bool {
	n := f.last(field)
	return n != nil && strings.Contains(n.text, "$")
}

// Declares reports whether the last file that has a dotted field gives it a value other than null and false.
func (f *File) Declares(field string) bool {
	n := f.last(field)
	return !n.isNull() && n.value != false
}

// last returns a dotted field of the last file that has it, or nil.
func (f *File) last(field string) *node {
	for _, d := range slices.Backward(f.documents) {
		if n, rest := descend(d.root, field); rest == "" && !d.base {
			return n
		}
	}
	return nil
}
