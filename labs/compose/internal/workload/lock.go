package workload

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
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
	Tokenless  bool   `json:"tokenless,omitempty"` // a successful reply is acknowledged, not granted
}

// granted is the reply to an acquire that got the lock and a fencing token.
type granted struct {
	Token int64 `json:"value"`
}

type release struct {
	Owner string `json:"owner"`
}

// extend is a request to renew the lock. The name renew belongs to the workload ttl, which the same client may serve.
type extend struct {
	Owner      string `json:"owner"`
	TTLSeconds int64  `json:"ttl"`
}

// use is a request to access the resource that the lock protects.
type use struct {
	Owner string `json:"owner"`
	Token int64  `json:"value"`
}

// The consistency models of the lock, besides [bestEffort].
const (
	fencing = "fencing" // a fault may take the lock from a holder that has a token, as it does when a session ends
	lease   = "lease"   // only a clock fault may take the lock from its holder early
)

func lock() definition {
	return definition{
		name:    "lock",
		aliases: []string{"fenced-lock", "fenced-lease", "lease", "mutex"},
		about:   "A lock has one holder at a time, and its fencing tokens, if it has any, increase.",
		functions: []Function{
			{Name: "acquire", Params: []Param{{"owner", Text}, {"ttl", Integer}}, Writing: true,
				About: "Take the lock for ttl seconds and return its integer fencing token, or return null if it is held. " +
					"With the option tokens: false, return whether the owner got the lock."},
			{Name: "release", Params: []Param{{"owner", Text}}, Writing: true,
				About: "Release the lock if the owner holds it."},
			{Name: "extend", Params: []Param{{"owner", Text}, {"ttl", Integer}}, Writing: true, Optional: true, Added: true,
				About: "Restart the ttl and return true if the owner still holds the lock, or else return false."},
			{Name: "use", Params: []Param{{"token", Integer}}, Writing: true, Optional: true,
				About: "Access the protected resource, and return false if it has already seen a higher token."},
		},
		bodies:  []any{acquire{}, granted{}, release{}, extend{}, use{}},
		models:  []string{fencing, lease, bestEffort},
		options: []option{{"ttl", wholeSeconds, 3, 1, 3600}, {"tokens", boolean, 1, 0, 1}, settleOption()},
		call: func(body any) (string, []any) {
			switch in := body.(type) {
			case acquire:
				return "acquire", []any{in.Owner, in.TTLSeconds}
			case extend:
				return "extend", []any{in.Owner, in.TTLSeconds}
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
	var yesIf string
	switch in := body.(type) {
	case acquire:
		if v == nil || v == any(false) {
			return refused{}, nil
		}
		if !in.Tokenless {
			token, ok := integer(v)
			if !ok {
				return nil, errors.New("it must return an integer fencing token, or null if the lock is held; " +
					"if the lock has no tokens, add options: {tokens: false} to x-lab")
			}
			return granted{token}, nil
		}
		yesIf = "the owner got the lock"
	case extend:
		yesIf = "the system extended the lock"
	case use:
		yesIf = "the resource accepted the token"
	default:
		return acknowledged{}, nil
	}
	yes, ok := truth(v)
	if !ok {
		return nil, fmt.Errorf("it must return true if %s, and false if it did not", yesIf)
	}
	return verdictOf(yes), nil
}

func (s settings) hasTokens() bool { return s.values["tokens"] == 1 }

// faultsEndHolds reports whether any fault may take the lock from its holder, and not only a clock fault. The model
// fencing allows that only with tokens, because nothing else protects the resource from the earlier holder.
func (s settings) faultsEndHolds() bool {
	return s.Consistency == bestEffort || s.Consistency == fencing && s.hasTokens()
}

func lockGuarantees(s settings) (all []labs.Guarantee) {
	const exceptInFaults = ", except during a fault or shortly after one."
	if s.hasTokens() {
		all = append(all, guarantee("C1", "tokens-increase",
			"Each fencing token is higher than every token that was granted earlier.",
			ascending("token", "granted", true, func(op *history.Op) (int64, bool) {
				out, ok := op.Out.(granted)
				return out.Token, ok
			})))
	}
	except := ", except during a clock fault or shortly after one."
	if s.faultsEndHolds() {
		except = exceptInFaults
	}
	all = append(all, guarantee("C2", "mutual-exclusion", "No two clients hold the lock at once"+except,
		checker.Func(s.checkExclusion)))
	if s.hasTokens() && s.defines("use") {
		all = append(all, guarantee("C3", "fenced",
			"The resource accepts no token that is lower than one it accepted earlier.",
			ascending("resource's token", "accepted", false, func(op *history.Op) (int64, bool) {
				in, ok := op.In.(use)
				return in.Token, ok && served(op)
			})))
	}
	if s.defines("extend") {
		except = "."
		if s.Consistency == bestEffort {
			except = exceptInFaults
		}
		all = append(all, guarantee("C4", "lost-lock-stays-lost",
			"An owner cannot extend the lock after another owner has acquired it"+except, checker.Func(s.checkRevival)))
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

// A hold is an interval in which an owner definitely held the lock. It starts when op, an acquire or an extend, returned.
type hold struct {
	op    *history.Op
	owner string
	until time.Duration
}

// faultAftermath is how long after its end a fault may still end a session or cause a failover.
const faultAftermath = 10 * time.Second

// excused reports whether the model lets a fault take the lock from its holder between two times.
func (s settings) excused(h *history.History, from, to time.Duration) bool {
	return soften.Disturbed(h, from, to) || slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		clock := w.Kind == "clock" || w.Kind == nemesis.Custom && slices.Contains(s.ClockFaults, w.Form)
		return (s.faultsEndHolds() || clock) && w.Start <= to && from <= w.End+faultAftermath
	})
}

// holds returns the intervals in which an owner must have held the lock exclusively, sorted by start. An interval lasts
// at most half of the lock's TTL, because servers round expiry times. It ends earlier if the owner sends a release, an
// extend that is refused, or a request that fails.
func (s settings) holds(h *history.History) []*hold {
	var all []*hold
	byOwner := map[string][]*hold{}
	end := func(owner string, at time.Duration) {
		for _, held := range byOwner[owner] {
			held.until = min(held.until, at)
		}
	}
	take := func(op *history.Op, owner string, ttlSeconds int64) {
		if !served(op) {
			end(owner, op.Call)
			return
		}
		held := &hold{op, owner, op.Call + time.Duration(ttlSeconds)*time.Second/2}
		byOwner[owner] = append(byOwner[owner], held)
		all = append(all, held)
	}
	for i := range h.Ops {
		switch op := &h.Ops[i]; in := op.In.(type) {
		case acquire:
			take(op, in.Owner, in.TTLSeconds)
		case extend:
			take(op, in.Owner, in.TTLSeconds)
		case release:
			end(in.Owner, op.Call)
		case use:
			if op.Outcome != history.OK {
				end(in.Owner, op.Call)
			}
		}
	}
	all = slices.DeleteFunc(all, func(held *hold) bool {
		return held.until <= held.op.Return || s.excused(h, held.op.Call, held.until)
	})
	slices.SortStableFunc(all, func(a, b *hold) int { return cmp.Compare(a.op.Return, b.op.Return) })
	return all
}

func (s settings) checkExclusion(h *history.History) history.Result {
	all := s.holds(h)
	owners := map[string]bool{}
	var first *hold // of the holds so far, the one that ends last
	for _, second := range all {
		if first != nil && first.owner != second.owner && second.op.Return < first.until {
			return history.Refuted([]int{first.op.Index, second.op.Index},
				"%s granted the lock to %s at %s, but %s held it from %s until at least %s",
				second.op.Node, second.owner, judging.Seconds(second.op.Return),
				first.owner, judging.Seconds(first.op.Return), judging.Seconds(first.until))
		}
		if first == nil || second.until > first.until {
			first = second
		}
		owners[second.owner] = true
	}
	passed := history.Passed("the lock was held %d times, and never by two clients at once", len(owners))
	switch {
	case !s.hasTokens(): // this is then the main guarantee, which needs evidence
		return judging.Enough(passed, contested(h, all), minimumSamples/2, "acquires were answered while the lock was held")
	case len(owners) < 2:
		return history.Skipped("the lock was held fewer than 2 times while no fault was active")
	}
	return passed
}

// contested counts the answered acquires that overlap the hold of another owner. Only they can violate mutual exclusion.
// The holds must be sorted by start, and those of different owners must not overlap.
func contested(h *history.History, holds []*hold) (n int) {
	for i := range h.Ops {
		op := &h.Ops[i]
		in, acquires := op.In.(acquire)
		if !acquires || op.Outcome != history.OK {
			continue
		}
		started := sort.Search(len(holds), func(i int) bool { return holds[i].op.Return >= op.Return })
		if started > 0 && holds[started-1].owner != in.Owner && op.Call < holds[started-1].until {
			n++
		}
	}
	return n
}

// checkRevival fails if an extend succeeds although another owner acquired the lock between that extend and its owner's
// acquire. An owner may extend a lock that expired, if no other owner has had it.
func (s settings) checkRevival(h *history.History) history.Result {
	var grants []*history.Op
	position := map[string]int{} // in grants, by owner
	var late, extended int
	for i := range h.Ops {
		switch op := &h.Ops[i]; in := op.In.(type) {
		case acquire:
			if served(op) {
				position[in.Owner] = len(grants)
				grants = append(grants, op)
			}
		case extend:
			at, known := position[in.Owner]
			if !known || op.Outcome != history.OK {
				continue
			}
			if served(op) {
				extended++
			}
			own, later := grants[at], grants[at+1:]
			between := slices.IndexFunc(later, func(other *history.Op) bool { return own.Before(other) && other.Before(op) })
			if between < 0 || s.Consistency == bestEffort && s.excused(h, own.Call, op.Return) {
				continue
			}
			if other := later[between]; served(op) {
				return history.Refuted([]int{own.Index, other.Index, op.Index},
					"%s extended the lock that it acquired at %s, although %s had acquired the lock at %s",
					in.Owner, judging.Seconds(own.Return), other.In.(acquire).Owner, judging.Seconds(other.Return))
			}
			late++
		}
	}
	if extended == 0 { // a client that refuses every extend must not pass
		return history.Doubted("no extend succeeded")
	}
	if late == 0 {
		return history.Skipped("no owner tried to extend the lock after another owner had acquired it")
	}
	return history.Passed("the system refused %s of a lock that another owner had acquired", plural.Count(late, "extension"))
}
