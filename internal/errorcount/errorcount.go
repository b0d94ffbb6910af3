// Package errorcount counts the errors that clients got from each node, and describes the commonest ones. Texts that differ
// only in numbers, addresses, ids or the names of nodes count as one error. Different error codes keep texts apart.
package errorcount

import (
	"cmp"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"faultlab/checker/history"
)

// These texts stand for failures without a message. They are shown without quotes. Saved sets contain them.
const (
	noReply      = "no reply within the timeout"
	noValidReply = "no valid reply"
	rejection    = "a rejection"
	replyPrefix  = "the reply " // see [nameOf]
)

// An errorReply is a reply that reports an error.
type errorReply interface{ ErrorText() string }

// IsError reports whether the reply to an operation is an error with a message.
func IsError(op *history.Op) bool {
	_, is := op.Out.(errorReply)
	return is
}

// A Count says how often a node gave one error.
type Count struct {
	Node   string `json:"node"`
	Text   string `json:"text"` // of several similar texts, the first in sort order
	Times  int    `json:"times"`
	Varied bool   `json:"varied,omitempty"` // Text stands for several similar texts
}

// add adds a count of a similar error.
func (c *Count) add(other Count) {
	if c.Times == 0 {
		*c = other
		return
	}
	c.Varied = c.Varied || other.Varied || c.Text != other.Text
	c.Text = min(c.Text, other.Text)
	c.Times += other.Times
}

// A Table has the errors of all nodes, sorted by node and then with the commonest error first.
type Table []Count

// Of counts the errors of operations that did not succeed.
func Of(ops []*history.Op) Table {
	var c Counter
	for _, op := range ops {
		switch reply, isError := op.Out.(errorReply); {
		case isError:
			c.Add(op.Node, reply.ErrorText())
		case op.Out == nil:
			c.AddTimeout(op.Node)
		case nameOf(op.Out) != "":
			c.Add(op.Node, nameOf(op.Out))
		case op.Outcome == history.Unknown:
			c.Add(op.Node, noValidReply)
		default:
			c.Add(op.Node, rejection)
		}
	}
	return c.Table()
}

// wordStart matches the place in the name of a Go type at which the protocol's name has an underscore.
var wordStart = regexp.MustCompile(`([a-z0-9])([A-Z])`)

// nameOf names a reply by its type, and adds the reason in its field Why, as in `the reply "not_yet": "it is on its way"`.
// It returns "" if the reply has no type of a protocol.
func nameOf(reply any) string {
	v := reflect.ValueOf(reply)
	if v.Kind() != reflect.Struct || v.Type().Name() == "" {
		return ""
	}
	name := replyPrefix + strconv.Quote(strings.ToLower(wordStart.ReplaceAllString(v.Type().Name(), "${1}_$2")))
	if why := v.FieldByName("Why"); why.Kind() == reflect.String && why.Len() > 0 {
		name += ": " + strconv.Quote(shorten(why.String(), maxRunes))
	}
	return name
}

// A Counter collects errors one at a time. The zero value is empty.
type Counter struct{ times map[nodeText]int }

type nodeText struct{ node, text string }

// Add counts an error of a node. It keeps only the first line, because further lines are usually hints.
func (c *Counter) Add(node, text string) {
	if c.times == nil {
		c.times = map[nodeText]int{}
	}
	first, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	c.times[nodeText{node, first}]++
}

// AddTimeout counts a request that a node did not answer in time.
func (c *Counter) AddTimeout(node string) { c.Add(node, noReply) }

// Table returns the errors that were added.
func (c *Counter) Table() Table {
	var all Table
	for key, times := range c.times {
		all = append(all, Count{Node: key.node, Text: strings.Join(strings.Fields(key.text), " "), Times: times})
	}
	return all.merged(all.nodes())
}

// Plus returns the sum of two tables, in a size that suits a saved file. It keeps the eight commonest errors of each node.
// A sum of many tables is therefore exact unless a node has more errors than that.
func (t Table) Plus(other Table) (sum Table) {
	const (
		errorsKept = 8
		runesKept  = 300
	)
	all, kept := slices.Concat(t, other), map[string]int{}
	for _, c := range all.merged(all.nodes()) {
		if kept[c.Node]++; kept[c.Node] <= errorsKept {
			c.Text = shorten(c.Text, runesKept)
			sum = append(sum, c)
		}
	}
	return sum
}

// Overall returns the errors of all nodes together, the commonest first. The counts have no Node.
func (t Table) Overall() Table { return t.together(t.nodes()) }

// together is like [Table.Overall], and treats the given words as names of nodes.
func (t Table) together(nodes map[string]bool) Table {
	all := slices.Clone(t)
	for i := range all {
		all[i].Node = ""
	}
	return all.merged(nodes)
}

// nodes returns the set of nodes in the table.
func (t Table) nodes() map[string]bool {
	names := map[string]bool{}
	for _, c := range t {
		names[c.Node] = true
	}
	return names
}

// merged returns the sorted table, with one count for the similar errors of a node.
func (t Table) merged(nodes map[string]bool) Table {
	similar := map[nodeText]Count{}
	for _, c := range t {
		key := nodeText{c.Node, shape(c.Text, nodes)}
		sum := similar[key]
		sum.add(c)
		similar[key] = sum
	}
	return slices.SortedFunc(maps.Values(similar), func(a, b Count) int {
		// The length of the name puts n2 before n10.
		return cmp.Or(len(a.Node)-len(b.Node), strings.Compare(a.Node, b.Node), commonestFirst(a, b))
	})
}

func commonestFirst(a, b Count) int { return cmp.Or(b.Times-a.Times, strings.Compare(a.Text, b.Text)) }

// shape returns the words that similar texts share: error codes, and the words that are neither a node, nor hexadecimal,
// nor contain a digit.
func shape(text string, nodes map[string]bool) string {
	const shortestID = 4 // shorter words, such as "bad", are English
	words := strings.FieldsFunc(text, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '-' && r != '_'
	})
	var kept []string
	for i, word := range words {
		hexadecimal := len(word) >= shortestID && strings.Trim(word, "abcdefABCDEF") == ""
		varies := nodes[word] || hexadecimal || strings.ContainsAny(word, "0123456789")
		if !varies || i > 0 && isCode(words[i-1], word) {
			kept = append(kept, word)
		}
	}
	return strings.Join(kept, " ")
}

// codeLabel matches a word that introduces an error code, as in "status 503" or "err_code=10008".
var codeLabel = regexp.MustCompile(`(^|_)(?i:code|status|errno|http|sqlstate)$|Code$`)

// isCode reports whether a word is an error code, given the word before it.
func isCode(before, word string) bool {
	const longestCode = 5 // as in SQLSTATE
	return len(word) <= longestCode && unicode.IsDigit(rune(word[0])) && codeLabel.MatchString(before)
}
