package settlement

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// What always holds of a leader, and of the services: as in invariants.go.

const forgottenBy = 100 // ticks

// checkRate panics if a quote is not at the rate of its pair.
func (e *engine) checkRate(from, to string, rate int64) {
	if r := e.rates[from+"/"+to]; r > 0 && r != rate {
		panic(fmt.Sprintf("a quote is at the rate of its pair: that of %s to %s is %d, and not %d", from, to, r, rate))
	}
}

// checkSaid panics if a client is to hear that a payment is posted before it is in all shards, or not to hear it then.
func (p *payment) checkSaid(answer any) any {
	said, _ := answer.(Paid)
	if everywhere := p.State == Posted && (!p.Live || p.everywhere); p.State == Posted && everywhere != (said.State == Posted) {
		panic(fmt.Sprintf("who pays hears that it is posted once it is in all shards: of %s that is %t, and he hears that it is %s", p.ID, everywhere, said.State))
	}
	return answer
}

// checkPursued panics if a payment that others have a part in was not driven on when it went a step further.
func (l *leader) checkPursued(p *payment) {
	if d := l.drive(p.ID); d != nil && p.Live && d.pursued != l.at && l.bug == "" {
		panic(fmt.Sprintf("a payment is driven on at each step: %s was not at %d", p.ID, l.at))
	}
}

// stirs notes that something is done about a payment.
func (d *drive) stirs() { d.idle = 0 }

// checkQuiet panics if nothing was done about a payment after silence, or if it is driven though all shards are done with it. It
// is called at each tick.
func (l *leader) checkQuiet(d *drive) {
	if l.bug != "" || !slices.Contains(l.drives, d) {
		return
	}
	if d.idle++; d.quiet >= resendTicks || d.idle > resendTicks {
		panic(fmt.Sprintf("a payment is driven on after %d ticks of silence: %s is not after %d", resendTicks, d.p.ID, d.idle))
	}
	owes := func(shard string) bool { return shard != l.Name && !slices.Contains(d.done, shard) }
	if d.p.State != Accepted && !slices.ContainsFunc(partsOf(&d.p.Order), owes) {
		panic(fmt.Sprintf("a payment is over when all shards say so: all have, and %s goes on", d.p.ID))
	}
}

// checkBusy panics if a leader that has just taken something on would get no tick.
func (l *leader) checkBusy() {
	if !l.Busy() {
		panic(fmt.Sprintf("a leader with work in hand is woken: that of %s is not", l.Name))
	}
}

// checkResumed panics if a new leader has not taken over what is unfinished, or closes a window before its time.
func (l *leader) checkResumed() {
	if l.bug != "" {
		return
	}
	l.checkDrives()
	if slices.ContainsFunc(l.closers, func(c *closer) bool { return c.window >= l.window }) {
		panic(fmt.Sprintf("a new leader leaves the open window open: that of %s does not", l.Name))
	}
}

// orders notes that a window's settlement is proposed.
func (c *closer) orders() { c.ordered = true }

// checkOrdered panics if a window waits that all shards have closed.
func (l *leader) checkOrdered(c *closer) {
	if len(c.nets) == len(l.layout.Of(l.Region)) && !(c.ordered && c.settled) {
		panic(fmt.Sprintf("a window is settled once all shards have closed it: %d of %s is not", c.window, l.Region))
	}
}

// checkEverywhere panics if a payment counts as resolved in all shards that is not.
func (l *leader) checkEverywhere(d *drive) {
	for _, shard := range partsOf(&d.p.Order) {
		if shard != l.Name && !slices.Contains(d.done, shard) {
			panic(fmt.Sprintf("a payment is over when all shards say so: %s counts as that, and %s has not said so", d.p.ID, shard))
		}
	}
}

// checkToldAll panics if somebody still waits for a payment that is over, and known to be in two clouds.
func (l *leader) checkToldAll(p *payment) {
	if l.bug == "" && len(l.group.Waiters(keyName(p.Client, p.Key))) > 0 && len(l.layout.Clouds(l.group.Holders(p.at))) > 1 {
		panic(fmt.Sprintf("who waits for a payment hears when it is over: of %s somebody has not", p.ID))
	}
}

// checkExpires panics if a payment is to expire before its time.
func (l *leader) checkExpires(env nodes.Env, p *payment, c *command) {
	if c.State == Expired && max(l.now, env.Now().UnixNano()) <= p.Order.Expires {
		panic(fmt.Sprintf("a payment expires in its time: %s is to before", p.ID))
	}
}

// checkParts panics if a participant does not count how long it holds a part.
func (l *leader) checkParts() {
	for _, p := range l.parts {
		p.held++
	}
	if id, wrong := least(l.parts, func(_ string, p *part) bool { return p.held != p.ticks }); wrong {
		panic(fmt.Sprintf("a participant asks after what it holds for long: %s was held for %d ticks, and counts for %d", id, l.parts[id].held, l.parts[id].ticks))
	}
	if len(l.forget) > 1 {
		panic(fmt.Sprintf("what is over is put in the log: %d payments are not", len(l.forget)))
	}
}

// checkShard panics if something is sent to a shard that there is not.
func (l *leader) checkShard(name string) {
	if l.layout.Shard(name) == nil {
		panic(fmt.Sprintf("shards speak with shards: %q is none", name))
	}
}

// checkPatience panics if shards are asked again before they have had the time to answer.
func (l *leader) checkPatience(c *closer) {
	if c.rounds++; c.rounds > 1 && l.ticks-c.asked < resendTicks-1 {
		panic(fmt.Sprintf("who is silent is asked again after %d ticks: about window %d of %s all are after %d", resendTicks, c.window, l.Region, l.ticks-c.asked))
	}
}

// checkNets panics if there are two sums of one currency.
func checkNets(all []Net) {
	for i := 1; i < len(all); i++ {
		if all[i-1].Currency >= all[i].Currency {
			panic(fmt.Sprintf("a window has one sum of each currency, in order: %s comes after %s", all[i].Currency, all[i-1].Currency))
		}
	}
}

// checkWhy panics if there is neither a quote nor a reason.
func (p *Priced) checkWhy() {
	if p.Quote == nil && p.Why == "" {
		panic("who gets no quote is told why: " + p.Request + " is not")
	}
}

// checkHeld panics unless a slow service holds an answer for a timer, or none, as it should.
func (s *service) checkHeld(timer string, should bool) {
	if _, holds := s.held[timer]; holds != should {
		panic(fmt.Sprintf("an answer is held back for a timer of its own, until that goes off: for %q that is %t", timer, holds))
	}
}

// checkPaired panics if a shard is not to hear of just those of its items that were newly found on both sides: it would keep
// them for ever.
func (r *reconciler) checkPaired(shard string, matched []string) {
	for _, b := range r.looks[0][shard].All {
		other := r.looks[2][b.with()].All
		at, both := slices.BinarySearchFunc(other, b.Item, func(o Break, item string) int { return strings.Compare(o.Item, item) })
		if _, told := slices.BinarySearch(matched, b.Item); told != (both && other[at].with() == shard && !b.Matched) {
			panic(fmt.Sprintf("items on both sides are matched, once: %s of %s is on both: %t, and is to be matched: %t", b.Item, shard, both, told))
		}
	}
}

// checkCounts panics if a vote is to count for a payment that is decided.
func (l *leader) checkCounts(d *drive) {
	if d.decided || d.p.State != Accepted {
		panic(fmt.Sprintf("a payment is decided once: %s is, and a vote counts", d.p.ID))
	}
}

// checkQueried panics if a participant that asks after a payment which has ended is not told.
func (l *leader) checkQueried(q Query, sent int) {
	if p := l.payments[q.Payment]; p != nil && p.State != Accepted && sent != 1 {
		panic(fmt.Sprintf("who asks after a payment that has ended is told: %s is not of %s", q.Participant, q.Payment))
	}
}

// checkWindow panics if what a shard says of one window is to count for another.
func (c *closer) checkWindow(s ShardClosed) {
	if c.window != s.Window {
		panic(fmt.Sprintf("a window comes to what its shards say of it: %s speaks of %d, and counts for %d", s.Part, s.Window, c.window))
	}
}

// checkService panics if a service could not be told how to be.
func (n *node) checkService() {
	if (n.engine != nil || n.office != nil) != (n.service != nil) {
		panic("the FX engine and compliance are services: this one is none")
	}
}

// checkAnswered panics unless a service has answered at once, or has set a timer for that if it is slow.
func (s *service) checkAnswered(env *replicated.Counted) {
	if env.Sent+env.Set != 1 || (env.Set == 1) != (s.be == "slow") {
		panic(fmt.Sprintf("a service answers once: this one is %s, has sent %d answers, and holds %d back", s.be, env.Sent, env.Set))
	}
}

// checkReleased panics if an answer that was held back is not sent in its time, and forgotten.
func (s *service) checkReleased(timer string, sent int) {
	if s.checkHeld(timer, false); sent != 1 {
		panic(fmt.Sprintf("a slow service answers late: %q is over, and it has not", timer))
	}
}

// checkMatching panics unless a shard is asked to match items just if there are some. The node had asked so often before.
func (n *node) checkMatching(matched []string, before uint64) {
	if asked := n.groups.Asks() > before; asked != (len(matched) > 0) {
		panic(fmt.Sprintf("a shard hears which items are on both sides: %d are, and it hears of them: %t", len(matched), asked))
	}
}

// checkBreaks panics if something is to be taken back that is under way, or was on both sides.
func (r *reconciler) checkBreaks(live map[string]bool) {
	for _, b := range r.breaks {
		_, there := slices.BinarySearchFunc(r.looks[2][b.Shard].All, b.Item, func(o Break, item string) int { return strings.Compare(o.Item, item) })
		if live[b.Item] || b.Matched || !there {
			panic(fmt.Sprintf("a break is on one side, and has ended everywhere: %s of %s is none", b.Item, b.Shard))
		}
	}
}

// askingAgain returns patience, and panics if a gateway would give up before it has asked a second member.
func askingAgain(patience func(any) (silence, whole time.Duration)) func(any) (silence, whole time.Duration) {
	return func(request any) (silence, whole time.Duration) {
		if silence, whole = patience(request); silence >= whole {
			panic(fmt.Sprintf("a gateway asks another member after silence: for a %T it waits %v, and gives up after %v", request, silence, whole))
		}
		return silence, whole
	}
}
