// Package sites describes the places in a program that make a system call with a lasting effect. It counts the faults
// that were injected at each of them, and selects the least tried one for the next fault.
package sites

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// The calls of sites. Each stands for all system calls with that effect.
const (
	Create   = "create" // a file, a directory or a link
	Write    = "write"
	Sync     = "sync"
	Rename   = "rename"
	Truncate = "truncate" // or allocate
	Remove   = "remove"
	Connect  = "connect"
	Send     = "send"
)

// Calls returns the calls of all sites.
func Calls() []string { return []string{Create, Write, Sync, Rename, Truncate, Remove, Connect, Send} }

// A Site is one place in a program. It is a part of summary.json.
type Site struct {
	Call   string  `json:"call"`
	Target string  `json:"target"`          // a glob for the end of the path, or to-PORT or from-PORT
	Stack  []Frame `json:"stack,omitempty"` // innermost first; for an ordinary executable, only the name of the process

	Calls int             `json:"calls"`           // in a Table, only those during the fault phases
	Tries map[Outcome]int `json:"tries,omitempty"` // the faults that were injected at the site
}

// A Frame is a function in the stack of a [Site].
type Frame struct {
	Function string `json:"function"`
	Source   string `json:"source,omitempty"` // FOLDER/FILE:LINE
	// Former is the wrong name that earlier versions gave a generic function, or "". Saved plans may contain it.
	Former string `json:"-"`
}

// Key returns a text that is equal for the same site in all runs of one build.
func (s *Site) Key() string {
	words := []string{s.Call + ":" + s.Target}
	for _, f := range s.Stack {
		words = append(words, f.Function, f.Source)
	}
	return strings.Join(words, " ")
}

// OnDisk reports whether the site changes a file, and does not use the network.
func (s *Site) OnDisk() bool { return s.Call != Connect && s.Call != Send }

// Crashed reports whether a kill or a power loss was injected at the site.
func (s *Site) Crashed() bool {
	return s.Tries[Kill.At(true)]+s.Tries[Kill.At(false)]+s.Tries[PowerLoss.At(true)]+s.Tries[PowerLoss.At(false)] > 0
}

// An Event is the moment just before or just after one call at a site.
type Event struct {
	Site   *Site // the same pointer throughout a run
	Before bool
	Rare   bool // no node has made a call at the site for some time

	Message string // before a send to another service, the type of the message, such as "store.post.set"; otherwise ""
}

// Reply ends the [Event.Message] of a reply, which starts with the type of its request.
const Reply = ".reply"

// A Fault is a class of faults that can be injected at a site.
type Fault string

// The classes of faults.
const (
	Kill       Fault = "kill"
	PowerLoss  Fault = "power-loss"
	Aftermath  Fault = "later-power-loss"
	Stall      Fault = "stall"
	Reset      Fault = "reset"
	FullDisk   Fault = "full"
	FailedSync Fault = "failed-fsync"
)

// An Outcome is a [Fault] before or after a call, such as "kill after".
type Outcome string

// At returns the outcome of injecting f before or after a call.
func (f Fault) At(before bool) Outcome { return Outcome(string(f) + " " + Side(before)) }

// Side returns "before" or "after".
func Side(before bool) string {
	if before {
		return "before"
	}
	return "after"
}

// Applies reports whether f can change the course of the call of e. Faults of any other class apply to all events.
func (f Fault) Applies(e Event) bool {
	switch call := e.Site.Call; f {
	case Aftermath:
		return !e.Before && e.Site.OnDisk() && call != Sync
	case Stall:
		return e.Before
	case Reset:
		return call == Send
	case FullDisk:
		return e.Before && (call == Create || call == Write || call == Truncate)
	case FailedSync:
		return e.Before && call == Sync
	}
	return true
}

// A Table has the sites of any number of runs, sorted by key.
type Table []Site

// MaxPerCall limits the sites with one call, because a program can derive the names of its files from random letters.
const MaxPerCall = 200

// Plus returns the sum of two tables, and changes neither. The order in which tables are added does not matter.
func (t Table) Plus(other Table) Table {
	if len(t) == 0 || len(other) == 0 {
		return slices.Concat(t, other)
	}
	byKey := map[string]Site{}
	for _, s := range slices.Concat(t, other) {
		key := s.Key()
		if same, known := byKey[key]; known {
			s.Calls += same.Calls
			s.Tries = sum(s.Tries, same.Tries)
		}
		byKey[key] = s
	}
	return tableOf(byKey)
}

func tableOf(byKey map[string]Site) (t Table) {
	counts := map[string]int{}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		s := byKey[key]
		counts[s.Call]++
		if counts[s.Call] <= MaxPerCall {
			t = append(t, s)
		}
	}
	return t
}

func sum(a, b map[Outcome]int) map[Outcome]int {
	if len(a) == 0 {
		return b
	}
	total := maps.Clone(a)
	for outcome, n := range b {
		total[outcome] += n
	}
	return total
}

// Crashed returns at how many of the sites that write to disk a crash was injected, and the other such sites. Those that
// were reached during a fault phase come first, and each group is in the order of the source.
func (t Table) Crashed() (crashed int, others []Site) {
	for _, s := range t {
		switch {
		case !s.OnDisk():
		case s.Crashed():
			crashed++
		default:
			others = append(others, s)
		}
	}
	slices.SortStableFunc(others, func(a, b Site) int {
		return cmp.Or(cmp.Compare(min(b.Calls, 1), min(a.Calls, 1)), cmp.Compare(a.source(), b.source()))
	})
	return crashed, others
}

// source returns the file and line of the innermost function, or "" if they are not known.
func (s *Site) source() string {
	if len(s.Stack) == 0 {
		return ""
	}
	return s.Stack[0].Source
}

// String returns the site in one line: "server/main.go:55 create:data/*.seg in main.rotate from main.main".
func (s Site) String() string {
	text := strings.TrimSpace(s.source() + " " + s.Call + ":" + s.Target)
	if len(s.Stack) > 0 {
		text += " in " + s.Stack[0].Function
	}
	if len(s.Stack) > 1 {
		text += " from " + s.Stack[len(s.Stack)-1].Function
	}
	return text
}
