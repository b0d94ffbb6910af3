package labstest

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// This file derives the possible wrong replies from passing runs, and judges a run with them.

// A lie is one kind of wrong reply: a wrong value of a field, or a wrong type.
type lie struct {
	request string // the type of the requests; "" for a field that is omitted for all of them
	what    string // the rest of the name; see [Trial.Replies]
	edits   []edit
}

func (l *lie) name() string { return strings.TrimSpace(l.request + " " + l.what) }

// An edit writes a lie into some replies of one run.
type edit struct {
	run *passingRun
	ops []int
	// reply returns the wrong reply, or nil to keep the true one. more selects one of two directions.
	reply func(truth any, more bool) any
}

// An exchange is a type of request with one type of reply.
type exchange struct{ request, reply string }

// A passingRun is a run in the form that checkers see, with an index of its replies.
type passingRun struct {
	lab     labs.Lab
	foreign bool
	history *history.History
	checks  []labs.Guarantee    // those that the engine runs and that count for the verdict
	replies map[exchange]*field // the field set has all operations of the exchange
}

func typeName(body any) string { return wire.Snake(reflect.TypeOf(body).Name()) }

func newPassingRun(lab labs.Lab, run *labs.Run, types shapes) *passingRun {
	p := &passingRun{lab: lab, foreign: run.Traits().Foreign, replies: map[exchange]*field{}}
	// Judging the run with checkers that only record their calls shows which checks apply, and to which history.
	var spies []labs.Guarantee
	for _, j := range run.Judged {
		spy := j.Guarantee
		spy.Checker = checker.Func(func(h *history.History) history.Result {
			known := slices.ContainsFunc(p.checks, func(g labs.Guarantee) bool { return g.ID == j.ID })
			if !known && j.Tier != labs.TierAdvisory {
				p.checks = append(p.checks, j.Guarantee)
			}
			p.history = h
			return history.Passed("not checked")
		})
		spies = append(spies, spy)
	}
	again := *run
	again.Judge(withGuarantees(lab, spies))
	if p.history == nil {
		return p
	}
	for i, op := range p.history.Ops {
		if reflect.ValueOf(op.Out).Kind() != reflect.Struct {
			continue
		}
		x := exchange{typeName(op.In), typeName(op.Out)}
		if p.replies[x] == nil {
			p.replies[x] = &field{}
		}
		p.replies[x].set = append(p.replies[x].set, i)
		if _, isError := op.Out.(wire.Error); !isError {
			types.recordMembers(p.replies[x], reflect.ValueOf(op.Out), i)
		}
	}
	for _, f := range p.replies {
		if isShared(p.history.Ops[f.set[0]].Out) {
			maps.DeleteFunc(f.inner, func(name string, inner *field) bool {
				return name == "why" || len(inner.set) == 0
			})
		}
	}
	return p
}

// isShared reports whether all designs share the type of a reply. A design need not check the explanations in such
// replies, which are for people, or the fields that it does not use.
func isShared(reply any) bool {
	return reflect.TypeOf(reply).PkgPath() == reflect.TypeFor[replicated.Done]().PkgPath()
}

func (p *passingRun) exchanges() []exchange {
	return slices.SortedFunc(maps.Keys(p.replies), func(a, b exchange) int {
		return strings.Compare(a.request+" "+a.reply, b.request+" "+b.reply)
	})
}

// outcome classifies a reply as the engine does.
func (p *passingRun) outcome(request, reply any) history.Outcome {
	e, isError := reply.(wire.Error)
	switch {
	case !isError:
		return p.lab.Outcome(request, reply)
	case p.lab.Refusal != nil:
		return p.lab.Refusal(request, e)
	case e.Code.Definite():
		return history.Failed
	}
	return history.Unknown
}

// A catalog collects the lies about the replies of several runs.
type catalog struct {
	types  shapes
	byName map[string]*lie
	isSet  map[string]bool // by lie.what: some reply has that value
}

// liesAbout returns all lies about the replies of the runs, sorted by name.
func liesAbout(runs []*passingRun, types shapes) (lies []*lie) {
	c := catalog{types: types, byName: map[string]*lie{}, isSet: map[string]bool{}}
	for _, p := range runs {
		for _, x := range p.exchanges() {
			c.addFields(p, x, p.replies[x], nil)
			c.addTypes(p, x, runs)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.byName)) {
		l := c.byName[name]
		flag, setsFlag := strings.CutSuffix(l.what, "=true")
		switch {
		case l.request == "" && (c.isSet[l.what] || c.isSet[flag+"=false"]):
		case l.request != "" && setsFlag && c.byName[l.request+" "+flag+"=false"] == nil:
		default:
			lies = append(lies, l)
		}
	}
	return lies
}

func (c catalog) add(request, what string, e edit) {
	if len(e.ops) == 0 {
		return
	}
	l := &lie{request: request, what: what}
	if c.byName[l.name()] == nil {
		c.byName[l.name()] = l
	}
	l = c.byName[l.name()]
	l.edits = append(l.edits, e)
}

// addFields adds the lies about the fields inside f, which is at the given path in the replies of x.
func (c catalog) addFields(p *passingRun, x exchange, f *field, path []string) {
	for _, step := range slices.Sorted(maps.Keys(f.inner)) {
		inner, path := f.inner[step], append(slices.Clip(path), step)
		editing := func(ops []int, empty bool) edit {
			return edit{run: p, ops: ops, reply: func(truth any, more bool) any {
				v := c.types.rewrite(reflect.ValueOf(truth), path, func(v reflect.Value) (none reflect.Value) {
					switch {
					case isEmpty(v) != empty:
						return none
					case empty:
						return c.types.invented(v.Type(), inner.enum, 3)
					}
					return inner.wrong(v, more)
				})
				if !v.IsValid() {
					return nil
				}
				return v.Interface()
			}}
		}
		set := x.reply + strings.ReplaceAll("."+strings.Join(path, "."), "."+elements, elements)
		omitted := set
		if inner.kind == reflect.Bool { // a flag can be wrong in two ways, which need different checks
			set, omitted = set+"=false", set+"=true"
			c.add(x.request, omitted, editing(inner.omitted, true))
		}
		c.add("", omitted, editing(inner.omitted, true))
		c.isSet[set] = c.isSet[set] || len(inner.set) > 0
		if inner.kind != reflect.Struct {
			c.add(x.request, set, editing(inner.set, false))
		}
		c.addFields(p, x, inner, path)
	}
}

// isFinal reports whether a reply decides its request. A node may always leave the outcome open, or ask for a retry.
func isFinal(reply any, outcome history.Outcome) bool {
	switch reply.(type) {
	case replicated.NotNow, replicated.NotYet:
		return false
	}
	return outcome != history.Unknown && !judging.Transient(&history.Op{Out: reply})
}

// addTypes adds the lies that replace a final reply of x by a final reply of another type.
func (c catalog) addTypes(p *passingRun, x exchange, runs []*passingRun) {
	ops := slices.DeleteFunc(slices.Clone(p.replies[x].set), func(i int) bool {
		return !isFinal(p.history.Ops[i].Out, p.history.Ops[i].Outcome)
	})
	if len(ops) == 0 {
		return
	}
	request := p.history.Ops[ops[0]].In
	examples := map[string]any{} // by type; a real reply replaces the example of the protocol
	for _, e := range p.lab.Protocol {
		for _, reply := range e.Replies {
			if typeName(e.Request) == x.request {
				examples[typeName(reply)] = reply
			}
		}
	}
	for _, run := range append(slices.Clip(runs), p) {
		for other, f := range run.replies {
			if other.request == x.request {
				examples[other.reply] = run.history.Ops[f.set[0]].Out
			}
		}
	}
	for name, reply := range examples {
		if name != x.reply && isFinal(reply, p.outcome(request, reply)) {
			c.add(x.request, "as "+name, edit{run: p, ops: ops, reply: func(any, bool) any { return reply }})
		}
	}
}

// with returns a copy of the run's history that has the given lies, or nil if they change nothing. It also reports
// whether a wrong reply breaks a rule of the protocol that the engine enforces. Every third reply stays true, so that
// the replies also contradict each other.
func (p *passingRun) with(lies []*lie, more bool) (h *history.History, breaksProtocol bool) {
	spared := 1
	if more {
		spared = 2
	}
	for _, l := range lies {
		for _, e := range l.edits {
			for n, i := range e.ops {
				if e.run != p || n%3 == spared {
					continue
				}
				if h == nil {
					h = new(*p.history)
					h.Ops, h.Brief, h.Confirm = slices.Clone(h.Ops), true, nil
				}
				breaksProtocol = p.tell(&h.Ops[i], e.reply(h.Ops[i].Out, more)) || breaksProtocol
			}
		}
	}
	return h, breaksProtocol
}

// tell replaces the reply to op, unless reply is nil. It reports whether the engine would reject the reply.
func (p *passingRun) tell(op *history.Op, reply any) (rejected bool) {
	if reply == nil {
		return false
	}
	if outcome := p.outcome(op.In, reply); outcome != p.outcome(op.In, op.Out) {
		op.Outcome = outcome
	}
	op.Out = reply
	return p.foreign && !p.lab.Replies.Judged && slices.ContainsFunc(p.lab.Protocol, func(e labs.Endpoint) bool {
		return e.Check != nil && reflect.TypeOf(e.Request) == reflect.TypeOf(op.In) && e.Check(op.In, reply) != nil
	})
}
