package nemesis

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// A scenario is a combination of faults that tests one weak point of replicated systems. It knows nothing about the system.
type scenario struct {
	needs []string                           // it is possible if the specs have one of these kinds
	build func(b *builder, at time.Duration) // adds its faults, from that time on
}

// Kinds of faults, by their effect on a service.
var (
	crashes = []string{"kill", "power-loss"}
	stalls  = []string{"pause", "disk", "clog"}        // the service keeps its state and its connections
	cutoffs = []string{"partition", "pause"}           // the service keeps its state, and misses messages
	outages = []string{"partition", "pause", "kill"}   // the service misses messages
	upsets  = slices.Concat(outages, []string{"clog"}) // the other services may elect a leader
)

var scenarios = []scenario{
	{stalls, (*builder).stall},
	{crashes, (*builder).blackout},
	{crashes, (*builder).crashLoop},
	{outages, (*builder).laggard},
	{cutoffs, (*builder).movingQuorum},
	{upsets, (*builder).leaderChurn},
}

// short returns a duration that is shorter than most timeouts.
func (b *builder) short() time.Duration { return b.duration(10*time.Millisecond, time.Second) }

// long returns a duration that exceeds many timeouts and leases.
func (b *builder) long() time.Duration { return b.duration(2*time.Second, 12*time.Second) }

// stall stops the process, the disk or the links of one service for a long time. The service then continues with
// outdated beliefs, such as that it is the leader or that a lease has expired. It may be starved meanwhile, which opens
// races between its old work and the messages that have queued up.
func (b *builder) stall(at time.Duration) {
	victim, lasts := b.victim(), b.long()
	if b.inject(stalls, victim, at, lasts) && b.r.IntN(2) == 0 {
		// The stall and the CPU starvation start together, so that they hit the same leader.
		b.inject([]string{starve.Name}, victim, at, lasts+time.Second+b.short())
	}
}

// blackout crashes all services, at once or in quick succession. It may crash them again while they recover.
func (b *builder) blackout(at time.Duration) {
	for again := true; again; again = b.r.IntN(3) == 0 {
		if b.r.IntN(2) == 0 {
			b.inject(crashes, targetOf(b.group), at, b.short())
		} else {
			for _, i := range b.r.Perm(len(b.group)) {
				b.inject(crashes, string(b.group[i]), at, time.Second+b.short())
				at += b.duration(time.Millisecond, 300*time.Millisecond)
			}
		}
		at = max(at, b.end) + b.short()
	}
}

// crashLoop crashes one service several times, so that crashes interrupt its recovery. A power loss that follows a kill
// also takes back data that the recovery has read but not synced. The first crash may interrupt a slow fsync.
func (b *builder) crashLoop(at time.Duration) {
	target := string(oneOf(b.r, b.group))
	if slow := b.short(); b.r.IntN(2) == 0 && b.inject([]string{disk.Name}, target, at, slow) {
		at += uniform(b.r, slow/2, slow).Truncate(time.Millisecond)
	}
	for range within(b.r, 2, 4) {
		lasts := b.short()
		b.inject(crashes, target, at, lasts)
		at += lasts + b.duration(5*time.Millisecond, 2*time.Second)
	}
}

// laggard keeps one service unavailable until it is far behind. Meanwhile an operator may retry an operation on that
// service, and the leader may fail. When the service returns, the leader may fail, or the service may crash while it
// catches up.
func (b *builder) laggard(at time.Duration) {
	id := oneOf(b.r, b.group)
	lasts := min(b.long()+2*time.Second, (b.over-at)*2/3).Truncate(time.Millisecond)
	if !b.inject(outages, string(id), at, lasts) {
		return
	}
	back := at + lasts
	late := uniform(b.r, at+lasts/3, back).Truncate(time.Millisecond)
	if b.r.IntN(3) > 0 {
		late = b.retry(id, late) + b.short()
	}
	if b.r.IntN(3) > 0 {
		b.inject(upsets, b.otherThan(id), late, b.long()/2)
	}
	switch b.r.IntN(3) {
	case 0:
		b.inject(upsets, b.otherThan(id), max(back, b.end)+b.short(), b.long()/2)
	case 1:
		crash := b.fault(crashes, string(id), back, b.short())
		crash.Step = &Step{Name: rareSite, Nth: 1 + b.r.IntN(1<<b.r.IntN(7)), Within: 3 * time.Second}
		if b.r.IntN(2) == 0 {
			crash.Step.After = b.duration(time.Millisecond, 200*time.Millisecond)
		}
		if !has[sited](b.cluster) {
			crash.Step = nil
			crash.At += b.short()
		}
		b.add(crash)
	}
}

// otherThan returns the leader as a target if the user's client can identify the leader, and otherwise a service other
// than id.
func (b *builder) otherThan(id nodes.ID) string {
	if slices.Contains(b.g.Roles, Leader) {
		return Leader
	}
	return string(oneOrZero(b.r, only(b.group, func(other nodes.ID) bool { return other != id })))
}

// movingQuorum cuts off one minority, and then another minority in its place. The two majorities share a single service,
// which alone has the latest writes. That service may crash in between.
func (b *builder) movingQuorum(at time.Duration) {
	n := tolerated(len(b.group))
	if n == 0 {
		return
	}
	order := slices.Clone(b.group)
	b.r.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	for range within(b.r, 1, 2) {
		first, second, shared := targetOf(order[:n]), targetOf(order[n:2*n]), string(order[2*n])
		lasts := b.long() / 2
		b.inject(cutoffs, first, at, lasts)
		at += lasts
		if down := b.short(); b.r.IntN(3) > 0 && !b.inject(crashes, shared, at-min(down, lasts), min(down, lasts)) {
			// A lab's group must keep its majority, so the crash comes between the two cuts.
			if b.inject(crashes, shared, at, down) {
				at += down
			}
		}
		b.inject(cutoffs, second, at, b.long())
		at = max(at, b.end)
		order = slices.Concat(order[1:], order[:1])
	}
}

// leaderChurn takes out one leader after another, each for about as long as an election takes. Deposed leaders keep
// uncommitted entries, and may be elected again.
func (b *builder) leaderChurn(at time.Duration) {
	for range within(b.r, 2, 4) {
		lasts := b.duration(500*time.Millisecond, 6*time.Second)
		b.inject(upsets, b.otherThan(""), at, lasts)
		at += lasts + b.short()
	}
}
