package cdn

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/cdn"
)

// This file judges N3. It computes bodies without the nodes' code, so that a bug there cannot hide.

const (
	lineFor = 64 // bytes in one line of a body
	nameFor = 56 // maximum bytes of a line that identify the body; the offset follows them
)

// wanted returns the byte range [from, to) of the expected body of version v. The body may depend on the language and
// the user in the get request.
func wanted(in cdn.Get, v cdn.Header, from, to int) string {
	if from >= to {
		return ""
	}
	lang, user := in.Lang, in.User
	if !v.Varies {
		lang = ""
	}
	if !v.Private {
		user = ""
	}
	whose := fmt.Sprintf("%s v%d %s %s ", in.Name, v.Version, lang, user)
	whose = strings.ToValidUTF8(whose[:min(len(whose), nameFor)], "")
	var body strings.Builder
	first := from - from%lineFor
	for at := first; at < to; at += lineFor {
		text := fmt.Sprint(whose, at)
		body.WriteString(text + strings.Repeat(".", lineFor-1-len(text)) + "\n")
	}
	return body.String()[from-first : to-first]
}

// requested returns the bytes of a version that a get requests.
func requested(in cdn.Get, h cdn.Header) string {
	if len(in.Range) == 2 && !invalid(in) {
		return wanted(in, h, in.Range[0], min(in.Range[1], h.Size-1)+1)
	}
	return wanted(in, h, 0, h.Size)
}

func rightBytes(f *facts) history.Result {
	headers := map[version][]cdn.Header{} // for each version: the headers that fit all replies so far
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, out, ok := got(op)
		if !ok {
			continue
		}
		v := version{in.Name, out.Version}
		if headers[v] == nil {
			headers[v] = f.headers(v)
		}
		if len(headers[v]) == 0 {
			first := f.seen[v.name][v.number]
			return history.Refuted([]int{first.Index}, "edge %s served version %d of object %s to client %s at %s, but no client had published that version",
				first.Node, v.number, v.name, first.Client, judging.Seconds(first.Return))
		}
		one := headers[v][0]
		headers[v] = slices.DeleteFunc(headers[v], func(h cdn.Header) bool { return requested(in, h) != out.Body })
		if len(headers[v]) == 0 {
			return history.Refuted([]int{i}, "edge %s served client %s (user %s, language %s) a wrong body of object %s at %s: %s",
				op.Node, op.Client, in.User, in.Lang, in.Name, judging.Seconds(op.Return), difference(out.Body, requested(in, one)))
		}
	}
	return rightEtags(f, headers)
}

// difference describes where a body first differs from the expected one.
func difference(body, want string) string {
	at := 0
	for at < min(len(body), len(want)) && body[at] == want[at] {
		at++
	}
	if at == min(len(body), len(want)) {
		return fmt.Sprintf("the body has %s instead of %d", plural.Count(len(body), "byte"), len(want))
	}
	at = strings.LastIndexByte(body[:at], '\n') + 1
	return fmt.Sprintf("the body contains %.24q instead of %.24q", body[at:], want[at:])
}

// rightEtags checks that the bodies of an object and their etags correspond one to one. To pass, the history must also
// contain at least 50 edge cache hits, 50 reads of private pages and 50 reads of byte ranges.
func rightEtags(f *facts, headers map[version][]cdn.Header) history.Result {
	type key struct{ name, text string }
	type reply struct {
		text string
		op   int
	}
	bodies, etags := map[key]reply{}, map[key]reply{} // a body's first line by etag, and the reverse
	replies, hits, private, ranges := 0, 0, 0, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, out, ok := got(op)
		if !ok {
			continue
		}
		possible := headers[version{in.Name, out.Version}]
		body := wanted(in, possible[0], 0, lineFor)
		if slices.ContainsFunc(possible[1:], func(h cdn.Header) bool { return wanted(in, h, 0, lineFor) != body }) {
			continue // the replies do not show which publish made this version
		}
		if other, used := bodies[key{in.Name, out.Etag}]; used && other.text != body {
			return history.Refuted([]int{other.op, i}, "edge %s served object %s to client %s at %s with the etag %q, which belongs to another body",
				op.Node, in.Name, op.Client, judging.Seconds(op.Return), out.Etag)
		}
		if other, tagged := etags[key{in.Name, body}]; tagged && other.text != out.Etag {
			return history.Refuted([]int{other.op, i}, "edge %s served object %s to client %s at %s with the etag %q, but the same body had the etag %q before",
				op.Node, in.Name, op.Client, judging.Seconds(op.Return), out.Etag, other.text)
		}
		bodies[key{in.Name, out.Etag}], etags[key{in.Name, body}] = reply{body, i}, reply{out.Etag, i}
		replies++
		if out.From == "edge" {
			hits++
		}
		if possible[0].Private {
			private++
		}
		if len(in.Range) > 0 {
			ranges++
		}
	}
	r := history.Passed(
		"all %d response bodies were correct, including %d edge cache hits, %d private pages and %d byte ranges",
		replies, hits, private, ranges)
	r = judging.Enough(r, hits, 50, "replies came from an edge's cache")
	r = judging.Enough(r, private, 50, "replies were private pages")
	return judging.Enough(r, ranges, 50, "replies were byte ranges")
}
