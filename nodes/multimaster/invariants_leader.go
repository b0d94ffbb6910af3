package multimaster

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// What always holds of a leader, and of a range that changes hands: as in invariants.go.

func (m *machine) broken(format string, values ...any) {
	if m.bug == "" && (m.group == nil || !m.group.flipped) {
		panic(m.name + ": " + fmt.Sprintf(format, values...))
	}
}

// votes is how many votes a leader has given; 0 on a follower.
func (l *leader) votes() int {
	if l == nil {
		return 0
	}
	return l.voted
}

// checkAnswered panics if a coordinator would not hear of a part that it has asked for, and that does not wait.
func (l *leader) checkAnswered(c *command, before int) {
	if l != nil && l.voted == before && !l.waits(c.ID) {
		l.broken("a coordinator hears of each part that does not wait: of attempt %d of %v it does not", c.Attempt, c.ID)
	}
}

// checkCounted panics if a part that was refused does not end the attempt.
func (l *leader) checkCounted(d *drive, i int, v Vote) {
	if i >= 0 && !v.Yes && !d.decided {
		l.broken("an attempt ends when a part is refused: %d of %v goes on", v.Attempt, v.ID)
	}
}

// checkParts panics if the next attempt is driven in other ranges than the log has.
func (l *leader) checkParts(d *drive, r *record) {
	if !slices.Equal(d.parts, r.Parts) {
		l.broken("an attempt is made in the ranges that the log has: %v in %v, and not in %v", r.ID, r.Parts, d.parts)
	}
}

// checkQueried panics if a participant has waited too long, and is neither told the outcome nor is one about to be decided.
func (l *leader) checkQueried(q Query, sent int) {
	switch r := l.records[q.ID]; {
	case r == nil:
	case r.State == pending && r.Attempt <= q.Attempt:
		if !l.find(q.ID).decided {
			l.broken("who waits too long for a coordinator forces a decision: %v has none", q.ID)
		}
	case sent != 1:
		l.broken("who asks after an attempt that is over is told: of %d of %v nobody is", q.Attempt, q.ID)
	}
}

// times are what a drive counts in ticks.
func (d *drive) times() [4]int { return [...]int{d.age, d.ticks, d.quiet, d.backoff} }

// checkTimes panics if a coordinator does not count how long something takes.
func (l *leader) checkTimes(d *drive, before [4]int) {
	if now := d.times(); now != [...]int{before[0] + 1, before[1] + 1, before[2] + 1, before[3]} {
		l.broken("a coordinator counts how long a transaction takes: %v from %v to %v", d.r.ID, before, now)
	}
}

// checkDriven panics if a transaction is not driven on that has waited for as long as it may.
func (l *leader) checkDriven(d *drive, before [4]int) {
	switch {
	case before[3] == 1 && d.quiet > 0:
		l.broken("an attempt is made when its time has come: %d of %v is not", d.r.Attempt, d.r.ID)
	case d.backoff > 0 || d.late != nil:
	case d.r.State == pending && !d.decided && d.ticks >= resolveTicks:
		l.broken("a coordinator gives up on votes after %d ticks: on %v it does not", resolveTicks, d.r.ID)
	case !(d.r.State == pending && d.decided) && d.quiet >= resendTicks:
		l.broken("who is silent is asked again after %d ticks: about %v nobody is", resendTicks, d.r.ID)
	}
}

// checkDraining panics if a range gives out no locks for longer than it may.
func (l *leader) checkDraining() {
	if l.spreading < 0 {
		l.broken("a range is offered for a while after it was split off a hot one, and not else")
	}
	if l.draining == 0 {
		l.drained = 0
		return
	}
	if l.drained++; l.drained+l.draining != drainTicks {
		l.broken("a range that is to be split gives out no locks for %d ticks: it has given none for %d", drainTicks, l.drained)
	}
}

// checkHanding panics if a range that was given up is not being handed over.
func (g *group) checkHanding() {
	for _, name := range g.order {
		if m := g.ranges[name]; m.stage == sealed && !m.handing {
			m.broken("what was given up is handed over to %s: nobody does", m.target)
		}
	}
}

// checkFenced panics if a range is under an older epoch than the fence that was raised.
func (m *machine) checkFenced(c *command) {
	if m.epoch < c.Epoch {
		m.broken("a fence raises the epoch: to %d, and it is %d", c.Epoch, m.epoch)
	}
}

// checkOffered panics if a range is offered to a group that there is not.
func (l *leader) checkOffered(to string) {
	if l.layout.Group(to) == nil {
		l.broken("a range is offered to another group: %q is none", to)
	}
}

// checkHanded panics if something is left of a range that has another owner.
func (m *machine) checkHanded() {
	if m.stage != gone || len(m.store.cells)+len(m.records)+len(m.sessions)+len(m.queue) > 0 {
		m.broken("of a range that was handed over only its place is left: there are %d keys", len(m.store.cells))
	}
}

// checkResolved panics if a Prepare that comes late would not find its attempt over, or if marks or the session go back.
func (m *machine) checkResolved(c *command, before memory) {
	s := &m.sessions.Of(c.ID.Session).Answer
	if s.prepared < before.prepared || s.prepared == before.prepared && s.attempt < before.attempt {
		m.broken("a session goes on: %s was at attempt %d of %d, and is at %d of %d", c.ID.Session, before.attempt, before.prepared, s.attempt, s.prepared)
	}
	if s.prepared < c.ID.Number || s.prepared == c.ID.Number && s.attempt < c.Attempt || c.Commit && m.mark+1 < c.Mark {
		m.broken("what was resolved is over, and has its mark: attempt %d of %v at %d, where %d of %d was the last, at %d", c.Attempt, c.ID, c.Mark, s.attempt, s.prepared, m.mark)
	}
}

// checkAgain panics if the next attempt is not made in the ranges that it was decided for.
func (m *machine) checkAgain(r *record, c *command) {
	if !slices.Equal(r.Parts, c.Parts) {
		m.broken("the next attempt is made where it was decided: %v in %v, and not in %v", r.ID, c.Parts, r.Parts)
	}
}

// checkCount panics if nothing is said to hold something.
func (a *Aggregated) checkCount() {
	if a.Count == 0 && a.Sum != 0 {
		panic(fmt.Sprintf("what holds something is counted: integers come to %d, and there are none", a.Sum))
	}
}

// checkBusy panics if a leader with a transaction in hand would get no tick.
func (g *group) checkBusy() {
	if g.lead == nil {
		return
	}
	for _, name := range g.order {
		if l := g.ranges[name].lead; l != nil && len(l.drives)+len(l.prepared) > 0 && !g.Busy() {
			l.broken("a leader with work in hand is woken: this one is not")
		}
	}
}

// waiters are those at the leader of a group who wait for what one range would do, and all others.
type waiters struct{ its, others int }

func (m *machine) waiters(env nodes.Env) (n waiters) {
	m.group.lead.Late(env, 0, func(name string, _ *replicated.Waiter) any {
		if strings.HasPrefix(name, m.wait("")) && name != m.wait(moving) {
			n.its++
		} else {
			n.others++
		}
		return nil
	})
	return n
}

// checkResigned panics if somebody waits for a range that is not led here any more, or if others were sent away.
func (m *machine) checkResigned(env nodes.Env, before waiters) {
	if now := m.waiters(env); now.its > 0 || now.others < before.others {
		m.broken("who waits for a range that leaves is sent after it, and nobody else: %+v waited, and %+v do", before, now)
	}
}

// checkReady panics if a range is to be given up to a group that has not said that it is ready for it as it is.
func (l *leader) checkReady(answer any, epoch uint64) {
	if _, ready := answer.(Ready); !ready || l.epoch != epoch || l.machine.lead != l {
		l.broken("a range is given up to a group that is ready: that has said %v of epoch %d, and it is %d", answer, epoch, l.epoch)
	}
}

// checkHands panics if a range is handed over by a follower or twice at a time, or if nobody would be told where it went.
func (m *machine) checkHands() {
	if m.group.lead == nil || m.handing || !slices.Contains(m.elsewhere(), m.place()) {
		m.broken("a leader hands a range over, once at a time, and says where it went: this is led: %t, and says %v", m.group.lead != nil, m.elsewhere())
	}
}

// checkParted panics if a range that has been split still gives out no locks.
func (l *leader) checkParted() {
	if l.drained = 0; l.draining > 0 {
		l.broken("a range that has been split gives out locks again: this one will not for %d ticks", l.draining)
	}
}

// checkNewest panics if a node goes by what it knew of a range before.
func (m *machine) checkNewest(other *machine) {
	if other != nil && (m.epoch < other.epoch || m.epoch == other.epoch && m.stage != owned && other.stage == owned) {
		m.broken("a node goes by the newest that it knows of a range: by epoch %d, and it knows %d", m.epoch, other.epoch)
	}
}

// checkHeat panics if a second counts as hot that was not, or twice, or again after it has led to a split.
func (l *leader) checkHeat(before heat) {
	now := l.heat
	if now.since != before.since && now.seconds > 0 && (before.total < hotRate || now.seconds != before.seconds+1 || now.seconds >= hotFor && l.keyed) {
		l.broken("hot seconds in a row are counted: one with %d requests makes %d of %d", before.total, now.seconds, before.seconds)
	}
}

// checkRedirected panics if what went to the wrong member is not sent again at once.
func (g *group) checkRedirected(name string) {
	g.each(func(l *leader) {
		for _, d := range l.drives {
			if i := slices.Index(d.parts, name); i >= 0 && !d.done[i] && d.backoff == 0 && d.decided == (d.r.State != pending) && d.hops == 0 {
				l.broken("who hears where a range is asks there: about %v nobody asks %s", d.r.ID, name)
			}
		}
	})
}

// A resend is what a coordinator has last sent again.
type resend struct {
	attempt uint64
	state   state
}

// checkDoubted panics unless a coordinator doubts just those that are silent for the second time. The node had so many doubts before.
func (l *leader) checkDoubted(d *drive, before int) {
	now, silent := resend{d.r.Attempt, d.r.State}, 0
	for _, done := range d.done {
		if !done && now == d.last {
			silent++
		}
	}
	if doubted := l.n().groups.Doubts() - before; doubted != silent {
		l.broken("who is silent twice is doubted: about %v %d are silent, and %d doubted", d.r.ID, silent, doubted)
	}
	d.last = now
}

// checkAsks does so for a participant that asks after an outcome.
func (l *leader) checkAsks(p *part, before int) {
	if doubted := l.n().groups.Doubts() > before; doubted != (p.ticks >= resolveTicks+resendTicks) {
		l.broken("a coordinator that does not answer is doubted: after %d ticks that of %v is: %t", p.ticks, p.ID, doubted)
	}
}

// checkTold panics if a participant counts as told of a decision that has spoken of another attempt.
func (l *leader) checkTold(d *drive, v Resolved) {
	if d.r.State == pending || v.Attempt != d.r.Attempt {
		l.broken("a record is kept until all have its decision: %s has ended attempt %d of %v, which is at %d", v.Participant, v.Attempt, v.ID, d.r.Attempt)
	}
}

// checkDivided panics if a coordinator does not hear what was split off.
func (l *leader) checkDivided(sent int) {
	if sent != min(len(l.children), 1) {
		l.broken("who asks for keys that were split off hears where they are: %v is not told", l.children)
	}
}

// checkGives panics if a range that is to be split gives out locks to others.
func (l *leader) checkGives(c *command) {
	if l.draining > 0 && l.find(c.ID) == nil {
		l.broken("a range that is to be split gives out no locks: %v is to get some", c.ID)
	}
}

// checkSplits panics if a range is to be split while something is under way in it, outside its keys, or under another epoch than the next.
func (m *machine) checkSplits(c *command) {
	if len(m.locks)+len(m.queue) > 0 || c.Epoch != m.epoch+1 || !m.holds(c.To) {
		m.broken("a range is split when it is idle: at %s under epoch %d it has %d locks, and epoch %d", c.To, c.Epoch, len(m.locks), m.epoch)
	}
}

// checkAnswers panics if an offer that was answered stands in the way of the next.
func (l *leader) checkAnswers() {
	if l.offered {
		l.broken("an offer ends with its answer: this one goes on")
	}
}

// checkOnce panics unless somebody was answered, once.
func checkOnce(env *replicated.Counted) {
	if env.Sent != 1 {
		panic(fmt.Sprintf("who asks is answered once: %s is %d times", env.To, env.Sent))
	}
}

// answering returns then, and panics unless that answers a client.
func answering(client nodes.ID, then func(nodes.Env, any)) func(nodes.Env, any) {
	return func(env nodes.Env, answer any) {
		counted := &replicated.Counted{Env: env, To: client}
		then(counted, answer)
		checkOnce(counted)
	}
}

// checkOutcome panics if a transaction is answered as an order is.
func checkOutcome(answer any) {
	if o, is := answer.(Ordered); is {
		panic(fmt.Sprintf("a transaction is answered with its outcome: one is with %+v", o))
	}
}
