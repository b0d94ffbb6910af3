package logs

import (
	"fmt"
	"time"
)

const tailLines = 4000

// A Tail keeps the last tailLines lines of a log.
type Tail struct {
	kept []line
	n    int // total number of lines added
}

// Add appends a line.
func (t *Tail) Add(at time.Duration, text string) {
	l := line{at: at, text: text}
	if len(t.kept) < tailLines {
		t.kept = append(t.kept, l)
	} else {
		t.kept[t.n%tailLines] = l
	}
	t.n++
}

// Lines returns the kept lines, each with its time in seconds.
func (t *Tail) Lines() []string {
	var out []string
	if t.n > tailLines {
		out = append(out, fmt.Sprintf("... %d earlier lines were not kept", t.n-tailLines))
	}
	for i := range t.kept {
		l := t.kept[(t.n+i)%len(t.kept)]
		out = append(out, Format(l.at, l.text))
	}
	return out
}
