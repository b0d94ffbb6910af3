package settlement

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// What always holds of a leader, of the services, and of a replica's disk: as in invariants.go.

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

// checkCompacted panics if entries are still there that were dropped, or if too many were.
func (m *machine) checkCompacted(env nodes.Env) {
	if m.bug != "" {
		return
	}
	m.checkSaved()
	if full := m.tree.size / SegmentSize; m.base > (full-min(full, keptMarks-1))*SegmentSize {
		panic(fmt.Sprintf("the last %d full segments are kept: of %s, with %d entries, the first %d are gone", keptMarks-1, m.Name, m.tree.size, m.base))
	}
	for _, s := range m.segments[:m.base/SegmentSize] {
		if !s.bare && !s.lost {
			panic(fmt.Sprintf("a log that is compacted keeps hashes alone: segment %d of %s has its entries", s.number, m.Name))
		}
	}
	there, _, _, err := env.Disk().Log(m.Name + ".base").Read()
	if err != nil {
		return
	}
	var base uint64
	var opening []SavedBalance
	pack.Read(there, func(p *pack.Pack) {
		if p.Number(&base); p.Left() {
			pack.List(p, &opening, (*SavedBalance).pack)
		}
	})
	if base != m.base || !slices.Equal(opening, m.opening) {
		panic(fmt.Sprintf("what a log was compacted to is on disk: that of %s says %d, with %d balances, and it is %d, with %d", m.Name, base, len(opening), m.base, len(m.opening)))
	}
}

// checkMended panics if the entries of a segment that was repaired are not on disk.
func (l *ledger) checkMended(env nodes.Env, n uint64, entries [][]byte) {
	if should := min(l.tree.size-n*SegmentSize, SegmentSize); uint64(len(entries)) != should {
		panic(fmt.Sprintf("a segment that was repaired is whole: segment %d of %s has %d entries, and %d are there", n, l.shard, should, len(entries)))
	}
	if there, _, err := l.read(env, n); err == nil && !slices.EqualFunc(there, entries, bytes.Equal) {
		panic(fmt.Sprintf("a segment that was repaired is on disk: segment %d of %s has %d entries there, and %d", n, l.shard, len(there), len(entries)))
	}
}

// checkLost panics if what is told to be lost of a segment is no part of it, or is there.
func (l *ledger) checkLost(env nodes.Env, s *segment, first, count uint64) {
	if s.bare && l.bug == "" {
		if _, leaves, err := l.read(env, s.number); err == nil && l.tree.fits(s.number, leaves) {
			panic(fmt.Sprintf("%s: what is told to be lost is not there: segment %d, which was compacted, is", l.shard, s.number))
		}
	}
	if begin := s.number * SegmentSize; first < begin || first+count > begin+SegmentSize {
		panic(fmt.Sprintf("%s: what is lost of a segment lies in it: of segment %d that is not entry %d and %d more", l.shard, s.number, first, count))
	}
}

// checkScanned panics if a round has read more than there is.
func (l *ledger) checkScanned() {
	if l.scanned > l.tree.size {
		panic(fmt.Sprintf("%s: a round reads each entry once: this one has read %d of %d", l.shard, l.scanned, l.tree.size))
	}
}

// checkTurn panics if nobody notes that a replica was asked for a segment: the next one would not be.
func (l *ledger) checkTurn(s *segment) {
	if s.asked == 0 {
		panic(fmt.Sprintf("replicas are asked for a segment in turn: for segment %d of %s one is all the time", s.number, l.shard))
	}
}

// checkHalts panics if a replica says twice that nobody has a segment, or before it has asked all.
func (l *ledger) checkHalts(s *segment, peers int) {
	if s.told || s.asked < peers {
		panic(fmt.Sprintf("a replica halts once, when all were asked: for segment %d of %s %d of %d were", s.number, l.shard, s.asked, peers))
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
