package multicloud

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/designs/multicloud"
)

const (
	medianWithin = 2500 * time.Millisecond // the bound on the median time to create or delete an instance
	allWithin    = 8 * time.Second

	samplesLeast = 10 // the minimum number of creations, and of deletions, for a pass
	repeatsMost  = 7  // the maximum number of repeated create calls for one instance
	// firstCalls is the minimum share of create calls that are not repeats, per mille. It allows for twice as many
	// repeats as the providers' lost replies explain.
	firstCalls = 833
)

// prompt judges A5, which bounds the time to create or delete an instance, and the number of repeated create calls. It
// measures a creation or deletion that starts at time t only if no fault was active in [t-rested, t+allWithin].
func prompt(f *facts) history.Result {
	var made, gone []time.Duration
	repeats := 0
	for i := range f.log {
		e := &f.log[i]
		due := e.at + allWithin
		if due > f.h.End || !f.faultFree(e.at-rested, due) {
			continue
		}
		if e.What == p.LogPlaced {
			ready, wanted := f.readyAt(i, due)
			n := f.again[e.Key.String()]
			switch {
			case !wanted:
				continue
			case n > repeatsMost:
				return history.Refuted(nil, "provider %s got %d create calls for instance %v from %s on, although no fault was active",
					e.Cloud, n+1, e.Key, seconds(e.at))
			case ready == 0:
				return history.Refuted(nil,
					"instance %v was placed in %s at %s and was not ready by %s, although no fault was active",
					e.Key, e.Cloud, seconds(e.at), seconds(due))
			}
			made, repeats = append(made, ready-e.at), repeats+n
		}
		for _, l := range f.lives {
			superseded := e.What == p.LogDeleted || e.What == p.LogReady && l.key.Generation < e.Key.Generation
			if !superseded || l.key.Resource != e.Key.Resource || !l.alive(e.at) {
				continue
			}
			if gone = append(gone, l.to-e.at); l.to > due {
				return history.Refuted(nil,
					"instance %v in %s was not needed from %s on, but was alive at %s, although no fault was active",
					l.key, l.cloud, seconds(e.at), seconds(due))
			}
		}
	}
	if len(made) < samplesLeast || len(gone) < samplesLeast {
		return judging.Missing(f.h,
			"too few instances were created (%d) or deleted (%d) while no fault was active; the minimum is %d of each",
			len(made), len(gone), samplesLeast)
	}
	if checker.BelowShare(len(made), len(made)+repeats, firstCalls) {
		return history.Refuted(nil, "%d create calls were repeated for %d instances, although no fault was active",
			repeats, len(made))
	}
	for _, c := range []struct {
		times []time.Duration
		what  string
	}{{made, "become ready"}, {gone, "be deleted"}} {
		within := 0
		for _, took := range c.times {
			if took <= medianWithin {
				within++
			}
		}
		if checker.BelowShare(within, len(c.times), 500) {
			return history.Refuted(nil, "the median instance took %s to %s, although no fault was active",
				seconds(median(c.times)), c.what)
		}
	}
	return history.Passed("%d instances became ready in a median of %s, and %d were deleted in a median of %s",
		len(made), seconds(median(made)), len(gone), seconds(median(gone)))
}

func median(all []time.Duration) time.Duration { return slices.Sorted(slices.Values(all))[len(all)/2] }

// readyAt returns the time at which a generation became ready. f.log[i] is the entry that started the generation. The
// time is 0 if the generation was not ready by the given deadline. The second result is false if the generation was
// replaced or deleted before it became ready.
func (f *facts) readyAt(i int, due time.Duration) (at time.Duration, wanted bool) {
	key := f.log[i].Key
	for _, e := range f.log[i+1:] {
		switch {
		case e.at > due:
			return 0, true
		case e.What == p.LogReady && e.Key == key:
			return e.at, true
		case e.Key.Resource == key.Resource && (e.What == p.LogPlaced || e.What == p.LogDeleted):
			return 0, false
		}
	}
	return 0, true
}
