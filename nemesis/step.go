package nemesis

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/internal/spelling"
	"faultlab/nodes"
)

// A Step is the trigger of a fault: a type of message, event or probe that the fault waits for, starting at Fault.At.
// The fault is injected when the step occurs or shortly after, and lasts for Fault.For. It targets the nodes involved
// in the step, unless it names other nodes.
type Step struct {
	Name   string        `json:"name"`                // one of Ground.Steps, AnyStep or RareStep
	Nth    int           `json:"nth,omitempty"`       // which occurrence it waits for; 0: the first
	After  time.Duration `json:"after_ns,omitempty"`  // delay of the injection; 0: a link fault hits the triggering message
	On     Side          `json:"on,omitempty"`        // its target; "": the link for the form "link", otherwise the sender
	Disk   nodes.Write   `json:"disk,omitempty"`      // if set, it also waits for this operation on the target's disk
	Within time.Duration `json:"within_ns,omitempty"` // the longest wait; 0: until the phase ends
	Pick   int           `json:"pick,omitempty"`      // for an operation without a group: the index among the node's Aims
}

// Step names that match many types of step. A fault counts only the first step of each type, so that common steps do not hide
// rare ones.
const (
	AnyStep     = "any"          // steps of any type
	RareStep    = "rare"         // steps of a type that has not occurred for Rarely
	RareMessage = "rare-message" // rare messages from one node to another
	RareFile    = "rare-file"    // rare file operations of a Go program in the simulator
	rareEvent   = "rare-event"   // rare log lines, file operations and messages of a simulated program
)

// wildcardSteps returns the names that match many types of protocol step.
func wildcardSteps() []string { return []string{AnyStep, RareStep, RareMessage} }

// Explores reports whether s matches many types of step rather than a single named one.
func (s *Step) Explores() bool {
	return s != nil && slices.Contains(append(wildcardSteps(), RareFile, rareSite, rareEvent), s.Name)
}

// Rarely is how long a type of step must not have occurred for its next occurrence to count as rare.
const Rarely = 2 * time.Second

// A Side selects which of the nodes involved in a triggering [Step] the fault targets. An event or a probe involves
// only one node.
type Side string

const (
	Sender   Side = "sender"
	Receiver Side = "receiver"
	Between  Side = "link"   // the links between the two, in both directions
	Others   Side = "others" // the receiver's links to all others but the sender
)

var sides = []Side{Sender, Receiver, Between, Others}

// A Taken records one occurrence of a step: a message, event or probe that can trigger a fault.
type Taken struct {
	Name     string
	From, To nodes.ID // the same member for an event, a probe or a write; either may be nodes.Clients
	Rare     bool     // see Rarely
}

// The formats of what follows the name of a step in history.Window.Step, which run folders store.
const takenAt, takenBetween = " at %s", " from %s to %s"

var takenPlace = regexp.MustCompile("(" + strings.ReplaceAll(takenAt+"|"+takenBetween, "%s", `\S*`) + ")$")

func (t Taken) String() string {
	if t.From == t.To {
		return t.Name + fmt.Sprintf(takenAt, t.From)
	}
	return t.Name + fmt.Sprintf(takenBetween, t.From, t.To)
}

// TakenName returns the name of the step in a result of [Taken.String].
func TakenName(text string) string { return takenPlace.ReplaceAllString(text, "") }

// targetFromStep reports whether the target of f is known only once the step that triggers f has occurred.
func (f Fault) targetFromStep() bool {
	return f.Step != nil && len(f.Nodes)+len(f.Links) == 0 && f.Role == "" && f.Group == ""
}

// end returns the latest time at which f can end.
func (f Fault) end() time.Duration {
	end := f.At + f.For
	switch s := f.Step; {
	case f.Permanent:
		end += 24 * time.Hour
	case s == nil:
	case s.Within == 0:
		end += 24 * time.Hour // it may be injected at any time until the phase ends
	default:
		end += s.Within + s.After
	}
	if f.Step != nil && f.Step.Disk != "" {
		end += writeWait
	}
	return end
}

func (s *Step) nth() int { return max(1, s.Nth) }

// side returns which of the nodes involved in the triggering step f targets.
func (f Fault) side() Side {
	switch {
	case f.Step.On != "":
		return f.Step.On
	case f.Form == "link":
		return Between
	}
	return Sender
}

// String returns a readable form of the step: "at the 2nd adopt after 5ms".
func (s *Step) String() string {
	what := s.Name
	switch {
	case s.Explores():
		what = fmt.Sprintf("the %s distinct step (%s)", ordinal(s.nth()), s.Name)
	case s.Nth > 1:
		what = fmt.Sprintf("the %s %s", ordinal(s.Nth), s.Name)
	}
	words := []string{"at " + what}
	if s.On != "" {
		words = append(words, "of its "+string(s.On))
	}
	if s.After > 0 {
		words = append(words, "after "+s.After.String())
	}
	if s.Disk != "" {
		words = append(words, "at the next "+string(s.Disk))
	}
	return strings.Join(words, " ")
}

func ordinal(n int) string {
	teen := n%100/10 == 1
	switch {
	case n%10 == 1 && !teen:
		return fmt.Sprint(n, "st")
	case n%10 == 2 && !teen:
		return fmt.Sprint(n, "nd")
	case n%10 == 3 && !teen:
		return fmt.Sprint(n, "rd")
	}
	return fmt.Sprint(n, "th")
}

// Called resolves a wildcard step (see [Step.Explores]) to the name that it matched. It returns a copy of s that waits
// for the first step with that name, because a wildcard counts only the first step of each type. If s is not a
// wildcard, Called returns s itself.
func (s *Step) Called(name string) *Step {
	if !s.Explores() {
		return s
	}
	called := *s
	called.Name, called.Nth = name, 1
	return &called
}

// known returns s with its name spelled as in g. Names are matched without regard to case, hyphens, underscores and
// spaces.
func (s *Step) known(g Ground) *Step {
	if s == nil {
		return nil
	}
	plain := func(name string) string {
		return strings.ToLower(strings.NewReplacer("_", "", "-", "", " ", "").Replace(name))
	}
	for _, name := range append(wildcardSteps(), g.Steps...) {
		if name != s.Name && plain(name) == plain(s.Name) && !slices.Contains(g.Steps, s.Name) {
			known := *s
			known.Name = name
			return &known
		}
	}
	return s
}

// validateStep returns an error if the step of a hand-written fault is invalid.
func (f Fault) validateStep(g Ground) error {
	if g.awaitsEvent(f) {
		_, err := g.awaited(f)
		return err
	}
	s := f.Step
	names := append(wildcardSteps(), g.Steps...)
	if len(g.Operations) > 0 {
		names = append(names, spelling.AdminDone)
	}
	switch {
	case !slices.Contains(names, s.Name):
		names = append(names, plainEvents...)
		return fmt.Errorf("there is no step %q: use one of %s", s.Name, strings.Join(names, ", "))
	case s.Nth < 0 || s.After < 0 || s.Within < 0 || s.Pick < 0:
		return errors.New(`"nth", "after", "within" and "pick" of a step may not be negative`)
	case s.On != "" && !slices.Contains(sides, s.On):
		return fmt.Errorf("invalid value %q for \"on\" of a step: use one of %v", s.On, sides)
	case s.Disk != "" && !slices.Contains(nodes.Writes, s.Disk):
		return fmt.Errorf("unknown disk operation %q: use one of %v", s.Disk, nodes.Writes)
	}
	if names := g.operations(f.Kind); f.targetFromStep() && len(names) > 0 && !slices.Contains(names, f.Form) {
		return fmt.Errorf("there is no operation %q: use one of [%s]", f.Form, strings.Join(names, ", "))
	}
	if k, _ := Find(f.Kind); f.targetFromStep() && k.Links == nil && (f.side() == Between || f.side() == Others) {
		return fmt.Errorf("%s does not act on links: set \"on\" to sender or receiver", f.Kind)
	}
	return nil
}

// withExampleTargets returns f with example targets, so that it can be validated before any step has been taken.
func (f Fault) withExampleTargets(g Ground) (aimed Fault, why string) {
	why = "there is nobody to hit"
	links := mesh(g)
	if ids := g.Topology.IDs(); g.awaitsEvent(f) && len(ids) > 0 { // an event has one side
		links = []nodes.Link{{From: ids[0], To: ids[0]}}
	}
	for _, l := range links {
		if aimed, why = f.aimed(g, Taken{Name: f.Step.Name, From: l.From, To: l.To}); why == "" {
			return aimed, ""
		}
	}
	return f, why
}

// aimed returns a copy of f that has no trigger and has the targets implied by the observed step t. If there is no
// target, the result why gives the reason.
func (f Fault) aimed(g Ground, t Taken) (aimed Fault, why string) {
	s, side := f.Step, f.side()
	free := f.targetFromStep()
	f.Step = nil
	if i := slices.Index(f.Types, triggeringType); i >= 0 {
		f.Types = slices.Clone(f.Types)
		f.Types[i] = t.Name
	}
	if !free {
		return f, ""
	}
	sender, receiver := t.From, t.To
	if sender == nodes.Clients {
		sender = receiver
	} else if receiver == nodes.Clients {
		receiver = sender
	}
	if f.Nodes = []nodes.ID{sender}; side == Receiver || side == Others {
		f.Nodes = []nodes.ID{receiver}
	}
	k, _ := Find(f.Kind)
	switch {
	case len(g.operations(f.Kind)) > 0:
		var mine []Aim
		for _, o := range g.Operations {
			if o.requestedBy(f) {
				mine = only(o.Aims, func(a Aim) bool { return len(a.Nodes) > 0 && a.Nodes[0] == f.Nodes[0] })
			}
		}
		if len(mine) == 0 {
			return f, fmt.Sprintf("there is no %s that could be done to %s", f.Form, f.Nodes[0])
		}
		f.Group, f.Nodes = mine[s.Pick%len(mine)].Group, mine[s.Pick%len(mine)].Nodes
	case k.Links == nil:
	case side == Between:
		if f.Links = both([]nodes.ID{t.From}, []nodes.ID{t.To}); len(f.Links) == 0 {
			return f, "there is no link in " + t.String()
		}
		f.Nodes = only([]nodes.ID{t.From, t.To}, func(id nodes.ID) bool { return id != nodes.Clients })
	default:
		f.Links = f.impliedLinks(g)
		if side == Others {
			f.Links = only(f.Links, func(l nodes.Link) bool { return l.From != t.From && l.To != t.From })
		}
	}
	return f, ""
}

// writeWait is how long a fault waits for the disk operation in Step.Disk.
const writeWait = time.Second

// await waits for the step that triggers a fault, and then injects the fault.
func (p *Player) await(ctx context.Context, a *activeFault, start time.Duration) {
	f := a.window.Fault
	miss := func(why string) {
		if !a.struck && !p.closed {
			a.struck = true
			a.window.Start, a.window.Strike.Why = p.t.Now(), why
			p.finish(ctx, a)
		}
	}
	if p.t.Steps == nil {
		miss("nobody can tell here when a step is taken")
		return
	}
	strike := func() {
		if !a.struck {
			a.fault.At = p.t.Now() - start
			p.strike(ctx, a, start)
		}
	}
	came, n, met := false, 0, map[string]bool{}
	p.t.Steps(func(t Taken) bool {
		if came || p.closed {
			return true
		}
		if !f.counts(t, met) {
			return false
		}
		met[t.Name] = true
		if n++; n < f.Step.nth() {
			return false
		}
		came = true
		aimed, why := f.aimed(p.t.Ground, t)
		a.fault, a.window.Taken = aimed, t
		switch {
		case why != "":
			p.t.After(0, func() { miss(why) })
		case f.Step.Disk != "":
			p.t.After(f.Step.After, func() {
				p.t.Steps(func(t Taken) bool {
					if !a.struck && t.Name == string(f.Step.Disk) && slices.Contains(aimed.Nodes, t.From) {
						strike() // while the node is still handling its event
					}
					return a.struck
				})
				p.t.After(writeWait, func() { miss("no " + string(f.Step.Disk) + " followed its step") })
			})
		case f.Step.After > 0 || len(aimed.Links) == 0:
			p.t.After(f.Step.After, strike)
		default:
			strike()
		}
		return true
	})
	if f.Step.Within > 0 {
		p.t.After(f.Step.Within, func() {
			if !came {
				came = true
				miss("its step was not taken in time")
			}
		})
	}
}

// counts reports whether t counts towards the step that f waits for. met holds the step types that were already counted.
func (f Fault) counts(t Taken, met map[string]bool) bool {
	if t.Name == f.Step.Name {
		return true
	}
	between := t.From != t.To && t.From != nodes.Clients && t.To != nodes.Clients
	onlyByName := describesEvent(t.Name) || t.Name == spelling.AdminDone || t.Name == spelling.Rejoined
	if met[t.Name] || onlyByName || !between && f.targetFromStep() && (f.side() == Between || f.side() == Others) {
		return false
	}
	return f.Step.Name == AnyStep || t.Rare && (f.Step.Name == RareStep || f.Step.Name == RareMessage && between)
}

// StepTriggered reports whether s has cues or a step-triggered fault. Such schedules seldom leave fault-free periods, so
// they are not expected to exercise the guarantees that need one.
func (s Schedule) StepTriggered() bool {
	return s.Cued() || slices.ContainsFunc(s, func(f Fault) bool { return f.Step != nil })
}
