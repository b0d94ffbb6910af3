package gosim

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/internal/postmortem"
)

// A Dump is the goroutines of one machine at one moment.
type Dump struct {
	Machine nodes.ID
	Client  bool
	Running bool   // false if the machine has no process
	Text    string // as the Go runtime prints it; for an ordinary executable, a line for each thread
}

// A StackGroup is the goroutines that have the same state and the same stack.
type StackGroup struct {
	Count int
	State string // such as "chan receive"
	// Function is the innermost function outside the standard library, or else the goroutine's first function. Line is its
	// position, as "raft.go:12".
	Function, Line string
	Stack          string // without arguments and addresses
}

// Goroutines dumps the goroutines of all machines: first the services, then the clients. It does not change the run.
func (c *Cluster) Goroutines() ([]Dump, error) {
	var dumps []Dump
	for _, m := range c.machines {
		d := Dump{Machine: m.member.ID, Client: c.services[m.member.ID] == nil}
		for _, p := range m.Processes() {
			text, err := stacksOf(p)
			if err != nil {
				return nil, fmt.Errorf("dump the goroutines of %s: %w", m.member.ID, err)
			}
			d.Running, d.Text = true, d.Text+text+"\n"
		}
		dumps = append(dumps, d)
	}
	return dumps, nil
}

// stacksOf returns the goroutines of a process, or a line for each thread of an ordinary executable.
func stacksOf(p *kernel.Process) (string, error) {
	if p.Guest != nil {
		return p.Guest.Threads(), nil
	}
	return p.Real.Goroutines()
}

// Groups returns the goroutines by stack. Those that run or wait for a lock come first, and then the largest groups.
func (d Dump) Groups() (groups []StackGroup) {
	index := map[StackGroup]int{}
	for block := range strings.SplitSeq(d.Text, "\n\n") {
		g, ok := parseGoroutine(strings.TrimLeft(block, "\n"))
		if !ok {
			continue
		}
		if _, seen := index[g]; !seen {
			index[g], groups = len(groups), append(groups, g)
		}
		groups[index[g]].Count++
	}
	slices.SortStableFunc(groups, func(a, b StackGroup) int { return cmp.Or(a.rank()-b.rank(), b.Count-a.Count) })
	return groups
}

// rank returns a sort key that is lower for goroutine states that are unusual in an idle server.
func (g StackGroup) rank() int {
	switch g.State {
	case "running", "runnable", "syscall", "semacquire", "chan send", "sync.Mutex.Lock", "sync.RWMutex.Lock",
		"sync.RWMutex.RLock":
		return 0
	}
	return 1
}

// parseGoroutine reads the stack of one goroutine, which starts with a line like "goroutine 7 [select, 2 minutes]:".
func parseGoroutine(text string) (g StackGroup, ok bool) {
	header, _, _ := strings.Cut(text, "\n")
	_, state, ok := strings.Cut(header, "[")
	if !ok || !strings.HasPrefix(header, "goroutine ") {
		return g, false
	}
	state, _, _ = strings.Cut(state, "]") // the goroutine's labels may follow
	g.State, _, _ = strings.Cut(state, ",")
	c := postmortem.Parse(text)
	calls := c.Frames
	if last := len(calls) - 1; last >= 0 && strings.HasPrefix(calls[last].Function, "created by ") {
		calls[last].Function, _, _ = strings.Cut(calls[last].Function, " in goroutine ")
		calls = calls[:last]
	}
	if len(calls) > 0 {
		own := slices.IndexFunc(calls, func(f postmortem.Frame) bool { return !f.Standard() })
		if own < 0 {
			own = len(calls) - 1
		}
		g.Function, g.Line = calls[own].Function, path.Base(calls[own].Line)
	}
	g.Stack = c.Stack()
	return g, true
}
