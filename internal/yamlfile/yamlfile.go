// Package yamlfile reads and writes plans, regression files and assignments. It also explains the syntax errors of any
// YAML file.
package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v4"

	"faultlab/internal/text"
)

// The limits of a file. The parser needs hundreds of bytes for each value, however short it is. Every value needs a
// separator, so counting those bounds the memory without parsing.
const (
	maxMiB        = 32
	maxSeparators = 1_000_000
	separators    = "\n,:-?[{"
)

// Read returns the text of a file, as [text.Read] does, if the file is within the limits.
func Read(name string, r io.Reader) ([]byte, error) {
	data, err := text.Read(name, r, maxMiB)
	if err != nil {
		return nil, err
	}
	count := 0
	for _, separator := range []byte(separators) {
		count += bytes.Count(data, []byte{separator})
	}
	if count > maxSeparators {
		return nil, fmt.Errorf("%s: the file exceeds the limit of %d separators (line ends and any of %s)",
			name, maxSeparators, separators[1:])
	}
	return data, nil
}

// Parse returns the documents in the text that [Read] returned. It rejects a value in which a word processor's
// characters take the place of YAML's. An error starts with name and the line.
func Parse(name string, data []byte) (documents []*yaml.Node, err error) {
	for decoder := yaml.NewDecoder(bytes.NewReader(data)); ; {
		document := &yaml.Node{}
		if err := decoder.Decode(document); errors.Is(err, io.EOF) {
			return documents, nil
		} else if err != nil {
			line, message := Explain(string(data), err)
			return nil, fmt.Errorf("%s:%d: %s", name, line, message)
		}
		if found := ambiguous(document); len(found) > 0 {
			n := found[0]
			return nil, fmt.Errorf("%s:%d: %.60q has %s, or put the whole value in plain quotes",
				name, n.Line, n.Value, ambiguity(n.Value))
		}
		documents = append(documents, document)
	}
}

// Load is [Read] followed by [Parse].
func Load(name string, r io.Reader) ([]*yaml.Node, error) {
	data, err := Read(name, r)
	if err != nil {
		return nil, err
	}
	return Parse(name, data)
}

// These patterns match the characters that word processors put in place of a plain quote and of a hyphen.
const (
	quotes = `[“”„‘’‚«»]`
	dashes = `[^-\P{Pd}]`
)

var (
	leadingQuote = regexp.MustCompile(`^` + quotes)
	quotedPhrase = regexp.MustCompile(`^([“«][^“”»]*[”»].|„[^“”]*[“”].|[‘‚].*[‘’][ .,:;])`) // as in: “Gossip” and more
	leadingDash  = regexp.MustCompile(`^` + dashes + ` `)
	// Prose has special spaces too, and some scripts need characters without width.
	hiddenInWord = regexp.MustCompile(`^[^ ]*([!-~][^ \P{Zs}]|[^ \P{Zs}][!-~])[^ ]*$|[[:alnum:]]\p{Cf}|\p{Cf}[[:alnum:]]`)
)

func beyondASCII(r rune) bool { return r > unicode.MaxASCII }

// ambiguity returns the reason why an unquoted value probably does not mean what YAML reads, or "".
func ambiguity(value string) string {
	switch {
	case !strings.ContainsFunc(value, beyondASCII):
		return ""
	case leadingQuote.MatchString(value) && !quotedPhrase.MatchString(value):
		return `typographic quotes: replace them with "`
	case leadingDash.MatchString(value):
		return "a typographic dash: replace it with -"
	case strings.TrimFunc(value, Invisible) != value || hiddenInWord.MatchString(value):
		return "a special space or an invisible character: retype it"
	}
	return ""
}

// ambiguous returns the unquoted keys and values below n that have an [ambiguity].
func ambiguous(n *yaml.Node) (found []*yaml.Node) {
	if n.Kind == yaml.ScalarNode && n.Style == 0 && ambiguity(n.Value) != "" {
		return []*yaml.Node{n}
	}
	for _, child := range n.Content {
		found = append(found, ambiguous(child)...)
	}
	return found
}

// ErrorAt returns the error of an UnmarshalYAML method about the value n. [Cause] returns its position and message.
func ErrorAt(n *yaml.Node, format string, args ...any) error {
	at := yaml.Mark{Line: n.Line, Column: n.Column}
	cause := yaml.NewLoadError(yaml.ConstructorStage, fmt.Sprintf(format, args...), at, nil)
	return &yaml.LoadErrors{Errors: []*yaml.LoadError{cause}}
}

// Cause returns the position and the message of the first problem in an error of package yaml. An unknown line is 0.
func Cause(err error) *yaml.LoadError {
	if cause, ok := errors.AsType[*yaml.LoadError](err); ok {
		return cause
	}
	return &yaml.LoadError{Message: strings.TrimPrefix(err.Error(), "yaml: ")}
}

// Marshal returns a value as YAML that [Parse] accepts. It indents mappings and lists by two spaces, and wraps no line.
func Marshal(value any) ([]byte, error) {
	layout := yaml.Options(yaml.WithV3Defaults(), yaml.WithIndent(2), yaml.WithLineWidth(-1))
	data, err := yaml.Dump(value, layout)
	if err != nil || !bytes.ContainsFunc(data, beyondASCII) {
		return data, err
	}
	var document yaml.Node
	if err := yaml.Unmarshal(data, &document); err != nil {
		return nil, err
	}
	unquoted := ambiguous(&document)
	if len(unquoted) == 0 {
		return data, nil
	}
	for _, n := range unquoted {
		n.Style = yaml.DoubleQuotedStyle
	}
	return yaml.Dump(&document, layout)
}
