package report

import (
	"strings"

	"faultlab/internal/excerpt"
)

// A reason is the display form of the reason for a verdict.
type reason struct{ Text, Output string }

func newReason(whole string) reason {
	text, output := excerpt.Split(whole)
	return reason{excerpt.Printable(text), output}
}

// Brief returns the reason in one line. Of quoted output it keeps the last line, where a traceback names its exception.
func (r reason) Brief() string {
	if r.Output == "" {
		return r.Text
	}
	return r.Text + " … " + strings.TrimSpace(r.Output[strings.LastIndexByte(r.Output, '\n')+1:])
}
