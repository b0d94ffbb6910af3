package workload

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
)

// grant is a request for a new lease. Each attempt uses a new key.
type grant struct {
	Key        int64 `json:"key"`
	TTLSeconds int64 `json:"value"`
}

// leased is the reply to a grant.
type leased struct {
	ID string `json:"id"` // JSON, so that the client receives the id in the type that it returned
}

type renew struct {
	Key        int64  `json:"key"`
	ID         string `json:"id"`
	TTLSeconds int64  `json:"ttl"`
}

type revoke struct {
	Key int64  `json:"key"`
	ID  string `json:"id"`
}

type alive struct {
	Key int64  `json:"key"`
	ID  string `json:"id"`
}

// leaseState is the reply to an "alive" request, which queries whether a lease still exists.
type leaseState struct {
	Alive bool `json:"value"`
}

// bestEffort is the consistency model in which a fault may end a lease or a lock early, or bring it back.
const bestEffort = "best-effort"

func ttl() definition {
	return definition{
		name:    "ttl",
		aliases: []string{"expiry", "sessions"},
		about:   "A lease lasts while it is renewed, and expires when it is abandoned.",
		functions: []Function{
			{Name: "grant", Params: []Param{{"key", Integer}, {"ttl", Integer}}, Writing: true,
				About: "Create a lease of ttl seconds and return its id: the key, or a number or string that the system chose."},
			{Name: "renew", Params: []Param{{"id", Any}, {"ttl", Integer}}, Writing: true,
				About: "Restart the ttl of the lease and return true, or return false if the lease is gone."},
			{Name: "alive", Params: []Param{{"id", Any}}, About: "Return whether the lease exists, without renewing it."},
			{Name: "revoke", Params: []Param{{"id", Any}}, Writing: true, Optional: true,
				About: "End the lease, or return false if it is gone."},
		},
		bodies: []any{grant{}, leased{}, renew{}, revoke{}, alive{}, leaseState{}},
		models: []string{eventual, strong, bestEffort},
		options: []option{
			{"ttl", wholeSeconds, 3, 2, 3600}, {"tolerance", wholeSeconds, 1, 0, 3600}, {"grace", wholeSeconds, 10, 1, 3600},
			{"leases", number, 8, 1, 1000}, settleOption(),
		},
		varies: variation{mix: true, optional: "revoke"}, // C3 finds elections by the writes that fail
		call: func(body any) (string, []any) {
			switch in := body.(type) {
			case grant:
				return "grant", []any{in.Key, in.TTLSeconds}
			case renew:
				return "renew", []any{json.RawMessage(in.ID), in.TTLSeconds}
			case revoke:
				return "revoke", []any{json.RawMessage(in.ID)}
			}
			return "alive", []any{json.RawMessage(body.(alive).ID)}
		},
		reply: ttlReply,
		class: func(body any) class {
			if _, ok := body.(alive); ok {
				return reads
			}
			return writes
		},
		generator:  ttlGenerator,
		finisher:   newExpiries,
		guarantees: ttlGuarantees,
	}
}

func ttlReply(body any, raw json.RawMessage) (any, error) {
	v := scalar(decode(raw))
	yes, ok := truth(v)
	switch body.(type) {
	case grant:
		switch v.(type) {
		case string, json.Number:
			return leased{encode(v)}, nil
		}
		return nil, errors.New("it must return the id of the lease, as a number or a string")
	case revoke:
		return verdictOf(yes || !ok), nil
	case renew:
		if !ok {
			return nil, errors.New("it must return true if it renewed the lease, and false if the lease is gone")
		}
		return verdictOf(yes), nil
	}
	if !ok {
		return nil, errors.New("it must return true if the lease exists, and false if it does not")
	}
	return leaseState{yes}, nil
}

func (s settings) seconds(option string) time.Duration {
	return time.Duration(s.values[option]) * time.Second
}

// leaseView converts an operation for the lease checker. It names each lease by its id, as the servers' logs do.
func (s settings) leaseView(op *history.Op) (view checker.LeaseOp, ok bool) {
	var id string
	switch in := op.In.(type) {
	case grant:
		out, _ := op.Out.(leased)
		id = out.ID
		view.TTL, view.Tolerance, view.Grace = time.Duration(in.TTLSeconds)*time.Second, s.seconds("tolerance"), s.seconds("grace")
	case renew:
		id, view.Action = in.ID, checker.LeaseRenew
	case revoke:
		id, view.Action = in.ID, checker.LeaseRevoke
	case alive:
		id, view.Action = in.ID, checker.LeaseQuery
	}
	view.Lease, view.Gone = strings.Trim(id, `"`), leaseGone(op)
	return view, id != ""
}

// leaseGone reports whether the reply to an operation says that the lease does not exist.
func leaseGone(op *history.Op) bool { return op.Out == refused{} || op.Out == leaseState{false} }

func ttlGuarantees(s settings) []labs.Guarantee {
	check := func(method func(checker.Leases, *history.History) history.Result) checker.Checker {
		return checker.Func(func(h *history.History) history.Result {
			h = s.withUserFaults(h)
			c := checker.Leases{View: s.leaseView, StaleQueries: s.Consistency != strong}
			if s.Consistency == bestEffort {
				c.Excused = func(from, to time.Duration) bool {
					return soften.Disturbed(h, from, to) || slices.ContainsFunc(h.Windows, func(w history.Window) bool {
						return w.Start <= to && from <= w.EffectEnd()+faultAftermath
					})
				}
			}
			r := method(c, h)
			if r.Chance && c.Excused != nil && len(h.Windows) > 0 {
				return history.Skipped("%s", r.Reason)
			}
			return r
		})
	}
	except := " This is not checked during a clock fault or shortly after one."
	if s.Consistency == bestEffort {
		except = " This is not checked during a fault or shortly after one."
	}
	if s.Consistency != strong {
		except += " The client's alive function may return stale results."
	}
	return []labs.Guarantee{
		guarantee("C1", "leases-last",
			"A lease is alive for its TTL after the start of its last acknowledged grant or renewal."+except,
			check(checker.Leases.Last)),
		guarantee("C2", "leases-stay-gone", "A lease that expired or was revoked does not come back."+except,
			check(checker.Leases.StayGone)),
		guarantee("C3", "leases-expire",
			fmt.Sprintf("A lease that is not renewed expires within its TTL plus %s, if no fault occurs in that time.",
				judging.Limit(s.seconds("grace"))),
			checker.Func(func(h *history.History) history.Result {
				return checker.Leases{View: s.leaseView}.Expire(withOutages(s.withUserFaults(h)))
			})),
	}
}

// withUserFaults returns the history with its user-defined faults adjusted. A fault that skews a clock becomes a clock
// fault, and a fault with a permanent action lasts until the end of the run.
func (s settings) withUserFaults(h *history.History) *history.History {
	c := *h
	c.Windows = slices.Clone(h.Windows)
	for i, w := range c.Windows {
		if w.Kind == nemesis.Custom && slices.Contains(s.ClockFaults, w.Form) {
			c.Windows[i].Kind = "clock"
		}
		if w.Kind == nemesis.Custom && slices.Contains(s.PermanentFaults, w.Form) {
			c.Windows[i].End = max(w.End, h.End)
		}
	}
	return &c
}

// withOutages returns the history with an added fault for each period in which the system acknowledged no write. Such a
// period may be an election, after which many systems restart every TTL.
func withOutages(h *history.History) *history.History {
	c := *h
	c.Windows = slices.Clone(h.Windows)
	for _, g := range ttl().gaps(h) {
		if g.open {
			g.to = h.End
		}
		if g.to-g.from >= noticeableGap {
			c.Windows = append(c.Windows, history.Window{Start: g.from, End: g.to})
		}
	}
	return &c
}
