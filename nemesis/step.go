package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
)

// A Step makes a fault wait, from its At on, for the system to do something: a message, an event or a probe of a sort.
// The fault strikes then, or a little later, for its For, and hits those who took the step unless it names others.
type Step struct {
	Name   string        `json:"name"`                // one of Ground.Steps, AnyStep or RareStep
	Nth    int           `json:"nth,omitempty"`       // which of them it waits for; 0: the first
	After  time.Duration `json:"after_ns,omitempty"`  // from the step to the strike; 0: harm to links hits the very message
	On     Side          `json:"on,omitempty"`        // whom it hits; "": the link for a fault of the form "link", or else the sender
	Disk   nodes.Write   `json:"disk,omitempty"`      // it strikes when the disk of the member that it hits next does this
	Within time.Duration `json:"within_ns,omitempty"` // so long it waits at most; 0: as long as the phase lasts
	Pick   int           `json:"pick,omitempty"`      // of an operation that names no group: which of those that can be done to the member
}

// Of these a fault counts the first of each sort alone, so that what is common does not hide what is not.
const (
	AnyStep     = "any"          // steps of any sort
	RareStep    = "rare"         // steps of a sort that has not been seen for Rarely
	RareMessage = "rare-message" // such as one member takes towards another
	RareFile    = "rare-file"    // such as a simulated service takes on a file
)

// sorts are the names that stand for steps of many sorts.
func sorts() []string { return []string{AnyStep, RareStep, RareMessage} }

// Explores reports whether s waits for steps of many sorts, and not for one that it names.
func (s *Step) Explores() bool {
	return s != nil && (s.Name == RareFile || slices.Contains(sorts(), s.Name))
}

// Rarely is how long no step of a sort was taken where the next one is rare.
const Rarely = 2 * time.Second

// A Side is whom a step concerns. An event or a probe has but one side, its member.
type Side string

const (
	Sender   Side = "sender"
	Receiver Side = "receiver"
	Between  Side = "link"   // the links between the two, there and back
	Others   Side = "others" // the receiver's links to all others but the sender
)

var sides = []Side{Sender, Receiver, Between, Others}

// A Taken is a step as it was taken.
type Taken struct {
	Name     string
	From, To nodes.ID // the same member for an event, a probe or a write; either may be nodes.Clients
	Rare     bool     // see Rarely
}

func (t Taken) String() string {
	if t.From == t.To {
		return fmt.Sprintf("%s at %s", t.Name, t.From)
	}
	return fmt.Sprintf("%s from %s to %s", t.Name, t.From, t.To)
}

// aimless says that whom f hits is known only when its step has been taken.
func (f Fault) aimless() bool {
	return f.Step != nil && len(f.Nodes)+len(f.Links) == 0 && f.Role == "" && f.Group == ""
}

// end is when f is over at the latest.
func (f Fault) end() time.Duration {
	end := f.At + f.For
	switch s := f.Step; {
	case s == nil:
	case s.Within == 0:
		end += 24 * time.Hour // it may strike as late as the phase lasts
	default:
		end += s.Within + s.After
	}
	if f.Step != nil && f.Step.Disk != "" {
		end += writeWait
	}
	return end
}

func (s *Step) nth() int { return max(1, s.Nth) }

// side is whom a fault at a step hits.
func (f Fault) side() Side {
	switch {
	case f.Step.On != "":
		return f.Step.On
	case f.Form == "link":
		return Between
	}
	return Sender
}

// String is the step as a person says it: "at the 2nd adopt, 5ms later".
func (s *Step) String() string {
	what := s.Name
	switch {
	case s.Explores():
		what = fmt.Sprintf("the %s %s sort", ordinal(s.nth()), s.Name)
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

// Called is s waiting for the step of that name, where it was to be one of many sorts: the first, since only the first of each
// counts there.
func (s *Step) Called(name string) *Step {
	if !s.Explores() {
		return s
	}
	called := *s
	called.Name, called.Nth = name, 1
	return &called
}

// known is s with the name that the ground has for its step, however it was written: "Adopt" for "adopt".
func (s *Step) known(g Ground) *Step {
	if s == nil {
		return nil
	}
	plain := func(name string) string {
		return strings.ToLower(strings.NewReplacer("_", "", "-", "", " ", "").Replace(name))
	}
	for _, name := range append(sorts(), g.Steps...) {
		if name != s.Name && plain(name) == plain(s.Name) && !slices.Contains(g.Steps, s.Name) {
			known := *s
			known.Name = name
			return &known
		}
	}
	return s
}

// possibleAt says what is wrong with the step of a fault that a person wrote.
func (f Fault) possibleAt(g Ground) error {
	s := f.Step
	names := append(sorts(), g.Steps...)
	switch {
	case !slices.Contains(names, s.Name):
		return fmt.Errorf("there is no step %q: use one of %s", s.Name, strings.Join(names, ", "))
	case s.Nth < 0 || s.After < 0 || s.Within < 0 || s.Pick < 0:
		return errors.New(`"nth", "after", "within" and "pick" of a step may not be negative`)
	case s.On != "" && !slices.Contains(sides, s.On):
		return fmt.Errorf("a step has no %q: use one of %v", s.On, sides)
	case s.Disk != "" && !slices.Contains(nodes.Writes, s.Disk):
		return fmt.Errorf("a disk does no %q: use one of %v", s.Disk, nodes.Writes)
	}
	if names := g.operations(f.Kind); f.aimless() && len(names) > 0 && !slices.Contains(names, f.Form) {
		return fmt.Errorf("there is no operation %q: use one of [%s]", f.Form, strings.Join(names, ", "))
	}
	if k, _ := Find(f.Kind); f.aimless() && k.Links == nil && (f.side() == Between || f.side() == Others) {
		return fmt.Errorf("%s harms no links: use sender or receiver", f.Kind)
	}
	return nil
}

// supposed is f as it would hit some members, so that it can be checked before any step has been taken.
func (f Fault) supposed(g Ground) (aimed Fault, why string) {
	why = "there is nobody to hit"
	links := mesh(g)
	if ids := g.Topology.IDs(); g.Services != nil && len(ids) > 0 { // an event has one side
		links = []nodes.Link{{From: ids[0], To: ids[0]}}
	}
	for _, l := range links {
		if aimed, why = f.aimed(g, Taken{Name: f.Step.Name, From: l.From, To: l.To}); why == "" {
			return aimed, ""
		}
	}
	return f, why
}

// aimed is what becomes of f once its step has been taken: a fault that names whom it hits. why says why it hits nobody.
func (f Fault) aimed(g Ground, t Taken) (aimed Fault, why string) {
	s, side := f.Step, f.side()
	free := f.aimless()
	f.Step = nil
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
			if o.Kind == f.Kind && o.Name == f.Form {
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
		f.Links = f.meant(g)
		if side == Others {
			f.Links = only(f.Links, func(l nodes.Link) bool { return l.From != t.From && l.To != t.From })
		}
	}
	return f, ""
}

// writeWait is how long a fault waits for the disk of the member that it hits to do something.
const writeWait = time.Second

// await strikes with a as soon as its step has been taken.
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
						strike() // in the middle of what that member does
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

// counts says whether f waits for this step. met are the sorts that it has counted so far.
func (f Fault) counts(t Taken, met map[string]bool) bool {
	if t.Name == f.Step.Name {
		return true
	}
	between := t.From != t.To && t.From != nodes.Clients && t.To != nodes.Clients
	if met[t.Name] || !between && f.aimless() && (f.side() == Between || f.side() == Others) {
		return false
	}
	return f.Step.Name == AnyStep || t.Rare && (f.Step.Name == RareStep || f.Step.Name == RareMessage && between)
}
