package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/internal/sites"
	"faultlab/nodes"
)

// An Event is something that a program does, and that a fault can wait for.
// Exactly one of Log, Fsync, Rename and Call is set.
type Event struct {
	On     []nodes.ID // the services at which it counts; empty: the fault's targets
	Log    string     // a regular expression for a line of output
	Fsync  string     // a glob for the path or the base name of a file
	Rename string     // a glob for the new path or base name
	Call   string     // the name of a system call, which only the simulator reports
	Path   string     // with Call: a glob for its file; "" for any

	site    *sites.Pattern // in place of all others
	watched string         // in place of all others: a wildcard or a name in Target.Steps
}

// String returns the name with which a Step waits for e: "rename=*.snap".
func (e Event) String() string {
	switch {
	case e.Log != "":
		return logPrefix + e.Log
	case e.Fsync != "":
		return "fsync=" + e.Fsync
	case e.Rename != "":
		return "rename=" + e.Rename
	case e.Path != "":
		return "call=" + e.Call + ":" + e.Path
	}
	return "call=" + e.Call
}

// AssertionReached is the prefix of the log line with which lab reports that an assertion has held. The assertion's
// message follows the prefix.
const AssertionReached = "lab: assertion reached: "

// logPrefix is the prefix of Step.Name for a fault that is triggered by a log line.
const logPrefix = "log="

// Events is a cluster that can report the events of its members.
type Events interface {
	// CannotAwait returns why the cluster cannot observe e, or "" if it can.
	CannotAwait(e Event) string
	// Await calls f on the event loop each time e happens, until f returns true or cancel is called. If e is an fsync
	// or a rename, the server stays blocked in that call until all functions that f scheduled with zero delay have run.
	Await(e Event, f func(node nodes.ID) (enough bool)) (cancel func(), err error)
}

// A kernel is a cluster that reports the log lines and system calls of its programs.
type kernel interface {
	HasCall(name string) bool
	// AwaitStep is like Events.Await. It waits for a line that matches log, or else for a call on a file.
	AwaitStep(on []nodes.ID, log, call, glob string, f func(nodes.ID) bool) (cancel func(), err error)
}

// eventTypes are the options that describe an event. A step may have such an option as its name: "rename=*.snap".
var eventTypes = []string{"log", "fsync", "rename", "call", "assertion", "message", "site"}

// plainEvents are the names of events that need no pattern.
var plainEvents = []string{"fsync", "rename", RareFile, rareSite, rareEvent}

// describesEvent reports whether the name of a step has the form TYPE=PATTERN.
func describesEvent(name string) bool {
	kind, _, found := strings.Cut(name, "=")
	return found && slices.Contains(eventTypes, kind)
}

// awaitsEvent reports whether f waits for an [Event]. The protocol steps of a lab take precedence.
func (g Ground) awaitsEvent(f Fault) bool {
	if f.Step == nil || slices.Contains(g.Steps, f.Step.Name) {
		return false
	}
	name := f.Step.Name
	return g.policy().Events || name == "" || describesEvent(name) || slices.Contains(plainEvents, name)
}

var eventOptions = []Option{
	{"at", "the name of an event", func(f *Fault, text string) bool { f.step().Name = text; return text != "" }},
	eventOption("log", "a regular expression"),
	eventOption("fsync", "a file name or a glob"),
	eventOption("rename", "a file name or a glob"),
	eventOption("call", "the name of a system call, or NAME:GLOB"),
	eventOption("site", "before or after, a space, and CALL or CALL:GLOB"),
	eventOption("assertion", "a part of the message of a Sometimes or Reachable assertion"),
	eventOption("message", "the type of a message between nodes"),
	{"nth", "a number, 1 or more", func(f *Fault, text string) (ok bool) {
		f.step().Nth, ok = number(text, 1, 1<<30)
		return ok
	}},
	durationOption("after", takesDuration, time.Nanosecond, func(f *Fault) *time.Duration { return &f.step().After }),
}

func eventOption(name, takes string) Option {
	return Option{name, takes, func(f *Fault, text string) bool { f.step().Name = name + "=" + text; return text != "" }}
}

// step replaces f.Step with a copy that is safe to modify, and returns the copy.
func (f *Fault) step() *Step {
	s := *cmp.Or(f.Step, &Step{})
	f.Step = &s
	return f.Step
}

// event returns the [Event] that a Step.Name, such as "rename=*.snap", refers to.
func (g Ground) event(name string) (e Event, err error) {
	if e, named := g.services().Events[name]; named {
		return e, nil
	}
	kind, pattern, _ := strings.Cut(name, "=")
	switch {
	case kind == "log" && pattern != "":
		_, err = regexp.Compile(pattern)
		return Event{Log: pattern}, err
	case kind == "assertion" && pattern != "":
		return Event{Log: "^" + AssertionReached + ".*" + regexp.QuoteMeta(pattern)}, nil
	case kind == "fsync":
		e.Fsync = cmp.Or(pattern, "*")
	case kind == "rename":
		e.Rename = cmp.Or(pattern, "*")
	case kind == "call" && pattern != "":
		e.Call, e.Path, _ = strings.Cut(pattern, ":")
		pattern = e.Path
	case kind == "site":
		site, err := sites.ParsePattern(pattern)
		return Event{site: &site}, err
	case kind == "message" && pattern != "":
		if !g.Stdio {
			return e, errors.New("message= needs nodes from --bin; for a built-in design, write at=TYPE")
		}
		return Event{watched: name}, nil
	case (name == RareStep || name == RareFile || name == rareSite || name == rareEvent) && g.policy().RareSteps:
		e.watched = name
	case name == "":
		return e, errors.New("no event is named: add at=EVENT, log=REGEX, fsync=GLOB or rename=GLOB")
	default:
		known := append(slices.Sorted(maps.Keys(g.services().Events)), "fsync", "rename")
		if g.policy().Files {
			known = append(known, RareStep, RareFile, rareSite)
		}
		return e, fmt.Errorf("there is no event %q: use one of %s, or define it in x-lab.events",
			name, strings.Join(known, ", "))
	}
	if _, err := path.Match(pattern, ""); err != nil {
		return e, fmt.Errorf("%q is not a valid glob", pattern)
	}
	return e, nil
}

// awaited returns the event that triggers f, including the services that are watched for the event.
func (g Ground) awaited(f Fault) (Event, error) {
	e, err := g.event(f.Step.Name)
	switch s := f.Step; {
	case err != nil:
		return e, err
	case s.Nth < 0 || s.After < 0 || s.Within < 0:
		return e, errors.New(`"nth", "after" and "within" of a step may not be negative`)
	case s.On != "" || s.Disk != "" || s.Pick != 0:
		return e, errors.New(`"on", "disk" and "pick" of a step are only for built-in designs, and not for events`)
	case len(e.On) == 0 && len(f.Nodes) > 0 && f.Kind != Custom:
		e.On = f.Nodes
	case len(e.On) == 0:
		e.On = g.exposed(f.Kind).Topology.IDs()
	case f.targetFromStep() && f.Kind != Custom:
		if e.On = g.exposed(f.Kind).union(e.On, nil); len(e.On) == 0 {
			return e, fmt.Errorf("the event %s happens only at spared services: give the fault a target", s.Name)
		}
	}
	return e, nil
}

// eventRefused returns why the cluster cannot observe the event that f waits for, or "" if it can.
func (g Ground) eventRefused(cluster any, f Fault) string {
	c, reports := cluster.(Events)
	k, simulated := cluster.(kernel)
	watched := has[Watched](cluster)
	switch e, err := g.awaited(f); {
	case err != nil:
		return err.Error()
	case e.site != nil || e.watched == rareSite:
		if !has[sited](cluster) {
			return noSites
		}
		return ""
	case e.watched != "":
		if watched && (simulated || reports || g.Stdio && e.watched != RareFile) {
			return ""
		}
	case reports:
		return c.CannotAwait(e)
	case simulated && e.Call != "" && !k.HasCall(e.Call):
		return fmt.Sprintf("Linux has no system call %q: use a name such as unlink or connect", e.Call)
	case simulated, watched && e.Fsync == "*":
		return ""
	}
	if watched {
		return "these nodes report no log lines, file names or system calls: use at=fsync, or a program from lab build"
	}
	return "this runtime cannot observe the event: use the simulator, or a compose file"
}

// eventGap is the minimum time between the end of an event-triggered fault and the moment at which the next such fault
// starts to wait for the event.
const eventGap = 3 * time.Second

// awaitEvent injects a fault when its event happens. If an earlier fault of the same kind waits for the same
// event, this fault starts to wait when that one is over.
func (p *Player) awaitEvent(ctx context.Context, a *activeFault, start time.Duration) {
	f, g := a.window.Fault, p.t.Ground
	if p.closed || a.gone {
		return
	}
	a.unmet = "the event " + f.Step.Name + " did not happen"
	if p.awaitsFailovers(f) { // the fault could take down a second member
		p.t.After(failoverPoll, func() { p.awaitEvent(ctx, a, start) })
		return
	}
	if p.preceded(f) {
		var retry func()
		retry = func() {
			if !p.preceded(f) {
				p.t.After(eventGap, func() { p.awaitEvent(ctx, a, start) })
			} else if !p.closed {
				p.t.After(eventGap/10, retry)
			}
		}
		retry()
		return
	}
	miss := func(why string) {
		a.struck = true
		a.window.Start, a.window.Strike.Why = p.t.Now(), why
		p.finish(ctx, a)
	}
	if why := g.eventRefused(p.t.Cluster, f); why != "" {
		miss(why)
		return
	}
	e, _ := g.awaited(f)
	onlyTargets := f.Role != "" && f.Kind != Custom && len(g.services().Events[f.Step.Name].On) == 0
	seen := 0
	cancel, err := p.listen(e, start, func(name string, id nodes.ID) bool {
		if ids, _ := p.t.aim(f); onlyTargets && !slices.Contains(ids, id) {
			return false
		}
		if seen++; seen < f.Step.nth() {
			return false
		}
		a.window.Taken, a.unmet = Taken{Name: cmp.Or(name, f.Step.Name), From: id, To: id}, ""
		a.fault, _ = f.aimed(g, a.window.Taken)
		p.t.After(f.Step.After, func() {
			a.fault.At = p.t.Now() - start
			p.strike(ctx, a, start)
		})
		return true
	})
	if err != nil {
		miss(err.Error())
		return
	}
	a.heal = func(context.Context) error { cancel(); return nil }
	if f.Step.Within > 0 {
		p.t.After(f.Step.Within, func() {
			if a.unmet != "" && !a.struck {
				miss(a.unmet + " within " + f.Step.Within.String())
			}
		})
	}
}

// learning is the length of the initial part of the fault phase in which no [Step] counts as rare, because the common
// steps are not known yet.
const learning = 500 * time.Millisecond

// listen is like [Events.Await], but can also wait for any rare [Step], whose name it then passes to the callback
// found. Only the first occurrence of each name counts, so that a fault that waits for that name explicitly is injected
// at the same moment.
func (p *Player) listen(e Event, start time.Duration, found func(name string, id nodes.ID) bool) (func(), error) {
	foundAt := func(id nodes.ID) bool { return found("", id) }
	if c, ok := p.t.Cluster.(sited); ok && (e.site != nil || e.watched == rareSite) {
		return p.listenAtSites(c, e, start, found), nil
	}
	if c, ok := p.t.Cluster.(Events); ok && e.watched == "" {
		return c.Await(e, foundAt)
	}
	if k, ok := p.t.Cluster.(kernel); ok && e.watched == "" {
		kind, _, _ := strings.Cut(e.String(), "=")
		return k.AwaitStep(e.On, e.Log, cmp.Or(e.Call, kind), e.Fsync+e.Rename+e.Path, foundAt)
	}
	if p.t.Steps == nil {
		return nil, errors.New("this event is known only to faults of the schedule")
	}
	step := Step{Name: cmp.Or(e.watched, string(nodes.Syncing))}
	met, cancelled := map[string]bool{}, false
	p.t.Steps(func(t Taken) bool {
		switch {
		case cancelled || !slices.Contains(e.On, t.From) || met[t.Name]:
			return cancelled
		case !step.Explores():
			return t.Name == step.Name && foundAt(t.From)
		case !describesEvent(t.Name), step.Name == RareFile && !strings.HasPrefix(t.Name, "call="):
			return false
		}
		met[t.Name] = true
		return t.Rare && p.t.Now() >= start+learning && found(t.Name, t.From)
	})
	return func() { cancelled = true }, nil
}

// preceded reports whether an earlier fault like f still waits for the same event, or is still active.
func (p *Player) preceded(f Fault) bool {
	return slices.ContainsFunc(p.active, func(other *activeFault) bool {
		e := other.window.Fault
		sameEvent := e.Step != nil && e.Step.Name == f.Step.Name
		return sameEvent && e.At < f.At && e.Kind == f.Kind && (e.Kind != Custom || e.Form == f.Form)
	})
}
