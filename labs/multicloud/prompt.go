package multicloud

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/multicloud"
)

const (
	mostly  = 2500 * time.Millisecond // within which half of all instances are there, and of those that are to go
	surely  = 8 * time.Second         // within which all are
	rested  = 5 * time.Second         // after the last fault nothing is left of it
	prompts = 10                      // that a pass needs, of each sort

	againMost = 7 // calls to create one instance again
)

// prompt wants instances to be ready soon after they are wanted, and gone soon after they are not, where nothing was wrong.
func prompt(f *facts) history.Result {
	var made, gone []time.Duration
	again := 0 // calls to create what was there already
	for i := range f.log {
		e := &f.log[i]
		if e.at+surely > f.h.End || len(f.meets(e.at-rested, e.at+surely)) > 0 {
			continue
		}
		switch e.What {
		case p.LogPlaced:
			took, over := surely, false
			for _, o := range f.log[i+1:] {
				if o.at > e.at+surely || over {
					break
				}
				if o.What == p.LogReady && o.Key == e.Key {
					took, over = o.at-e.at, false
					break
				}
				over = o.Key.Resource == e.Key.Resource && (o.What == p.LogPlaced || o.What == p.LogDeleted)
			}
			if over {
				continue
			}
			if n := f.again[e.Key.String()]; n > againMost {
				return history.Refuted(nil, "%v was asked for %d times, though nothing was wrong", e.Key, n+1)
			} else {
				again += n
			}
			if made = append(made, took); took == surely {
				return history.Refuted(nil, "%v was to be made in %s at %.3f s, and was not ready %v later, though nothing was wrong", e.Key, e.Cloud, e.at.Seconds(), surely)
			}
		case p.LogReady, p.LogDeleted:
			for _, l := range f.lives {
				k := l.key
				if k.Resource != e.Key.Resource || e.What == p.LogReady && k.Generation >= e.Key.Generation || l.from > e.at || l.to < e.at {
					continue
				}
				if gone = append(gone, l.to-e.at); l.to > e.at+surely {
					return history.Refuted(nil, "nobody wanted %v in %s any more at %.3f s, and it was there %v later, though nothing was wrong", k, l.cloud, e.at.Seconds(), surely)
				}
			}
		}
	}
	if len(made) < prompts || len(gone) < prompts {
		return judging.Missing(f.h, "only %d instances were made and %d deleted while nothing was wrong; %d are needed of each", len(made), len(gone), prompts)
	}
	if again > len(made)/6+12 { // one reply of twelve is lost, and more by chance
		return history.Refuted(nil, "%d calls to create were made again for %d instances, though nothing was wrong", again, len(made))
	}
	half := func(all []time.Duration) time.Duration { slices.Sort(all); return all[len(all)/2] }
	if m, g := half(made), half(gone); max(m, g) > mostly {
		return history.Refuted(nil, "half of all instances took more than %v to be ready, and %v to be gone, though nothing was wrong", m, g)
	}
	return history.Passed("half of %d instances were ready within %v, and half of %d gone within %v", len(made), half(made), len(gone), half(gone))
}
