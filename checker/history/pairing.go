package history

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"
)

// A running value records an operation whose completion has not been read yet.
type running struct {
	Op
	beside bool // its key was a separate field, which its completion may omit
}

// A process tracks the operations that one Jepsen process has in progress.
type process struct {
	name    string
	last    *running      // the latest operation in progress; nil if there is none
	waiting []*running    // earlier operations that are still in progress
	ended   time.Duration // when its last completed operation returned; 0 if unknown
}

// An uninvoked is a completion without an invocation.
type uninvoked struct {
	index  int // of its operation
	at     SyntaxError
	origin *Origin
}

// soleProcess is the name of the client of a history whose events have no process.
const soleProcess = "0"

// A pairing combines events into operations.
type pairing struct {
	order   Order
	yield   func(Op, error) bool
	stopped bool // yield returned false

	numbered map[int64]*process
	named    map[string]*process
	nameless *jepsenEvent // the first event of an operation without a process; nil if there was none
	told     bool         // some event had a process
	calls    int
	alone    map[string]uninvoked // by function, its last completion without an invocation
	free     []*running           // yielded operations, for reuse

	now      time.Duration
	previous stamp // of the latest event that has a time
	epoch    int64 // subtracted from dates, so that times count from the start of the history
	seconds  bool  // times are sorted, and are seconds with fractions
	clock    clockCheck

	untimed     bool     // an event has no time
	index       int64    // of the latest event that has an index
	latest      *process // of the latest event
	interleaved bool     // an event of another process stands between an invocation and its completion
}

func newPairing(order Order, yield func(Op, error) bool) *pairing {
	return &pairing{
		order: order, yield: yield, numbered: map[int64]*process{}, named: map[string]*process{}, alone: map[string]uninvoked{},
	}
}

// run yields the operations that the events make up, and returns the first error.
func (p *pairing) run(sources []eventSource) error {
	feed := p.feedLines
	if p.order == ByTimes {
		feed = p.feedSorted
	}
	if err := feed(sources); err != nil || p.stopped {
		return err
	}
	switch o := sources[0].origin; {
	case p.order == ByTimes:
		o.assume(assumeOneClock)
	case p.order == ByLines && p.clock.timed:
		o.assume("line order is real-time order, and the times are ignored")
	case p.untimed && len(p.named) > 1:
		o.assume("line order is real-time order, since events have no times")
		fallthrough
	default:
		if err := p.clock.verdict(o, p.interleaved); err != nil {
			return o.Wrap(err)
		}
	}
	var open []*running
	for _, by := range p.named {
		if by.last != nil {
			open = append(append(open, by.last), by.waiting...)
		}
	}
	slices.SortFunc(open, func(a, b *running) int { return cmp.Compare(a.Index, b.Index) })
	for _, op := range open {
		in := op.In.(Jepsen)
		// As two operations with open ends, the halves of one operation could hide a violation.
		if other, is := p.alone[in.F]; is && other.index > op.Index {
			return other.origin.refuse(other.at, fmt.Sprintf("an invocation for this completion, or the process %s, whose "+
				"invocation in line %d never completes", op.Client, in.Line))
		}
		in.Origin.note(unfinished, int(in.Line))
		op.Return = p.now
		if !p.yield(op.Op, nil) {
			break
		}
	}
	return nil
}

func (p *pairing) feedLines(sources []eventSource) error {
	n := 0
	for _, src := range sources {
		for ; !p.stopped; n++ {
			e, err := src.next()
			if err == io.EOF {
				break
			}
			if err != nil {
				return src.origin.Wrap(err)
			}
			e.origin, e.indexed = src.origin, e.indexed && len(sources) == 1
			if err := p.event(&e, n); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *pairing) feedSorted(sources []eventSource) error {
	all, err := sortByTime(sources)
	if err != nil {
		return err
	}
	const longest = 1e9 // seconds that a time.Duration holds easily
	p.seconds = slices.ContainsFunc(all, func(e placed) bool { return e.time.fraction != 0 }) &&
		all[len(all)-1].time.since(all[0].time) < longest
	for i := 0; i < len(all) && !p.stopped; i++ {
		if err := p.event(&all[i].jepsenEvent, all[i].n); err != nil {
			return err
		}
	}
	return nil
}

// tick advances p.now to the time of e. If events are ordered by line, each event is later than the previous event. If
// they are ordered by timestamp, events with equal timestamps are simultaneous.
func (p *pairing) tick(e *jepsenEvent) error {
	t := e.time
	if t.hasUnit {
		e.origin.all.unitTimes = true
	} else if !t.known() || t.compare(stamp{}) != 0 { // 0 is the same time in every unit
		e.origin.all.bareTimes = true
	}
	switch {
	case !t.known() && (t.form == noStamp || p.order == ByLines):
		if e.indexed && e.index < p.index {
			if p.order != ByLines {
				return e.origin.refuse(e.at, "an index no lower than the one before it: sort the events, or use --order lines")
			}
			e.origin.note(indexDecreases, e.at.Line)
		}
		if e.indexed {
			p.index = e.index
		}
		p.now, p.untimed = p.now+1, true
		return nil
	case !t.known():
		return e.origin.refuse(e.at, wantTime)
	case !p.previous.known():
		if t.form == dateStamp || p.seconds {
			p.epoch = t.whole
		}
	case t.form != p.previous.form && p.order != ByLines:
		return e.origin.refuse(e.at, wantSameForm)
	case p.order == ByTimes && t.compare(p.previous) == 0:
		return nil
	}
	at := time.Duration(t.whole - p.epoch)
	if p.seconds {
		at = at*time.Second + time.Duration(t.fraction)
	}
	if at > Endless/4*3 { // later events need room
		return e.origin.refuse(e.at, "a time below 6.9e18")
	}
	p.now, p.previous = max(p.now+1, at), t
	return nil
}

// body returns the request or reply of the n-th event.
func (e *jepsenEvent) body(n int) Jepsen {
	if e.indexed {
		n = int(e.index)
	}
	at := placeOf(e.at)
	return Jepsen{F: e.f, Value: e.value, Event: n, Line: at.line, Col: at.column, More: e.more, Origin: e.origin}
}

// begin creates an operation from its first event.
func (p *pairing) begin(by *process, e *jepsenEvent, n int, call time.Duration) *running {
	if len(p.free) == 0 {
		p.free = append(p.free, new(running))
	}
	op := p.free[len(p.free)-1]
	p.free = p.free[:len(p.free)-1]
	in := e.body(n)
	in.Uninvoked = e.kind != "invoke"
	*op = running{Op{Index: p.calls, Client: by.name, In: in, Call: call, Outcome: Unknown, Phase: Safety}, e.key.Kind != Nil}
	p.calls++
	return op
}

// event processes the n-th event. If the event completes an operation, it yields that operation.
func (p *pairing) event(e *jepsenEvent, n int) error {
	by, err := p.process(e)
	if by == nil || err != nil {
		return err
	}
	if err := p.tick(e); err != nil {
		return err
	}
	if e.time.known() {
		p.clock.add(e, e.kind != "invoke" && by.last == nil)
	}
	beside, follows := e.key.Kind != Nil, p.latest == by
	p.latest = by
	if beside {
		e.value = pairOf(e.key, e.value)
	}
	if e.kind == "invoke" {
		if by.last != nil {
			by.waiting = append(by.waiting, by.last)
			e.origin.note(overlapping, e.at.Line)
		}
		by.last = p.begin(by, e, n, p.now)
		return nil
	}
	op := by.last
	p.interleaved = p.interleaved || op != nil && !follows
	switch {
	case op == nil:
		op = p.begin(by, e, n, by.ended)
		p.alone[e.f] = uninvoked{op.Index, e.at, e.origin}
	case len(by.waiting) == 0:
		by.last = nil
	default:
		op = by.choose(e)
	}
	if op.beside && !beside {
		e.value = pairOf(op.In.(Jepsen).Value.list[0], e.value)
	}
	op.Return, by.ended = p.now, p.now
	switch e.kind {
	case "ok":
		op.Outcome, op.Out = OK, e.body(n)
	case "fail":
		op.Outcome, op.Out = Failed, e.body(n)
	case "info":
		by.ended = 0 // it may take effect at any later time
		if e.value.Kind != Nil || e.f != "" && e.f != op.In.(Jepsen).F {
			op.Out = e.body(n)
		}
	}
	p.stopped = !p.yield(op.Op, nil)
	*op = running{}
	p.free = append(p.free, op)
	return nil
}

// client returns the name of an event's process, or "" if the event names no process. For a nemesis event or a log
// line, it returns false and notes that the event was skipped.
func (e *jepsenEvent) client() (name string, is bool) {
	switch {
	case e.kind == "log" || e.kind == "sleep":
		e.origin.note(logSkipped, e.at.Line)
		return "", false
	case e.process.Kind == Nil:
		return "", true
	case e.process.Kind == Int:
		return strconv.FormatInt(e.process.n, 10), true
	case e.process.Kind != Text:
		return e.process.String(), true
	case e.process.text == "nemesis" || e.process.text == ":nemesis":
		e.origin.note(nemesisSkipped, e.at.Line)
		return "", false
	}
	return e.process.text, true
}

// process returns the process of an event, or nil if the event does not belong to a client.
func (p *pairing) process(e *jepsenEvent) (*process, error) {
	number, whole := e.process.Int()
	if whole && e.kind != "log" && e.kind != "sleep" {
		if by := p.numbered[number]; by != nil {
			return by, nil
		}
	}
	name, client := e.client()
	if !client {
		return nil, nil
	}
	by := p.named[name]
	const want = `a process, since other lines have one`
	switch {
	case name != "" && p.nameless != nil:
		return nil, p.nameless.origin.refuse(p.nameless.at, want)
	case name != "":
		p.told = true
	case e.kind == "info" && (by == nil || by.last == nil || by.last.In.(Jepsen).F != e.f):
		e.origin.note(logSkipped, e.at.Line)
		return nil, nil
	case p.told:
		return nil, e.origin.refuse(e.at, want)
	case e.kind == "invoke" && by != nil && by.last != nil:
		return nil, e.origin.refuse(e.at, "a process, since the operation before this one has not ended")
	case p.nameless == nil:
		p.nameless = &jepsenEvent{at: e.at, origin: e.origin}
		e.origin.assume("all events belong to one client, since they have no process")
	}
	if by == nil {
		by = &process{name: cmp.Or(name, soleProcess)}
		p.named[name] = by
	}
	if whole {
		p.numbered[number] = by
	}
	return by, nil
}

// choose removes and returns the operation that a completion belongs to, when the process has several in progress.
func (by *process) choose(e *jepsenEvent) *running {
	all := append(by.waiting, by.last)
	at := len(all) - 1
	for i := at; i >= 0; i-- {
		if in := all[i].In.(Jepsen); in.F == e.f && in.Value.completes(e.value) {
			at = i
			break
		}
	}
	op := all[at]
	all = slices.Delete(all, at, at+1)
	by.last, by.waiting = all[len(all)-1], all[:len(all)-1]
	return op
}

// completes reports whether out can be the completion value of an invocation with value v. They may differ only where v is
// nil.
func (v Value) completes(out Value) bool {
	switch {
	case v.Kind == Nil:
		return true
	case v.Kind == Map || v.Kind == List && v.n == formSet: // in any order
		return v.String() == out.String()
	case v.Kind == List:
		asked, told := v.items(), out.items()
		return out.Kind == List && slices.EqualFunc(asked, told, Value.completes)
	case v.Kind != out.Kind || v.n != out.n || v.text != out.text:
		return false
	}
	return true
}
