package workload

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
)

// acquire is a request to take the lock. Each attempt uses a new owner id.
type acquire struct {
	Owner      string `json:"owner"`
	TTLSeconds int64  `json:"ttl"`
}

// granted is the reply to an acquire that got the lock.
type granted struct {
	Token int64 `json:"value"`
}

type release struct {
	Owner string `json:"owner"`
}

// use is a request to access the resource that the lock protects.
type use struct {
	Owner string `json:"owner"`
	Token int64  `json:"value"`
}

// The consistency models of the lock.
const (
	fencing = "fencing" // a fault may take the lock from its holder, as it does when a session ends
	lease   = "lease"   // only a clock fault may take the lock from its holder early
)

func lock() definition {
	return definition{
		name:    "lock",
		aliases: []string{"fenced-lock", "fenced-lease", "lease", "mutex"},
		about:   "A lock has one holder at a time, and its fencing tokens increase.",
		functions: []Function{
			{Name: "acquire", Params: []Param{{"owner", Text}, {"ttl", Integer}}, Writing: true,
				About: "Take the lock for ttl seconds and return its integer fencing token, or return null if it is held."},
			{Name: "release", Params: []Param{{"owner", Text}}, Writing: true, About: "Release the lock if the owner holds it."},
			{Name: "use", Params: []Param{{"token", Integer}}, Writing: true, Optional: true,
				About: "Access the protected resource, and return false if it has already seen a higher token."},
		},
		bodies:  []any{acquire{}, granted{}, release{}, use{}},
		models:  []string{fencing, lease},
		options: []option{{"ttl", wholeSeconds, 3, 1, 3600}, settleOption()},
		call: func(body any) (string, []any) {
			switch in := body.(type) {
			case acquire:
				return "acquire", []any{in.Owner, in.TTLSeconds}
			case use:
				return "use", []any{in.Token}
			}
			return "release", []any{body.(release).Owner}
		},
		reply: lockReply,
		class: func(body any) class {
			if _, ok := body.(acquire); ok {
				return writes
			}
			return others
		},
		generator:  lockGenerator,
		guarantees: lockGuarantees,
	}
}

func lockReply(body any, raw json.RawMessage) (any, error) {
	v := scalar(decode(raw))
	switch body.(type) {
	case acquire:
		if v == nil || v == any(false) {
			return refused{}, nil
		}
		token, ok := integer(v)
		if !ok {
			return nil, errors.New("it must return an integer fencing token, or null if the lock is held")
		}
		return granted{token}, nil
	case use:
		accepted, ok := truth(v)
		if !ok {
			return nil, errors.New("it must return true if the resource accepted the token, and false if it did not")
		}
		return verdictOf(accepted), nil
	}
	return acknowledged{}, nil
}

func lockGuarantees(s settings) []labs.Guarantee {
	exclusive := "No two clients hold the lock at once, except during a clock fault or shortly after one."
	if s.Consistency == fencing {
		exclusive = "No two clients hold the lock at once, except during a fault or shortly after one."
	}
	all := []labs.Guarantee{
		guarantee("C1", "tokens-increase", "Each fencing token is higher than every token that was granted earlier.",
			ascending("token", "granted", true, func(op *history.Op) (int64, bool) {
				out, ok := op.Out.(granted)
				return out.Token, ok
			})),
		guarantee("C2", "mutual-exclusion", exclusive,
			checker.Func(func(h *history.History) history.Result { return checkExclusion(s, h) })),
	}
	if s.defines("use") {
		all = append(all, guarantee("C3", "fenced",
			"The resource accepts no token that is lower than one it accepted earlier.",
			ascending("resource's token", "accepted", false, func(op *history.Op) (int64, bool) {
				in, ok := op.In.(use)
				return in.Token, ok && served(op)
			})))
	}
	return all
}

// ascending checks that tokens ascend in some order that respects real time. If strict, they must also differ.
func ascending(noun, verb string, strict bool, token func(*history.Op) (int64, bool)) checker.Checker {
	c := checker.Linearizable[int64]{
		AtLeast: minimumSamples / 2, // clients take turns, so tokens are rarer than other operations
		Model: linear.Model[int64]{
			Name: "an ascending " + noun, Init: math.MinInt64,
			Say: func(in, _ any) string { return fmt.Sprintf("%s token %d", verb, in) },
			Step: func(highest int64, in, _ any) (int64, error) {
				next := in.(int64)
				if next < highest || strict && next == highest {
					return highest, fmt.Errorf("token %d was already %s", highest, verb)
				}
				return next, nil
			},
		},
		View: func(op *history.Op) []linear.Op {
			if n, ok := token(op); ok {
				return []linear.Op{linear.From(op, n, true)}
			}
			return nil
		},
	}
	return checker.Func(func(h *history.History) history.Result {
		r := c.Check(h)
		if n, _ := r.Evidence["succeeded"].(int); r.Verdict == history.Pass {
			r.Reason = fmt.Sprintf("%s were %s in ascending order", plural.Count(n, "token"), verb)
			r = r.Summarized("%s in ascending order", plural.Count(n, "token"))
		}
		return r
	})
}

// A hold is an interval in which an owner definitely held the lock. It starts when op returned.
type hold struct {
	op    *history.Op
	until time.Duration
}

// faultAftermath is how long after its end a fault may still end a session or cause a failover.
const faultAftermath = 10 * time.Second

// holds returns the intervals in which an owner must have held the lock exclusively, sorted by start. An interval lasts
// at most half of the lock's TTL, because servers round expiry times. It ends earlier if the owner sends a release, or
// a request that fails.
func holds(s settings, h *history.History) []*hold {
	var all []*hold
	byOwner := map[string]*hold{}
	end := func(owner string, at time.Duration) {
		if held := byOwner[owner]; held != nil {
			held.until = min(held.until, at)
		}
	}
	for i := range h.Ops {
		switch op := &h.Ops[i]; in := op.In.(type) {
		case acquire:
			if served(op) {
				byOwner[in.Owner] = &hold{op, op.Call + time.Duration(in.TTLSeconds)*time.Second/2}
				all = append(all, byOwner[in.Owner])
			}
		case release:
			end(in.Owner, op.Call)
		case use:
			if op.Outcome != history.OK {
				end(in.Owner, op.Call)
			}
		}
	}
	all = slices.DeleteFunc(all, func(held *hold) bool {
		from, to := held.op.Call, held.until
		excuses := func(w history.Window) bool {
			clock := w.Kind == "clock" || w.Kind == nemesis.Custom && slices.Contains(s.ClockFaults, w.Form)
			return (s.Consistency == fencing || clock) && w.Start <= to && from <= w.End+faultAftermath
		}
		return to <= held.op.Return || soften.Disturbed(h, from, to) || slices.ContainsFunc(h.Windows, excuses)
	})
	slices.SortStableFunc(all, func(a, b *hold) int { return cmp.Compare(a.op.Return, b.op.Return) })
	return all
}

func checkExclusion(s settings, h *history.History) history.Result {
	all := holds(s, h)
	if len(all) < 2 {
		return history.Skipped("the lock was held fewer than 2 times while no fault was active")
	}
	for i, second := range all[1:] {
		if first := all[i]; second.op.Return < first.until {
			return history.Refuted([]int{first.op.Index, second.op.Index},
				"%s granted the lock to %s at %s, but %s held it from %s until at least %s",
				second.op.Node, second.op.In.(acquire).Owner, judging.Seconds(second.op.Return),
				first.op.In.(acquire).Owner, judging.Seconds(first.op.Return), judging.Seconds(first.until))
		}
	}
	return history.Passed("the lock was held %d times, and never by two clients at once", len(all))
}
