package nemesis

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
	encoding "golang.org/x/text/encoding/unicode"
)

// The limits of a plan, a regression file or an assignment. A parser needs hundreds of bytes for each value, however short
// it is. Every value needs a separator, so counting those bounds the memory without parsing.
const (
	maxFileSize   = 32 << 20 // bytes
	maxSeparators = 1_000_000
	separators    = "\n,:-?[{"
)

// CleanYAML reads a YAML file of at most 32 MiB that a person wrote, and returns it as a parser expects it, with the same
// line numbers. It converts UTF-16 and all line ends. Outside quotes, comments and block scalars, it replaces special
// spaces, typographic quotes and dashes, and removes invisible characters. It also unquotes numbers and booleans.
//
// An error starts with name. It gives the line and the cause of what cannot be repaired, such as a tab in the indentation.
// Other syntax errors are left to the caller's parser.
func CleanYAML(name string, r io.Reader) ([]byte, error) {
	text, tabLine, err := readClean(name, r)
	if err != nil {
		return nil, err
	}
	return unquote(name, text, tabLine)
}

// readClean does the part of CleanYAML that also applies to JSON. tabLine is the first line that is indented with a tab,
// or 0.
func readClean(name string, r io.Reader) (text []byte, tabLine int, err error) {
	data, err := io.ReadAll(io.LimitReader(r, maxFileSize+1))
	if err != nil {
		return nil, 0, fmt.Errorf("%s: %w", name, err)
	}
	if len(data) > maxFileSize {
		return nil, 0, fmt.Errorf("%s: the file is larger than the limit of %d MiB", name, maxFileSize>>20)
	}
	if data, err = toUTF8(data); err != nil {
		return nil, 0, fmt.Errorf("%s: %w", name, err)
	}
	whole := strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n").Replace(string(data))
	if err := checkSeparators(name, whole); err != nil {
		return nil, 0, err
	}
	lines := strings.Split(whole, "\n")
	c := cleaner{block: -1}
	for i, line := range lines {
		if !utf8.ValidString(line) {
			return nil, 0, fmt.Errorf("%s:%d: the line is not valid UTF-8: save the file as UTF-8", name, i+1)
		}
		if at := strings.IndexFunc(line, forbidden); at >= 0 {
			r, _ := utf8.DecodeRuneInString(line[at:])
			return nil, 0, fmt.Errorf("%s:%d: the line has the control character %U: remove it, and save the file as UTF-8 text", name, i+1, r)
		}
		if c.quote == 0 && strings.HasPrefix(line, "```") {
			return nil, 0, fmt.Errorf("%s:%d: the line is a Markdown code fence: remove it", name, i+1)
		}
		var tab bool
		if lines[i], tab = c.clean(line); tab && tabLine == 0 {
			tabLine = i + 1
		}
	}
	return []byte(strings.Join(lines, "\n")), tabLine, nil
}

// checkSeparators returns an error if text has too many separators. Any dash counts, because it may become a hyphen.
func checkSeparators(name, text string) error {
	count := 0
	for _, r := range text {
		if strings.ContainsRune(separators, r) || r >= utf8.RuneSelf && unicode.Is(unicode.Pd, r) {
			count++
		}
		if count > maxSeparators {
			return fmt.Errorf("%s: the file exceeds the limit of %d separators (line ends and any of %s)",
				name, maxSeparators, separators[1:])
		}
	}
	return nil
}

// toUTF8 converts UTF-16, which it recognises by its byte order mark or by an ASCII first character. It removes a byte
// order mark, and the Ctrl-Z that some Windows tools append.
func toUTF8(data []byte) (_ []byte, err error) {
	switch {
	case len(data) < 2:
	case data[0] == 0xff && data[1] == 0xfe, data[0] != 0 && data[1] == 0:
		data, err = encoding.UTF16(encoding.LittleEndian, encoding.UseBOM).NewDecoder().Bytes(data)
	case data[0] == 0xfe && data[1] == 0xff, data[0] == 0 && data[1] != 0:
		data, err = encoding.UTF16(encoding.BigEndian, encoding.UseBOM).NewDecoder().Bytes(data)
	}
	return bytes.TrimSuffix(bytes.TrimPrefix(data, []byte("\ufeff")), []byte("\x1a")), err
}

// forbidden reports whether r is a control character that no YAML file may have.
func forbidden(r rune) bool { return unicode.IsControl(r) && r != '\t' && r != '\u0085' }

// blank reports whether r is a tab or a space of any width.
func blank(r rune) bool { return r == '\t' || unicode.Is(unicode.Zs, r) }

// A cleaner repairs a YAML file line by line. It tracks just enough syntax to leave quoted text as it is.
type cleaner struct {
	quote rune // that opened the current scalar; 0 outside quotes
	depth int  // of [] and {}
	block int  // indentation of the line that opened the current block scalar; -1 outside one
}

// clean returns the repaired line, and whether the line is indented with a tab where YAML forbids that.
func (c *cleaner) clean(line string) (cleaned string, tab bool) {
	indent := len(line) - len(strings.TrimLeft(line, " "))
	if c.block >= 0 && (indent > c.block || indent == len(line)) {
		return line, false
	}
	c.block = -1
	in := []rune(line)
	if c.quote == 0 {
		content := strings.TrimLeftFunc(line, blank)
		tab = c.depth == 0 && content != "" && content[0] != '#' && strings.Contains(line[:len(line)-len(content)], "\t")
	}
	out := make([]rune, 0, len(in))
	start, keyed := true, false // at the start of a token; after the colon of a key
	for i := 0; i < len(in); i++ {
		r, before := in[i], ' '
		if len(out) > 0 {
			before = out[len(out)-1]
		}
		switch {
		case c.quote == '"' && r == '\\' && i+1 < len(in), c.quote == '\'' && r == '\'' && next(in, i) == '\'':
			out, r = append(out, r), in[i+1]
			i++
		case c.quote != 0:
			if r == c.quote {
				c.quote = 0
			}
		case unicode.Is(unicode.Cf, r) && (before < utf8.RuneSelf || next(in, i) < utf8.RuneSelf):
			continue // between other letters, a joiner is part of the spelling
		case blank(r):
			if start || before != ':' { // in a value, a colon and a plain space would start a mapping
				r = ' '
			}
		case r == '#' && before == ' ':
			return string(append(out, in[i:]...)), tab
		case start && (r == '"' || r == '\''):
			c.quote, start = r, false
		case start && closingQuote(in, i) > 0:
			end := closingQuote(in, i)
			out, i, start = append(out, []rune(quoted(string(in[i+1:end])))...), end, false
			continue
		case (start || c.depth > 0) && (r == '[' || r == '{'):
			c.depth, start = c.depth+1, true
		case c.depth > 0 && (r == ']' || r == '}'):
			c.depth, start = c.depth-1, false
		case c.depth > 0 && r == ',':
			start = true
		case start && !keyed && unicode.Is(unicode.Pd, r) && blank(next(in, i)):
			r = '-'
		case r == ':' && (c.depth > 0 || !keyed) && (blank(next(in, i)) || before == '"'):
			start, keyed = true, true
		case start && c.depth == 0 && (r == '|' || r == '>'):
			c.block, start = indent, false
		default:
			start = false
		}
		out = append(out, r)
	}
	if tab {
		return line, true
	}
	return string(out), false
}

// next returns the first visible character after position i, or a space if the line has no more.
func next(line []rune, i int) rune {
	for _, r := range line[i+1:] {
		if !unicode.Is(unicode.Cf, r) {
			return r
		}
	}
	return ' '
}

// typographic are the quotation marks that word processors put in place of plain ones.
const typographic = "“”„‘’‚«»"

// closingQuote returns the position of the typographic quote that closes the one at position i and ends the token. It
// returns 0 if there is no such pair.
func closingQuote(line []rune, i int) int {
	if !strings.ContainsRune(typographic, line[i]) {
		return 0
	}
	for end := i + 1; end < min(len(line), i+1024); end++ {
		if !strings.ContainsRune(typographic, line[end]) {
			continue
		}
		rest := line[end+1:]
		if at := slices.IndexFunc(rest, func(r rune) bool { return !blank(r) }); at < 0 || strings.ContainsRune(":,]}#", rest[at]) {
			return end
		}
	}
	return 0
}

// quoted returns text in plain quotes: in double quotes where possible, which JSON accepts too.
func quoted(text string) string {
	if strings.ContainsAny(text, `"\`) {
		return "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	return `"` + text + `"`
}

// literal matches the numbers and booleans that YAML decodes into a string unchanged, so that quotes add nothing to them.
var literal = regexp.MustCompile(`^(true|True|TRUE|false|False|FALSE|-?(0|[1-9][0-9]*)(\.[0-9]+)?)$`)

// unquote replaces the quotes around numbers and booleans with spaces. If text cannot be parsed and has a tab in the
// indentation of line tabLine, it returns an error about the tab.
func unquote(name string, text []byte, tabLine int) ([]byte, error) {
	if tabLine == 0 && !bytes.ContainsAny(text, `"'`) {
		return text, nil
	}
	var doc yaml.Node
	if yaml.Unmarshal(text, &doc) != nil {
		if tabLine > 0 {
			return nil, fmt.Errorf("%s:%d: the line is indented with a tab: YAML allows only spaces there", name, tabLine)
		}
		return text, nil
	}
	lines := slices.Collect(bytes.Lines(text))
	edited := map[int][]rune{} // by line number
	var walk func(n *yaml.Node)
	walk = func(n *yaml.Node) {
		for i, child := range n.Content {
			if n.Kind != yaml.MappingNode || i%2 == 1 {
				walk(child)
			}
		}
		if n.Kind != yaml.ScalarNode || !literal.MatchString(n.Value) || n.Line > len(lines) {
			return
		}
		if edited[n.Line] == nil {
			edited[n.Line] = bytes.Runes(lines[n.Line-1])
		}
		line, from, to := edited[n.Line], n.Column-1, n.Column+len(n.Value)
		if to < len(line) && slices.Contains([]string{`"` + n.Value + `"`, "'" + n.Value + "'"}, string(line[from:to+1])) {
			line[from], line[to] = ' ', ' '
		}
	}
	walk(&doc)
	for number, line := range edited {
		lines[number-1] = []byte(string(line))
	}
	return slices.Concat(lines...), nil
}
