package postmortem

import (
	"regexp"
	"strings"

	"faultlab/nodes"
)

// Broken returns the failure of a node with this crash, without the node and the time.
func (c Crash) Broken() *nodes.Broken {
	return &nodes.Broken{What: c.Message + c.Place(), Stack: c.Stack(), Cause: c.Cause()}
}

// Recovered finds the panics of HTTP handlers in the output of a program. Package net/http recovers and logs each one,
// except http.ErrAbortHandler. The zero value is ready for use.
type Recovered struct {
	lines []string // of the report that is being read
	seen  map[string]bool
}

var (
	servingPanic = regexp.MustCompile(`http2?: panic serving \S*: `)
	// unescape restores a report that a structured logger has put on one line.
	unescape = strings.NewReplacer(`\n`, "\n", `\t`, "\t", `\"`, `"`)
)

// Line reads a line of output. It returns a failure, without the node and the time, if the line completes the report of a
// panic with a new cause.
func (r *Recovered) Line(line string) *nodes.Broken {
	var start []int
	if strings.Contains(line, "panic serving") {
		start = servingPanic.FindStringIndex(line)
	}
	switch {
	case start != nil && strings.Contains(line, `\ngoroutine `):
		return r.parse("panic: " + unescape.Replace(line[start[1]:]))
	case start != nil:
		r.lines = append(r.lines, "panic: "+line[start[1]:])
	case r.lines != nil:
		r.lines = append(r.lines, line)
	}
	n := len(r.lines)
	if n < 2 || n < 2*maxFrames && !strings.HasPrefix(r.lines[n-2], "created by ") {
		return nil
	}
	return r.parse(strings.Join(r.lines, "\n"))
}

func (r *Recovered) parse(report string) *nodes.Broken {
	r.lines = nil
	crash := Parse(report).Broken()
	if r.seen[crash.Cause] {
		return nil
	}
	if r.seen == nil {
		r.seen = map[string]bool{}
	}
	r.seen[crash.Cause] = true
	crash.What += ", which net/http recovered"
	return crash
}
