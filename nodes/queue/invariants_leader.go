package queue

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// What always holds of a leader: as in invariants.go.

// A shadow is what a leader notes for these checks alone.
type shadow struct {
	brought int    // pulls that were answered
	told    uint64 // the last directory that was told to all
	toldAt  int    // and in which tick
	again   int    // the tick in which that was last no news

	refused  map[Shard]int   // how often a merge was said to be none any more, by child
	compares map[string]bool // keyspaces whose copies are being compared

	last [agreeKind + 1]command // of each kind, that was applied
}

// checkCounted panics if the load of a shard is not what has come to it since the last window.
func (l *leader) checkCounted(s *shard, window *rate) {
	if end, known := l.ends[s.Shard]; known && window.sends != int(s.end()-end) {
		l.m.broken("a shard's load is what comes to it: %v got %d records in a window, and %d are counted", s.Shard, s.end()-end, window.sends)
	}
	l.ends[s.Shard] = s.end()
}

// checkWindows panics if a shard counts as hot or cold for more windows than it was, or if a hot one is not split.
func (l *leader) checkWindows(was, now *rate) {
	hot, cold := 0, 0
	if was.sends > hotSends {
		hot = was.hot + 1
	}
	if was.sends < coldSends {
		cold = was.cold + 1
	}
	if now.hot != hot || now.cold != cold || max(hot, cold) > l.ticks/windowTicks {
		l.m.broken("a window is counted once: one with %d sends makes %d hot ones and %d cold ones of %d and %d", was.sends, now.hot, now.cold, was.hot, was.cold)
	}
	if now.offered > 1 { // the log has taken sends since, so it has taken that too
		l.m.broken("a hot shard is split: one has been hot for %d windows", now.hot)
	}
}

// checkCold panics if a shard is to be merged unasked that has much to do, or is as large as at first.
func (l *leader) checkCold(s *shard, unasked bool) {
	if r := l.load.of(s.Shard); unasked && (r.cold < coldWindows || s.size() >= firstSize) {
		l.m.broken("parts are merged that have been cold for %d windows: %v has for %d", coldWindows, s.Shard, r.cold)
	}
}

// checkErrands panics if another group is not asked for what this one waits for.
func (l *leader) checkErrands() {
	for _, h := range l.m.handovers {
		l.checkErranded("adopt " + h.Child.Shard.String())
	}
	for _, s := range l.m.lives {
		if s.Merging != nil {
			l.checkErranded("merge " + s.Merging.Child.String())
		}
	}
}

func (l *leader) checkErranded(about string) {
	if l.errands[about] <= l.ticks {
		l.m.broken("another group is asked until it has answered: it is not for %q", about)
	}
}

// checkPolls panics if somebody waits who could be shown something.
func (l *leader) checkPolls() {
	if l.m.bug != "" {
		return
	}
	if len(l.stirred) > 0 {
		l.m.broken("polls are looked at once after each entry: those of %v are still to be", l.stirred[0])
	}
	for _, w := range l.group.Waiters(forRecords) {
		p := w.Request.(*poll)
		s := l.m.shards[p.Shard]
		if s == nil || l.m.regime(s.home).Region != l.Region {
			l.m.broken("nobody waits for records of a shard that is not served here: somebody does for %v", p.Shard)
		}
		if c := s.groups.of(p.Group); c != nil && c.Open && c.Generation == p.Generation && (s.Sealed || p.After < s.end()) {
			l.m.broken("who waits for records gets them once they are there: %v ends at %d, sealed: %t, and %s waits for what is behind %d", p.Shard, s.end(), s.Sealed, p.Group, p.After)
		}
	}
}

// checkLeft panics if a group of consumers is looked after that has left, or if it has a member that has long been silent.
func (l *leader) checkLeft(c *coordination) {
	if len(c.heard) == 0 && l.coordinations[c.name] == c && l.m.memberships[c.name] == nil && l.m.bug == "" {
		l.m.broken("a group of consumers is looked after while it is there: %s has left", c.name)
	}
	if len(c.heard) == 0 && len(c.progress) > 0 {
		l.m.broken("who joins hears how far the shards are now: %s has no members, and keeps how far they were", c.name)
	}
	for _, at := range c.heard {
		if l.ticks-at > sessionTicks {
			l.m.broken("who is silent for %d ticks is a member no more: %s has such a member", sessionTicks, c.name)
		}
	}
}

// checkJoining panics if a member waits that would be answered at once if it asked again: it would wait until its gateway does.
func (l *leader) checkJoining(c *coordination) {
	m := l.m.memberships[c.name]
	if m == nil || len(c.progress) < GroupsPerRegion {
		return
	}
	for _, w := range l.group.Waiters(c.name) {
		if member := w.Request.(Join).Member; slices.Contains(m.Members, member) {
			l.m.broken("a member is told what to read once it is known how far the shards are: %s of %s still waits", member, c.name)
		}
	}
}

// checkErrand panics if another group is asked for something again that it was just asked for.
func (l *leader) checkErrand(about string) {
	if at := l.errands[about]; at > l.ticks {
		l.m.broken("a group is asked again after a while, and not at once: %q", about)
	}
}

// checkPulls panics if a region that has answered is not asked for more.
func (l *leader) checkPulls(region string) {
	for _, p := range l.pulls {
		if p.region == region && p.asked != "" {
			l.m.broken("a region that has answered is asked for more: %s is not", region)
		}
		p.open = p.open && p.region != region
	}
}

// checkWaiting panics if somebody has waited for longer than anything takes.
func (l *leader) checkWaiting(env nodes.Env) {
	l.group.Late(env, waitedMost, func(name string, w *replicated.Waiter) any {
		l.m.broken("whoever waits is answered: somebody has waited for %d ticks for %q", w.Ticks, name)
		return nil
	})
}

const waitedMost = 600 // ticks

// checkNamed panics if a group of consumers is kept under another name than it is looked for, or in another region.
func (l *leader) checkNamed(c *coordination) {
	if r := l.m.regime(c.home); r.Region != l.Region {
		l.m.broken("who serves a keyspace looks after its consumers: for %s that is region %s", c.name, r.Region)
	}
	if l.coordinations[coordinated(c.home, c.group)] != c || l.coordinations[c.name] != c {
		l.m.broken("a group of consumers has one name: %s of %s is not found by it", c.group, c.home)
	}
}

// checkNews panics if the log is to be told of a group of consumers what it has.
func (l *leader) checkNews(c *coordination, e *enlist) {
	if m := l.m.memberships[coordinated(c.home, c.group)]; m == nil && len(e.Members) == 0 || m != nil && slices.Equal(m.Members, e.Members) && slices.Equal(m.Shards, e.Shards) {
		l.m.broken("the log is told what has changed: of %s nothing has", c.name)
	}
}

// checkGone panics if a group of consumers is to be forgotten that is there.
func (l *leader) checkGone(c *coordination) {
	if l.m.memberships[coordinated(c.home, c.group)] != nil || len(c.heard) > 0 {
		l.m.broken("a group of consumers is forgotten when it has left: %s has %d members", c.name, len(c.heard))
	}
}

// checkDissolved panics if somebody waits for a group of consumers that was forgotten.
func (l *leader) checkDissolved(c *coordination) {
	if n := len(l.group.Waiters(c.name)); n > 0 {
		l.m.broken("whoever waits for a group of consumers hears that it is forgotten: %d still wait for %s", n, c.name)
	}
}

// checkFinished panics if a shard is to be opened to a group of consumers that has not dealt with all parents.
func (l *leader) checkFinished(s *shard, consumer string) {
	for _, p := range s.Parents {
		if of := l.m.shards[p.Shard]; !l.done[finishing{p.Shard, consumer}] && (of == nil || !of.finished(consumer)) {
			l.m.broken("a group of consumers reads a shard once it has dealt with its parents: %s has not with %v, and is to read %v", consumer, p.Shard, s.Shard)
		}
	}
}

// checkPublished panics if all are told who serves what more often than need be, or too seldom.
func (l *leader) checkPublished(publishing bool) {
	news := l.told != l.m.directory.Version+1 // 0: nothing was told yet
	switch {
	case publishing && !news && l.ticks-l.again < tellTicks:
		l.m.broken("all hear who serves what when that changes, and every %d ticks: it is said again after %d", tellTicks, l.ticks-l.again)
	case publishing:
		if !news {
			l.again = l.ticks
		}
		l.told, l.toldAt = l.m.directory.Version+1, l.ticks
	case l.told > 0 && news, l.ticks-l.toldAt > tellTicks:
		l.m.broken("all hear who serves what when that changes, and every %d ticks: nothing was said for %d", tellTicks, l.ticks-l.toldAt)
	}
}

// checkHeld panics if a pull was let go of without an answer, is kept twice, or for too long.
func (l *leader) checkHeld(before, brought int) {
	if gone := before - len(l.held); gone != l.brought-brought {
		l.m.broken("a pull is kept until it is answered: %d are gone, and %d were answered", gone, l.brought-brought)
	}
	for i, h := range l.held {
		if l.ticks-h.since > holdTicks || slices.ContainsFunc(l.held[:i], func(o *heldPull) bool { return o.By == h.By }) {
			l.m.broken("a pull is answered within %d ticks, and the last one of a group is kept: that of %s is %d ticks old", holdTicks, h.By, l.ticks-h.since)
		}
	}
}

// checkPulled panics if a pull was neither answered nor kept.
func (l *leader) checkPulled(by string, brought int) {
	if l.brought == brought && !slices.ContainsFunc(l.held, func(h *heldPull) bool { return h.By == by }) {
		l.m.broken("a pull is answered or kept: that of %s is neither", by)
	}
}

// checkBrought panics if what is brought holds nothing new, or too much, or passes over a shard whose copy lacks something.
func (m *machine) checkBrought(p *Pull, all []Brought, news bool) {
	some := false
	for _, b := range all {
		w := p.Keyspaces[slices.IndexFunc(p.Keyspaces, func(w Wanted) bool { return w.Home == b.Home })]
		some = some || len(b.Shards)+len(b.Names) > 0
		lines := 0
		for i := range b.Shards {
			u := &b.Shards[i]
			if len(u.Records) == 0 && u.After >= u.End && m.shards[u.Shard].touched <= w.Known {
				m.broken("a copy is told what is new: of %v nothing is since entry %d", u.Shard, w.Known)
			}
			if n := len(u.Records); n > 0 && lines+n > pullLines {
				m.checkFull(u, pullLines-lines)
			}
			lines += len(u.Records)
		}
		if lines >= pullLines {
			m.checkNamed(w.Shards, b.Shards)
		}
	}
	if news != some {
		m.broken("a pull is answered when there is news: there is some: %t, and it counts as such: %t", some, news)
	}
}

// checkCopied panics if there is nothing to put in the log, or if the region is not asked for more when there is not.
func (l *leader) checkCopied(c *copied) {
	for _, k := range c.Keyspaces {
		if len(k.Shards)+len(k.Names) == 0 {
			l.m.broken("the log is told what is new: of keyspace %s nothing is", k.Home)
		}
	}
	if c.Keyspaces == nil {
		l.checkPulls(c.From)
	}
}

// checkHolds panics if a keyspace that is asked to hold still goes on.
func (l *leader) checkHolds(f Freeze) {
	if l.m.serves(f.Home, f.Generation) && l.frozen[f.Home] <= l.ticks {
		l.m.broken("a keyspace holds still from when it is asked to: %s does not", f.Home)
	}
}

// checkCommand panics if what is written of a command lacks something of it. It looks at one of two, and of those that come all the time at a few.
func checkCommand(requests []any, entry []byte) {
	if len(requests) != 1 {
		return
	}
	c := commandOf(requests[0])
	few := uint64(2)
	switch c.kind() {
	case putKind, copiedKind, commitKind, claimKind, deliverKind:
		few = 32
	case adoptKind, learntKind:
		few = 8
	}
	if pack.Hash(string(entry[:min(len(entry), 64)]))%few > 0 {
		return
	}
	if !pack.Same(c, commandOf(commands{}.Decode(entry)[0])) {
		panic(fmt.Sprintf("a command is written whole: %T is not", c))
	}
}

// checkLive panics if a shard that takes sends does not count as one that does.
func (l *leader) checkLive(s *shard) {
	if l.liveIn(s.home) < 1 {
		l.m.broken("a shard that takes sends is counted: %v is not", s.Shard)
	}
}

// checkFresh panics if a copy that had all there was does not count as that fresh.
func (l *leader) checkFresh(env nodes.Env, home string, asked uint64) {
	if l.begun[home] < asked && asked <= clock(env) && l.fresh[home] < asked {
		l.m.broken("a copy that holds all there was when it was asked for is as fresh: that of keyspace %s is not", home)
	}
}

// checkBegun panics if a copy that has just begun, or was cut back, counts as fresh.
func (l *leader) checkBegun(env nodes.Env, home string) {
	if l == nil {
		return
	}
	if _, fresh := l.fresh[home]; fresh || l.begun[home] != clock(env) {
		l.m.broken("nothing is known of how fresh a copy is that has just begun: that of keyspace %s counts as so", home)
	}
}

// checkIdle panics if the right half of a shard is to go to a group that has more to do than another.
func (l *leader) checkIdle(home string, best int) {
	count := func(number int) (n int) {
		for _, s := range l.n.machine(name(l.Region, number)).lives {
			if s.home == home {
				n++
			}
		}
		return n
	}
	for number := 1; number <= GroupsPerRegion; number++ {
		if l.n.machine(name(l.Region, number)) != nil && l.n.machine(name(l.Region, best)) != nil && count(number) < count(best) {
			l.m.broken("the right half of a shard goes where there is least to do: to group %d, and group %d has less", best, number)
		}
	}
}

// checkMerged panics if more is to be merged unasked than what was one shard at first, or with a neighbour that has much to do.
func (l *leader) checkMerged(child Shard, unasked, cold bool) {
	if at, _ := spanOf(child.Range); unasked && (!cold || at.size() > firstSize) {
		l.m.broken("parts of what was one shard at first are merged when both are cold: %v would be more, or its right part is not cold", child)
	}
}

// checkCancelled panics if a merge that can never be is asked for again and again.
func (l *leader) checkCancelled(child Shard) {
	if l.refused == nil {
		l.refused = map[Shard]int{}
	}
	if l.refused[child]++; l.refused[child] > 5 {
		l.m.broken("a merge is given up when the right shard has ended otherwise: that into %v was refused %d times", child, l.refused[child])
	}
}

// checkComparing panics if somebody waits for a comparison that nobody makes.
func (l *leader) checkComparing() {
	if r := firstOf(l.m.regimes, func(r *regime) bool { return len(l.group.Waiters(comparing(r.Home))) > 0 && !l.compares[r.Home] }); r != nil {
		l.m.broken("whoever asks for a comparison gets one: for keyspace %s nobody compares", r.Home)
	}
}

// comparing notes that copies of a keyspace are being compared, or that this is over.
func (l *leader) comparing(home string, begins bool) {
	if l.compares == nil {
		l.compares = map[string]bool{}
	}
	l.compares[home] = begins
}

// checkFull panics if a pull brings more than there is room for, but for the rest of a send.
func (m *machine) checkFull(u *Update, room int) {
	if room <= 0 || u.Records[room-1].Number+uint64(len(u.Records)-room) != u.Records[len(u.Records)-1].Number {
		m.broken("a pull brings %d records, and the rest of a send: of %v there are %d, with room for %d", pullLines, u.Shard, len(u.Records), room)
	}
}

// checkNamed panics if a pull that is full says nothing of a shard whose copy lacks records: that would count as whole.
func (m *machine) checkNamed(copies []Cursor, told []Update) {
	for _, c := range copies {
		if s := m.shards[c.Shard]; s != nil && c.Seq < s.end() && c.Seq+1 >= s.First && !slices.ContainsFunc(told, func(u Update) bool { return u.Shard == c.Shard }) {
			m.broken("a copy hears that it lacks something: that of %v has %d of %d", c.Shard, c.Seq, s.end())
		}
	}
}

// checkPull panics if a region counts as having answered that has not, or if anybody is doubted but a member that was silent.
// known is who was to be asked until now, and doubts how many the node had.
func (l *leader) checkPull(p *pull, known nodes.ID, doubts int) {
	if doubted := l.n.groups.Doubts() > doubts; p.asked == "" && p.open || doubted != (p.asked == known) {
		l.m.broken("who has answered a pull is asked for more, and who is silent doubted: %s of %s has answered: %t, and is doubted: %t", known, p.group, !p.open, doubted)
	}
	p.open = true
}

// brings counts a pull that is answered, and panics if that has nothing to tell yet.
func (l *leader) brings(due bool) {
	if l.brought++; !due {
		l.m.broken("a pull is answered when there is news, or after %d ticks: one is before", holdTicks)
	}
}

// checkLeads panics if one that was deposed is to say what there is.
func (l *leader) checkLeads() {
	if l.m.lead != l {
		l.m.broken("a leader says what there is: this one leads no more")
	}
}

// checkShown panics if records are to be shown to a generation that is over.
func (l *leader) checkShown(p *poll) {
	s := l.m.shards[p.Shard]
	if c := s.groups.of(p.Group); c != nil && c.Generation > p.Generation || l.m.regime(s.home).Region != l.Region {
		l.m.broken("the newest generation reads a shard that is served here: %d of %s is to read %v", p.Generation, p.Group, p.Shard)
	}
}

// checkStill panics if a new leader goes on with a keyspace that was to hold still a moment ago.
func (l *leader) checkStill() {
	for _, r := range l.m.regimes {
		if at, still := l.m.frozen[r.Home]; still && l.m.clock-at <= ageMs && l.frozen[r.Home] <= l.ticks {
			l.m.broken("whoever leads next holds still too: keyspace %s goes on", r.Home)
		}
	}
}

// checkCompared panics if a copy that holds records is left out of a comparison.
func (l *leader) checkCompared(c *comparison) {
	for _, s := range l.m.list {
		if s.home == c.Home && c.Region != l.Region && s.end() >= s.First && !slices.ContainsFunc(c.differ, func(d *differing) bool { return d.shard == s.Shard }) {
			l.m.broken("all copies are compared: that of %v is not", s.Shard)
		}
	}
}

// checkNarrows panics if a comparison goes on that is said to be over, or under a leader that is none any more.
func (l *leader) checkNarrows(c *comparison) {
	if !l.compares[c.Home] || l.m.lead != l {
		l.m.broken("a comparison ends with its answer, or its leader: that of keyspace %s goes on", c.Home)
	}
}

// checkSealedFor panics if a shard is said to be sealed for a child that is not its own.
func (l *leader) checkSealedFor(s *shard, child Location) {
	if len(s.Births) != 1 || s.Births[0].Child != child {
		l.m.broken("a merge goes on when its right part is sealed for it: %v is for %v, and not for %v", s.Shard, s.Children, child.Shard)
	}
}
