package gosim

import (
	"bytes"
	"regexp"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/internal/words"
)

// A StepKind describes a class of log lines or system calls that differ only in numbers and ids. A [Trigger] with the
// same fields matches that class.
type StepKind struct {
	Log        string // a regular expression; if it is empty, the step is a call
	Call, Path string
}

// WatchKinds calls f with the [StepKind] of each log line, rename, unlink, truncate and first fsync of a service. The
// rules for the callback of [Cluster.Await] also apply to f. A nil f stops the reporting.
func (c *Cluster) WatchKinds(f func(nodes.ID, StepKind)) {
	for _, m := range c.machines[:len(c.services)] {
		m.watchers.kinds = f
		m.listen()
	}
}

// WatchEvents is like [Cluster.WatchKinds], but reports each kind under the name that a fault can wait for.
func (c *Cluster) WatchEvents(f func(from, to nodes.ID, name any)) {
	if f == nil {
		c.WatchKinds(nil)
		return
	}
	c.WatchKinds(func(id nodes.ID, k StepKind) {
		if k.Log != "" {
			f(id, id, "log="+k.Log)
		} else {
			f(id, id, "call="+k.Call+":"+k.Path)
		}
	})
}

// WatchTraffic calls f when a service starts an fsync, with nodes.Syncing, and when it connects or writes to another
// service, with "data". The rules of [Cluster.WatchKinds] apply.
func (c *Cluster) WatchTraffic(f func(from, to nodes.ID, what any)) {
	c.traffic = f
	for _, m := range c.machines[:len(c.services)] {
		m.listen()
	}
}

// callKind returns the kind of a call that creates, replaces or removes stored data.
func callKind(s kernel.Step) (kind StepKind, notable bool) {
	switch abi.CallName(s.Number) {
	case "rename", "renameat", "renameat2":
		kind.Call = Rename
	case "unlink", "unlinkat":
		kind.Call = "unlink"
	case "truncate", "ftruncate":
		kind.Call = "truncate"
	default:
		if s.Sync != kernel.FirstSync {
			return kind, false
		}
		kind.Call = FirstFsync
	}
	kind.Path = words.PathPattern(s.Path)
	return kind, kind.Path != ""
}

// linePattern returns a regular expression for the first words of a line's message, with a wildcard for each word that
// has a digit. It returns "" if the line has no other words.
func linePattern(line []byte) string {
	const delimiters, maxWords = " \t\"=,()[]{}", 12
	var pattern []byte
	end, count := 0, 0 // of the pattern, up to its last constant word
	for rest := message(line); len(rest) > 0 && count < maxWords; {
		var word []byte
		word, rest = words.Next(rest, delimiters)
		isWord := strings.IndexByte(delimiters, word[0]) < 0
		switch {
		case isWord && !words.Variable(word):
			pattern = append(pattern, regexp.QuoteMeta(string(word))...)
			end = len(pattern)
			count++
		case count == 0: // a timestamp, and its punctuation
		case isWord:
			pattern = append(pattern, `\S+`...)
			count++
		case word[0] == '\t':
			pattern = append(pattern, `\t`...)
		case len(pattern) < end+maxWords:
			pattern = append(pattern, regexp.QuoteMeta(string(word))...)
		default: // a ruler
			rest = nil
		}
	}
	return string(pattern[:end])
}

// message returns the quoted message of a structured log line, or else the whole line.
func message(line []byte) []byte {
	for _, key := range []string{`"msg":"`, `"message":"`, ` msg="`} {
		if _, text, found := bytes.Cut(line, []byte(key)); found {
			for i := 0; i < len(text); i++ {
				if text[i] == '"' {
					return text[:i]
				} else if text[i] == '\\' {
					i++
				}
			}
		}
	}
	return line
}
