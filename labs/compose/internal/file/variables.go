package file

import (
	"fmt"
	"regexp"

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
	for _, m := range anyVariable.FindAllStringSubmatch(text, -1) {
		value, _ := lookup(m[1])
		size += int64(len(value))
		if m[2] != "" {
			size += int64(len(text)) // compose-go scans the text again after each default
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

func interpolate(text string, variables types.Mapping) (string, error) {
	return template.SubstituteWithOptions(text, variables.Resolve, template.WithoutLogging)
}
