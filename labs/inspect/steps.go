package inspect

import (
	"fmt"
	"path"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"faultlab/internal/state"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// This file reports what the steps of a design's nodes change in their state.

// A Step is one call of a node.
type Step struct {
	Cause   trace.Event    `json:"cause"`             // the boot, the timer or the received message
	Applied []string       `json:"applied,omitempty"` // the entries of Raft logs that the node applied
	Handler *trace.Frame   `json:"handler,omitempty"`
	Changes []state.Change `json:"changes"`
}

// Lines returns the handler, the applied entries and the changes of a step. It shows at most that many of each.
func (s Step) Lines(most int) (lines []string) {
	if h := s.Handler; h != nil {
		lines = append(lines, fmt.Sprintf("in %s, %s:%d", h.Function, h.File, h.Line))
	}
	for _, entry := range s.Applied[:min(len(s.Applied), most)] {
		lines = append(lines, "applies "+entry)
	}
	for _, c := range s.Changes[:min(len(s.Changes), most)] {
		lines = append(lines, c.String())
	}
	if omitted := max(len(s.Applied)-most, 0) + max(len(s.Changes)-most, 0); omitted > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", omitted))
	}
	return lines
}

// A watchedNode holds what a watch knows about the running node of one member.
type watchedNode struct {
	node    nodes.Node
	groups  []*raftlog.Group
	applied []uint64
	entries []state.Entry
	current bool // entries has the state after the node's last step
}

// Watch calls found after each step for which selects returns true, with the changes that f selects. The step may have
// none. A boot is compared with the state before the crash, if the last step before the crash was selected.
func (c *Cursor) Watch(f state.Filter, selects func(nodes.Action) bool, found func(changed bool, step func() Step)) {
	sim, reader := c.Simulator(), state.NewReader(f)
	watched := map[nodes.ID]*watchedNode{}
	sim.OnStep(func(a nodes.Action) func() {
		w := watched[a.Node]
		if w == nil {
			w = &watchedNode{}
			watched[a.Node] = w
		}
		if !selects(a) {
			w.current = false
			return nil
		}
		if !w.current || w.node == nil {
			w.read(reader, c.Memory(a.Node))
		}
		c.effects.start()
		return func() {
			stacks := c.effects.stop()
			if sim.Node(a.Node) == nil { // a fault has killed it in this step
				return
			}
			before, applied := w.entries, slices.Clone(w.applied)
			if a.Kind == nodes.ActionBoot {
				w.node, applied = nil, nil // the node has joined its groups only now
			}
			w.read(reader, c.Memory(a.Node))
			changes := state.Diff(before, w.entries)
			for i, c := range changes {
				if c.After == "" && !state.WordsOf(f.Key).In(c.Path) {
					changes[i].After = "<nothing, or a value without the key>"
				}
			}
			found(len(changes) > 0, func() Step {
				s := Step{Cause: c.Describe(a), Changes: changes}
				c.addApplied(&s, w, applied)
				if s.Handler == nil && !c.opaque {
					s.Handler = handler(w.node, a.Kind, stacks)
				}
				return s
			})
		}
	})
}

func (w *watchedNode) read(reader *state.Reader, node nodes.Node) {
	if w.node == nil || !w.current {
		w.node, w.groups = node, state.Find[raftlog.Group](node)
	}
	w.entries, w.applied, w.current = reader.Read(node), w.applied[:0], true
	for _, g := range w.groups {
		w.applied = append(w.applied, g.Applied())
	}
}

// A replicatedNode is a node that package replicated has built.
type replicatedNode interface {
	State(group string) replicated.State
}

// addApplied adds the entries that a node has applied since its groups had applied those in before.
func (c *Cursor) addApplied(s *Step, w *watchedNode, before []uint64) {
	for i, last := range before {
		g := w.groups[i]
		for index := last + 1; index <= g.Applied(); index++ {
			if text := c.entryText(g, index); text != "" {
				s.Applied = append(s.Applied, g.Name()+", "+text)
			}
		}
		if n, ok := w.node.(replicatedNode); ok && g.Applied() > last && n.State(g.Name()) != nil {
			s.Handler = frameOf(reflect.TypeOf(n.State(g.Name())).MethodByName("Do"))
		}
	}
}

// entryText describes an entry of a log, or returns "" if a snapshot has replaced the entry.
func (c *Cursor) entryText(g *raftlog.Group, index uint64) string {
	record, ok := g.Entry(index)
	if !ok {
		return ""
	}
	return c.Describe(nodes.Action{Kind: nodes.ActionWrite, Body: record}).Text
}

// handler returns the design's innermost line that sent or wrote something in a step. Without one, it returns the line
// in a shared package, or else the method that was called.
func handler(node nodes.Node, kind nodes.ActionKind, stacks [][]uintptr) *trace.Frame {
	var shared *trace.Frame
	for _, stack := range stacks {
		site := trace.Site(stack)
		isOwn := func(f trace.Frame) bool {
			return !strings.HasPrefix(f.File, "nodes/raftlog/") && !strings.HasPrefix(f.File, "nodes/replicated/")
		}
		if i := slices.IndexFunc(site, isOwn); i >= 0 {
			return &site[i]
		}
		if shared == nil && len(site) > 0 {
			shared = &site[0]
		}
	}
	switch t := reflect.TypeOf(node); {
	case shared != nil:
		return shared
	case kind == nodes.ActionBoot: // constant names let the linker drop other methods
		return frameOf(t.MethodByName("Start"))
	case kind == nodes.ActionTimer:
		return frameOf(t.MethodByName("Wake"))
	default:
		return frameOf(t.MethodByName("Receive"))
	}
}

// frameOf returns the first line of a method, or nil if the compiler generated the method.
func frameOf(m reflect.Method, found bool) *trace.Frame {
	if !found {
		return nil
	}
	site := trace.Site([]uintptr{m.Func.Pointer() + 1}) // a stack has return addresses
	if len(site) == 0 || path.Ext(site[0].File) != ".go" {
		return nil
	}
	return &site[0]
}

// effects is a tracer that keeps the call stacks of the first sends and writes of one step.
type effects struct {
	trail  *Trail // if not nil, it gets every action
	active bool
	stacks [8][24]uintptr
	used   [][]uintptr
}

func (e *effects) start() { e.active, e.used = true, e.used[:0] }

// stop returns the stacks, which are valid until the next start.
func (e *effects) stop() [][]uintptr {
	e.active = false
	return e.used
}

// Record implements [nodes.Tracer].
func (e *effects) Record(a nodes.Action) nodes.ActionID {
	if e.active && len(e.used) < len(e.stacks) && (a.Kind == nodes.ActionSend || a.Kind == nodes.ActionWrite) {
		stack := e.stacks[len(e.used)][:]
		e.used = append(e.used, stack[:runtime.Callers(2, stack)])
	}
	if e.trail != nil {
		return e.trail.record(a)
	}
	return 0
}
