package client

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// The kinds of a Declaration.
const (
	Always     = "always"
	Eventually = "eventually"
	Final      = "final"
	Operation  = "operation"
)

// A Declaration announces a function that the client has named itself: a check, or an operation of its own.
type Declaration struct {
	Name   string  `json:"name"`
	Kind   string  `json:"kind"`
	Ops    bool    `json:"ops,omitempty"`    // the check takes the writes so far; a Final check takes all operations
	Within float64 `json:"within,omitempty"` // the time limit of an Eventually or Final check in seconds, or 0
}

// checkDeclared returns an error for the first invalid declaration. The declarations are sorted by name.
func (h Hello) checkDeclared(all []Declaration) error {
	for i, d := range all {
		var problem string
		_, taken := h.Functions[d.Name]
		switch {
		case d.Name == "" || len(d.Name) > 200 || strings.ContainsFunc(d.Name, unicode.IsControl):
			problem = "a name must be one line of 1 to 200 bytes"
		case taken || d.Name == "hello" || i > 0 && all[i-1].Name == d.Name:
			problem = "another function has that name"
		case !slices.Contains([]string{Always, Eventually, Final, Operation}, d.Kind):
			problem = "its kind must be always, eventually, final or operation"
		case d.Within != 0 && (d.Kind == Always || d.Kind == Operation || d.Within < 1 || d.Within > 3600):
			problem = "within is only for an eventually or final check, and must be from 1 s to 1 hour"
		default:
			continue
		}
		return &Error{Problem: fmt.Sprintf("the client declares %.60q, but %s", d.Name, problem)}
	}
	return nil
}

// uncalled returns the functions in the handshake reply r that are neither in h.Functions nor declared, sorted.
func (h Hello) uncalled(r Reply) []string {
	var names []string
	_ = json.Unmarshal(r.Value, &names) // [Hello.defined] reports an invalid reply
	names = slices.DeleteFunc(names, func(name string) bool {
		_, wanted := h.Functions[name]
		declared := slices.ContainsFunc(r.declared, func(d Declaration) bool { return d.Name == name })
		return wanted || declared || name == "hello"
	})
	slices.Sort(names)
	return slices.Compact(names)
}
