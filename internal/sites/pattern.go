package sites

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// A Pattern selects events in a plan: "after create:*.seg in main.rotate". It has no line numbers, so it still matches
// after most edits of the program.
type Pattern struct {
	Before   bool
	Call     string
	Target   string // a glob for Site.Target or its last element, or exactly Event.Message; "" matches all
	Function string // any function of the stack; "" matches all
}

// ParsePattern parses the result of [Pattern.String].
func ParsePattern(text string) (p Pattern, err error) {
	words := strings.Fields(text)
	if len(words) == 4 && strings.EqualFold(words[2], "in") {
		words, p.Function = words[:2], words[3]
	}
	if len(words) != 2 || !StartsPattern(words[0]) {
		return p, fmt.Errorf(`a call site has the form "before|after CALL[:GLOB] [in FUNCTION]"`)
	}
	p.Before = strings.EqualFold(words[0], Side(true))
	p.Call, p.Target, _ = strings.Cut(words[1], ":")
	p.Call = strings.ToLower(p.Call)
	if !slices.Contains(Calls(), p.Call) {
		return p, fmt.Errorf("the call of a site is one of %s", strings.Join(Calls(), ", "))
	}
	if _, err := path.Match(p.Target, ""); err != nil {
		return p, fmt.Errorf("%q is not a valid glob", p.Target)
	}
	return p, nil
}

// StartsPattern reports whether a word can be the first of a [Pattern].
func StartsPattern(word string) bool {
	return strings.EqualFold(word, Side(true)) || strings.EqualFold(word, Side(false))
}

func (p Pattern) String() string {
	text := Side(p.Before) + " " + p.Call
	if p.Target != "" {
		text += ":" + p.Target
	}
	if p.Function != "" {
		text += " in " + p.Function
	}
	return text
}

// Matches reports whether p selects e.
func (p Pattern) Matches(e Event) bool {
	s := e.Site
	if p.Before != e.Before || p.Call != s.Call {
		return false
	}
	whole, _ := path.Match(p.Target, s.Target)
	last, _ := path.Match(p.Target, path.Base(s.Target))
	called := func(f Frame) bool { return f.Function == p.Function || f.Former == p.Function }
	matchesTarget := p.Target == "" || whole || last || p.Target == e.Message
	return matchesTarget && (p.Function == "" || slices.ContainsFunc(s.Stack, called))
}

// PatternOf returns a pattern for e. It names the innermost function that sets the site apart from the most of the known
// sites, or no function if the call and its target suffice.
func PatternOf(e Event, known []*Site) Pattern {
	matches := func(p Pattern) (n int) {
		for _, s := range known {
			if p.Matches(Event{Site: s, Before: e.Before}) {
				n++
			}
		}
		return n
	}
	best := Pattern{Before: e.Before, Call: e.Site.Call, Target: e.Site.Target}
	for _, f := range e.Site.Stack {
		narrower := best
		narrower.Function = f.Function
		if matches(narrower) < matches(best) {
			best = narrower
		}
	}
	return best
}
