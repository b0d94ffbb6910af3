package nemesis

import "time"

// This file has the adversary's rounds in which all nodes suffer several mild faults at once. They expose code that
// assumes an order of messages or of goroutines.

// degradeAll starts a random subset of the mild faults on all nodes. Messages overtake each other by at most jitter,
// unless a spec sets the delay.
func (a *adversary) degradeAll(jitter time.Duration) {
	for _, kind := range []string{slow.Name, duplicate.Name, duplicate.Name, starve.Name} {
		f := a.on(kind, a.g.Topology.IDs()...)
		if f.Kind == "" || a.chance(30) {
			continue
		}
		if kind == slow.Name && len(f.from.kind.set) == 0 {
			q := f.quality()
			q.Delay, q.Jitter = 0, a.duration(jitter/16, jitter)
		}
		if set := f.from.kind.set; kind == starve.Name && !set.has("steps") && !set.has("delay") {
			s := f.starvation()
			s.Steps = 8 << a.r.IntN(6)
			s.Delay = time.Duration(s.Steps) * a.magnitude(16*time.Millisecond, 500*time.Millisecond) / 1000
		}
		a.start(f)
	}
	if a.chance(30) {
		a.hit(a.kind(loss.Name, reorder.Name, "lost-reply"), a.g.Topology.IDs()...)
	}
}

// jumbleJitter stays below the delay of two seconds that the course tells students to expect.
const jumbleJitter = 1600 * time.Millisecond

// jumble delays messages by about as long as timeouts, so that they arrive in a later phase of their protocol.
func (a *adversary) jumble() {
	a.degradeAll(jumbleJitter)
	a.sleep(a.duration(2*time.Second, 4*time.Second))
	a.recover(4)
}

// burst lets requests or messages pile up and arrive together, several times. A node may crash as it handles them.
func (a *adversary) burst() {
	a.degradeAll(40 * time.Millisecond)
	all := a.g.Topology.IDs()
	for range within(a.r, 2, 4) {
		held := -1
		if a.chance(60) {
			held = a.holdRequests(all)
		}
		if held < 0 {
			held = a.hit(a.row.kind, all...)
		}
		a.stopAfter(held, a.duration(200*time.Millisecond, 1600*time.Millisecond))
		if kind := a.crashKind(25); kind != "" {
			a.awaitActor()
			a.restart(kind, a.group[0])
		}
		a.sleep(a.duration(50*time.Millisecond, 300*time.Millisecond))
	}
}

// amidNoise returns a round that has mild faults until its first recovery.
func amidNoise(round func(*adversary)) func(*adversary) {
	return func(a *adversary) {
		a.degradeAll(160 * time.Millisecond)
		a.sleep(a.duration(100*time.Millisecond, 800*time.Millisecond))
		round(a)
	}
}

// splitOff separates the leader and a minority from their group. Both sides still reach all other groups.
func (a *adversary) splitOff() {
	a.assume(Leader)
	minority, rest := a.group[:len(a.group)/2], a.group[len(a.group)/2:]
	a.block(a.row.kind, append(between(minority, rest), between(rest, minority)...))
	a.sleep(a.duration(time.Second, 3*time.Second))
}
