package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
)

// Custom is the kind of all user-defined faults. The form of such a fault is its name in Services.Faults. [Find] knows
// this kind, but [Kinds] omits it, because only systems defined by a compose file have such faults.
const Custom = "custom"

// An Action is one step of a user-defined fault: a built-in fault, a command, or a call of a function of the client. An
// action starts when the previous one has been injected, has exited or has returned.
type Action struct {
	After time.Duration // the earliest start, counted from the start of the whole fault
	On    []string      // services, roles, Any, Follower, or Leader for the service that led when the whole fault started

	Fault     string        // a spec
	For       time.Duration // 0: until the whole fault is healed
	Permanent bool          // the built-in fault is never healed; implies Once

	Exec []string // a program and its arguments
	Undo []string // runs when the whole fault is healed
	User string   // runs Exec and Undo; "": the service's user

	Call     string        // a function of the client, which gets the service
	UndoCall string        // is called from when the whole fault is healed until it succeeds
	Timeout  time.Duration // of Call and UndoCall; 0: 5 s

	Once bool // a run has the whole fault at most once
}

// Commands is implemented by a cluster that can run commands on its nodes.
type Commands interface {
	// Command starts a program and returns immediately. The error of a program that fails includes its output.
	// If block is false, result reports done only if the program has exited. If block is true, result waits for the exit.
	Command(id nodes.ID, user string, argv []string) (result func(block bool) (done bool, err error))
}

// commandPoll is how often a user-defined fault checks whether its commands have exited.
const commandPoll = 10 * time.Millisecond

func custom() Kind {
	return Kind{
		Name:   Custom,
		About:  "a user-defined sequence of faults and commands",
		Open:   true,
		Works:  anywhere,
		Check:  needForm,
		Draw:   drawCustom,
		Inject: injectCustom,
	}
}

// drawCustom generates the user-defined fault with the given name. If an action needs the leader, the fault's role is
// [Leader] or [Follower]. Otherwise the fault's nodes are the service picked at random for [Any], followed by the
// services that the actions name.
func drawCustom(r *rand.Rand, g Ground, name string) Fault {
	f := Fault{Kind: Custom, Form: name}
	switch {
	case !g.policy().OwnFaults:
		return Fault{}
	case g.needsLeader(name):
		f.Role = Leader
		return f
	case g.names(name, Follower):
		f.Role = Follower
		return f
	}
	for _, a := range g.services().Faults[name] {
		for _, word := range slices.Concat(a.On, splitSpec(a.Fault)[1:]) {
			t, _ := g.target(word) // a form or an option is an empty target
			f.Nodes = g.union(f.Nodes, t.ids)
		}
	}
	if g.names(name, Any) {
		f.Nodes = merged([]nodes.ID{g.pickService(r, "")}, f.Nodes)
	}
	return f
}

// usualLength returns the default duration of a user-defined fault. The parameter open is the duration to assume for an
// action that specifies none.
func usualLength(actions []Action, open time.Duration) (length time.Duration) {
	start := time.Duration(0)
	for _, a := range actions {
		start = max(start, a.After)
		switch lasts := a.duration(); {
		case a.Permanent || a.Fault == "" && len(a.Undo) == 0 && a.UndoCall == "":
			length = max(length, start+min(open, time.Second))
		case lasts > 0:
			length = max(length, start+lasts)
		default:
			length = max(length, start+open)
		}
	}
	return length
}

// duration returns the duration of a built-in fault, from Action.For or from the option for=; 0 if it has none.
func (a Action) duration() time.Duration {
	for _, word := range splitSpec(a.Fault) {
		if text, ok := strings.CutPrefix(word, nameFor+"="); ok && a.For == 0 {
			d, _ := time.ParseDuration(text) // Ground.checkCustom reports an invalid one
			return d
		}
	}
	return a.For
}

// spec returns the spec of a built-in fault with the action's services as its target.
func (a Action) spec() string {
	if len(a.On) == 0 {
		return a.Fault
	}
	return strings.Join(slices.Insert(splitSpec(a.Fault), 1, strings.Join(a.On, "+")), ":")
}

// checkCustom returns an error if a user-defined fault is unknown, is too short for its steps, or has an invalid step.
func (g Ground) checkCustom(f Fault) error {
	if _, known := g.services().Faults[f.Form]; !known {
		return fmt.Errorf("x-lab.faults has no fault %q", f.Form)
	}
	if err := g.checkPick(f.Form); err != nil {
		return err
	}
	for i, a := range g.actions(f.Form, "") {
		err := g.checkAction(a)
		if err == nil && f.For > 0 && f.For <= a.After {
			err = fmt.Errorf("it starts after %s, but the whole fault lasts only %s", a.After, f.For)
		}
		if err != nil {
			return fmt.Errorf("action %d: %w", i+1, err)
		}
	}
	return nil
}

func (g Ground) checkAction(a Action) error {
	if a.Fault == "" {
		for _, name := range a.On {
			if _, err := g.target(name); err != nil && !g.isName(name) { // a command may run in a spared service
				return err
			}
		}
		return nil
	}
	if k, _, err := g.parse(a.spec()); err != nil {
		return err
	} else if k.Name == Custom {
		return errors.New("an action cannot be another user-defined fault: repeat its actions")
	} else if k.set.apply(Fault{}).Step != nil {
		return errors.New("an action cannot wait for an event: let the whole fault wait, with the option at=EVENT")
	}
	_, _, err := g.Parse(a.spec())
	return err
}

// customRefused returns why the cluster cannot inject a step of a user-defined fault, or "" if it can inject all.
func (g Ground) customRefused(cluster any, f Fault) string {
	for i, a := range g.actions(f.Form, "") {
		why := ""
		if a.Fault != "" {
			_, why = g.drawAction(f.generator(), cluster, a)
		} else if a.Call != "" {
			for _, function := range []string{a.UndoCall, a.Call} {
				if function != "" && !slices.Contains(g.services().Functions, function) {
					why = "the client does not define " + function + "(node)"
				}
			}
		} else if !has[Commands](cluster) {
			why = "this runtime cannot run commands"
		}
		if why != "" {
			return fmt.Sprintf("action %d: %s", i+1, why)
		}
	}
	return ""
}

// drawAction generates the built-in fault of an action. The fault may leave a consensus group without a majority,
// because the user wrote the action explicitly.
func (g Ground) drawAction(r *rand.Rand, cluster any, a Action) (f Fault, why string) {
	k, form, err := g.Parse(a.spec())
	if err != nil {
		return f, err.Error()
	}
	g.Beyond = g.Beyond || k.targeted || form != ""
	return (&deck{g: g, cluster: cluster}).pick(r, k, form)
}

// A sequence holds the state of a user-defined fault while its actions are being executed.
type sequence struct {
	t       Target
	fault   Fault
	r       *rand.Rand
	start   time.Duration
	leaders []nodes.ID

	actions []Action
	next    int                              // index of the action that starts next
	planned time.Duration                    // when the previous action was to start, from the start of the whole fault
	running []func(block bool) (bool, error) // the commands of the previous action that have not exited

	heals     []func(context.Context) error // in the order of injection
	permanent []func(context.Context) error // called only if a step fails
	timed     []timedHeal
	stops     []func() bool // Strike.unfinished of the graceful stops that last as long as the whole fault
	healing   bool
	strike    Strike
}

// A timedHeal ends an action that has a duration.
type timedHeal struct {
	due  time.Duration // from the start of the whole fault, if no action is late
	heal func(context.Context) error
}

func injectCustom(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	leader, picked, why := t.leaderAndPicked(f)
	if why != "" {
		return noHeal, Strike{Why: why}, nil
	}
	s := &sequence{t: t.holding(), fault: f, r: f.generator(), start: t.Now(), actions: t.Ground.actions(f.Form, picked)}
	if leader != "" {
		s.leaders, s.strike.Nodes = []nodes.ID{leader}, []nodes.ID{leader}
		s.t.Resolve = func(string) []nodes.ID { return s.leaders }
	}
	if picked != "" {
		s.strike.Nodes = append(s.strike.Nodes, picked)
	}
	s.advance(ctx, false)
	w := s.strike
	w.late = func(w *Strike) { *w = s.strike }
	w.unfinished = func() bool {
		return slices.ContainsFunc(s.stops, func(unfinished func() bool) bool { return unfinished() })
	}
	return s.heal, w, nil
}

// advance starts the actions that are due. If block is true, it runs all remaining actions and waits for their commands.
func (s *sequence) advance(ctx context.Context, block bool) {
	later := func(d time.Duration) {
		s.t.After(d, func() {
			if !s.healing {
				s.advance(ctx, false)
			}
		})
	}
	for {
		for ; len(s.running) > 0; s.running = s.running[1:] {
			done, err := s.running[0](block)
			if !done {
				later(commandPoll)
				return
			}
			s.fail(s.next, err)
		}
		if s.strike.Failed || s.next == len(s.actions) {
			return
		}
		a := s.actions[s.next]
		if wait := s.start + a.After - s.t.Now(); wait > 0 && !block {
			later(wait)
			return
		}
		s.planned = max(s.planned, a.After)
		for _, earlier := range s.timed { // on a slow machine, its timer may come after this action's
			if earlier.due <= s.planned {
				earlier.heal(ctx)
			}
		}
		switch s.next++; {
		case a.Call != "":
			s.call(a)
		case a.Fault == "":
			s.exec(a)
		default:
			s.fail(s.next, s.inject(ctx, a))
		}
	}
}

// fail records the first error of an action, whose number counts from 1. It does nothing if err is nil. The text says
// "step" because saved fault windows have that word.
func (s *sequence) fail(step int, err error) {
	if err != nil && !s.strike.Failed {
		s.strike.Failed, s.strike.Took, s.strike.Why = true, false, fmt.Sprintf("step %d: %v", step, err)
	}
}

// services returns the services in which an action runs its command, or for which it calls its function.
func (s *sequence) services(a Action) (ids []nodes.ID) {
	g := s.t.Ground
	for _, name := range a.On {
		switch role := g.services().Roles[name]; {
		case role != nil:
			ids = merged(ids, role)
		case g.isName(name):
			ids = merged(ids, []nodes.ID{nodes.ID(name)})
		default:
			ids = merged(ids, s.leaders)
		}
	}
	return ids
}

// exec starts the command of an action in all of its services.
func (s *sequence) exec(a Action) {
	ids, step, cluster := s.services(a), s.next, s.t.Cluster.(Commands)
	s.strike.Nodes, s.strike.Took = merged(s.strike.Nodes, ids), true
	for _, id := range ids {
		if len(a.Exec) > 0 {
			s.running = append(s.running, cluster.Command(id, a.User, a.Exec))
		}
		if len(a.Undo) == 0 {
			continue
		}
		undone := false
		s.heals = append(s.heals, func(context.Context) error {
			if !undone {
				undone = true
				if _, err := cluster.Command(id, a.User, a.Undo)(true); err != nil {
					s.fail(step, fmt.Errorf("undo: %w", err))
				}
			}
			return nil
		})
	}
}

// inject injects the built-in fault of an action.
func (s *sequence) inject(ctx context.Context, a Action) error {
	f, why := s.t.Ground.drawAction(s.r, s.t.Cluster, a)
	if why != "" {
		return errors.New(why)
	}
	f.At, f.For = s.fault.At, cmp.Or(a.duration(), max(0, s.start+s.fault.For-s.t.Now()))
	k, _ := Find(f.Kind)
	undo, w, err := k.Inject(ctx, s.t, f)
	healed := undo == nil
	// The effect of these kinds is known only when they end.
	deferred := w.late != nil && !a.Permanent && slices.Contains([]string{httpFault.Name, halfOpen.Name, rollingRestart.Name}, f.Kind)
	heal := func(ctx context.Context) (err error) { // sequence.heal repeats a call that fails, and reports the error
		if !healed {
			err = undo(ctx)
			healed = err == nil
			if deferred {
				w.late(&w)
				s.strike.Down = merged(s.strike.Down, w.Down)
				s.strike.Took = s.strike.Took || w.Took
				s.strike.Why = cmp.Or(s.strike.Why, w.Why)
			}
		}
		return err
	}
	switch {
	case a.Permanent:
		s.permanent = append(s.permanent, heal)
		if len(w.Down)+len(w.Cuts) > 0 {
			s.strike.Permanent = merged(s.strike.Permanent, w.Nodes)
		}
	default:
		s.heals = append(s.heals, heal)
		if a.duration() == 0 && w.unfinished != nil {
			s.stops = append(s.stops, w.unfinished)
		}
		if a.duration() > 0 {
			s.timed = append(s.timed, timedHeal{s.planned + f.For, heal})
			s.t.After(f.For, func() { heal(ctx) })
		}
	}
	s.strike.Nodes, s.strike.Down = merged(s.strike.Nodes, w.Nodes), merged(s.strike.Down, w.Down)
	s.strike.Cuts, s.strike.Hurts = merged(s.strike.Cuts, w.Cuts), merged(s.strike.Hurts, w.Hurts)
	s.strike.Took = s.strike.Took || w.Took && !deferred
	if err == nil && len(w.Nodes)+len(w.Cuts)+len(w.Hurts) == 0 {
		err = errors.New(w.Why)
	}
	return err
}

// heal runs the remaining actions, because half of a failover is not the fault that the user defined. It then undoes the
// actions in reverse order.
func (s *sequence) heal(ctx context.Context) error {
	if !s.healing {
		s.healing = true
		s.advance(ctx, true)
	}
	var errs []error
	if s.strike.Failed {
		s.heals, s.permanent, s.strike.Permanent = append(s.heals, s.permanent...), nil, nil
	}
	for _, heal := range slices.Backward(s.heals) {
		errs = append(errs, heal(ctx))
	}
	return errors.Join(errs...)
}

// merged returns a followed by the elements of b that it lacks.
func merged[T comparable](a, b []T) []T {
	a = slices.Clip(a)
	for _, x := range b {
		if !slices.Contains(a, x) {
			a = append(a, x)
		}
	}
	return a
}
