package analytics

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	a "faultlab/nodes/designs/analytics"
	"faultlab/nodes/replicated"
)

// facts holds the data that the checks derive from a history. That data includes the people who are counted in each
// window, and the replies to each query.
type facts struct {
	h       *history.History
	t       nodes.Topology     // provides the values of the knobs
	batches []batch            // accepted batches, sorted by region and then in the order of acceptance
	pages   map[page]*tally    // the true counts that result from batches
	asks    map[string]*answer // by query ID
	order   []string           // the keys of asks, in the order of their first request
	again   int                // number of uploads that repeated a batch ID
	twice   int                // number of repeated reports by one person for a metric in a window
	cheats  int
	sent    []*sending                 // batches, in the order of their first request
	unknown []batch                    // if nodes emit no events: batches of unknown outcome, with their earliest window
	closed  map[string][]time.Duration // by region: when each window closed, from window 1; 0 if no event reported it
	others  []int                      // indexes of the operations that reuse the ID of a different query
}

type batch struct {
	a.Counts
	*sending
}

// A sending summarizes all attempts to upload one batch.
type sending struct {
	first, acked *history.Op // the first attempt, and the first attempt that was acknowledged
	rejected     bool
}

func (s *sending) window() int { return s.acked.Out.(a.Taken).Window }

// A page identifies one metric of one region in one window.
type page struct {
	region, metric string
	window         int
}

// A tally holds the true counts, without noise, for one metric of one region in one window.
type tally struct {
	counts []int // number of people who reported each bucket
	people int
	cheats int
	seen   map[string]batch // the batch that counts for each person

	// If the nodes emit no events, the history may not determine which reports count.
	unordered int // people with two concurrent reports, either of which may count
	unknown   int // reports that may or may not have been counted
}

// An answer summarizes all attempts of one query.
type answer struct {
	a.Ask
	call time.Duration // the time of the first attempt
	told []int         // indexes of the operations that got a final reply: an answer or a refusal
	from map[string]bool
}

func factsOf(h *history.History) *facts {
	f := &facts{h: h, pages: map[page]*tally{}, asks: map[string]*answer{}, closed: map[string][]time.Duration{}}
	sent := map[string]*sending{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if isInvalid(op.In) {
			continue
		}
		if id := batchID(op.In); id != "" {
			s := sent[id]
			if s == nil {
				s = &sending{first: op}
				sent[id], f.sent = s, append(f.sent, s)
			} else {
				f.again++
			}
			if _, ok := op.Out.(a.Taken); ok && s.acked == nil {
				s.acked = op
			}
			// A rejection by another region says nothing about earlier attempts.
			s.rejected = op.Outcome == history.Failed && (s.first == op || !abroad(op))
		}
		b, ok := op.In.(a.Ask)
		if !ok {
			continue
		}
		x := f.asks[b.ID]
		if x == nil {
			x = &answer{Ask: b, call: op.Call, from: map[string]bool{}}
			f.asks[b.ID] = x
			f.order = append(f.order, b.ID)
		}
		if x.About() != b.About() {
			f.others = append(f.others, i)
			continue
		}
		x.from[op.Region] = true
		if _, no := op.Out.(replicated.Refused); no || op.Outcome == history.OK {
			x.told = append(x.told, i)
		}
	}
	counted := map[string]bool{}
	for i := range h.Events {
		switch b := h.Events[i].Event.(type) {
		case a.Counts:
			if !counted[b.ID] && sent[b.ID] != nil {
				counted[b.ID] = true
				f.batches = append(f.batches, batch{b, sent[b.ID]})
			}
		case a.Closed:
			all := f.closed[b.Region]
			for len(all) < b.Window {
				all = append(all, 0)
			}
			if all[b.Window-1] == 0 {
				all[b.Window-1] = h.Events[i].At
			}
			f.closed[b.Region] = all
		}
	}
	if len(h.Events) == 0 {
		f.batchesFromReplies()
	}
	slices.SortStableFunc(f.batches, func(x, y batch) int {
		return cmp.Or(cmp.Compare(x.Region, y.Region), cmp.Compare(x.Number, y.Number))
	})
	for _, b := range f.batches {
		switch in := b.first.In.(type) {
		case a.Events:
			for _, e := range in.Events {
				if e.Bucket >= 0 && e.Bucket < a.Buckets { // a refused manual request may have used the id first
					f.count(b, e.Metric, e.User, e.Bucket)
				}
			}
		case a.Shared:
			for _, user := range in.Users {
				f.count(b, in.Metric, user, truth(user, in.Metric))
			}
		}
	}
	return f
}

// batchesFromReplies derives f.batches and f.unknown from the replies to uploads. It is for nodes that emit no events.
func (f *facts) batchesFromReplies() {
	for _, s := range f.sent {
		region := s.first.Region
		if s.acked != nil {
			counts := a.Counts{Region: region, ID: batchID(s.first.In), Window: s.window(), Number: s.acked.Index}
			f.batches = append(f.batches, batch{counts, s})
		} else if !s.rejected {
			f.unknown = append(f.unknown, batch{a.Counts{Region: region, Window: f.openAtLeast(region, s.first.Call)}, s})
		}
	}
}

// openAtLeast returns a lower bound on the window that is open in a region at the given time.
func (f *facts) openAtLeast(region string, at time.Duration) (window int) {
	for _, s := range f.sent {
		if s.acked != nil && s.first.Region == region && s.acked.Return < at {
			window = max(window, s.window())
		}
	}
	return window
}

// mayBeGone reports whether a region may have discarded a window by the given time.
func (f *facts) mayBeGone(region string, window int, by time.Duration) bool {
	for _, s := range f.sent {
		if s.acked != nil && s.first.Region == region && s.first.Call > by {
			return s.window() >= window+a.Keeps
		}
	}
	return f.openAtLeast(region, f.h.End)+1 >= window+a.Keeps // a window may close after the last batch
}

// isVague reports whether a window of a region may hold a batch whose outcome is unknown.
func (f *facts) isVague(region string, window int) bool {
	return slices.ContainsFunc(f.unknown, func(b batch) bool { return b.Region == region && b.Window <= window })
}

// faultFree reports whether the interval [from, to] was free of faults that can delay or lose a message.
func (f *facts) faultFree(from, to time.Duration) bool {
	return judging.FaultFree{Of: judging.Harmful | judging.Reorders}.Between(f.h, from, to)
}

// describe names an operation in the reason of a verdict, such as `client c3's query "c3:17" at 12.345 s`.
func describe(op *history.Op) string {
	what := "request"
	switch in := op.In.(type) {
	case a.Events, a.Shared:
		what = fmt.Sprintf("upload of batch %q", batchID(in))
	case a.Ask:
		what = fmt.Sprintf("query %q", in.ID)
	case a.Dashboard:
		what = "dashboard read for consumer " + in.Consumer
	case a.Keys:
		what = "request for the keys of region " + in.Region
	case a.Proof:
		what = fmt.Sprintf("request to region %s for a proof of audit entry %q", in.Region, in.ID)
	}
	return fmt.Sprintf("client %s's %s at %s", op.Client, what, judging.Seconds(op.Call))
}

// outcome describes a reply in the reason of a verdict.
func outcome(reply any) string {
	switch out := reply.(type) {
	case nil, replicated.NotNow:
		return "no answer"
	case replicated.Refused:
		return fmt.Sprintf("the rejection %q", out.Why)
	case a.Answer:
		return fmt.Sprintf("the counts %v with a remaining budget of ε = %d", out.Counts, out.Left)
	}
	return "an acknowledgement"
}

func (f *facts) count(b batch, metric, user string, bucket int) {
	t := f.pages[page{b.Region, metric, b.Window}]
	if t == nil {
		t = &tally{counts: make([]int, a.Buckets), seen: map[string]batch{}}
		f.pages[page{b.Region, metric, b.Window}] = t
	}
	before, seen := t.seen[user]
	switch {
	case seen:
		f.twice++
		// Only a person's first report counts, and concurrent batches have no known order if the nodes emit no events.
		if len(f.h.Events) == 0 && b.first.Call < before.acked.Return {
			t.unordered++
		}
		return
	case cheats(user):
		t.cheats++
		f.cheats++
	default:
		t.people++
		t.counts[bucket]++
	}
	t.seen[user] = b
}

// on returns the true counts for a query's metric and window, with one tally for each queried region.
func (f *facts) on(b *answer) (all []tally) {
	for _, region := range b.Regions {
		t := tally{counts: make([]int, a.Buckets)}
		if counted := f.pages[page{region, b.Metric, b.Window}]; counted != nil {
			t = *counted
		}
		for _, u := range f.unknown {
			if u.Region == region && u.Window <= b.Window {
				t.unknown += reportsOn(u.first.In, b.Metric)
			}
		}
		all = append(all, t)
	}
	return all
}

// reportsOn returns the number of reports on a metric in a batch.
func reportsOn(request any, metric string) (n int) {
	if in, is := request.(a.Shared); is && in.Metric == metric {
		return len(in.Users)
	}
	in, _ := request.(a.Events)
	for _, e := range in.Events {
		if e.Metric == metric {
			n++
		}
	}
	return n
}

// first returns the first final reply to a query and the index of its operation, or nil and -1 if there was no final
// reply.
func (f *facts) first(b *answer) (out any, op int) {
	if len(b.told) == 0 {
		return nil, -1
	}
	return f.h.Ops[b.told[0]].Out, b.told[0]
}
