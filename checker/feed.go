package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/spelling"
)

// Feed checks a change feed. Writes and deletes return revisions, and a watch returns the events after a revision.
// Revisions are positive and need not be consecutive. One revision may have several events, of different keys.
//
// Each watch is judged by the revision that it requested, so it does not matter whether the client kept a stream open or
// opened a new one. A watch may be stale and may return nothing, but it must return whole revisions.
//
// The Evidence of a failure has the first example of each anomaly under "examples", as a map[string]history.Result.
type Feed struct {
	View func(op *history.Op) (FeedOp, bool)

	// Coalescing allows the feed to omit a change if a later change of the same key may have replaced it.
	Coalescing bool
	// SelfCompacting means that the system discards old events on its own, so any watch may report a compaction.
	SelfCompacting bool
	// Anomalies are the anomalies to report. Nil means all except FeedReapplied, which a driver's retry can cause.
	Anomalies []string
}

// The anomalies of a change feed.
const (
	FeedBackwards    = "backwards"        // an event is not after the watch's start, or is older than the previous event
	FeedDuplicate    = "duplicate"        // a watch returned one event twice
	FeedInvented     = "invented"         // no operation can have caused an event
	FeedDisagreement = "disagreement"     // two operations saw different events at one revision
	FeedGap          = "gap"              // a watch skipped an event
	FeedRevision     = "revision-order"   // a change got a lower revision than a change that was acknowledged earlier
	FeedCompaction   = "false-compaction" // a watch reported a compaction that no client requested
	FeedReapplied    = "reapplied"        // one change has several revisions

	feedShared = "shared-revision" // a key has two events at one revision
)

var feedAnomalies = []string{
	FeedBackwards, FeedDuplicate, FeedInvented, FeedDisagreement, FeedGap, FeedRevision, FeedCompaction, FeedReapplied,
	feedShared,
}

// A FeedEvent is a change of a key at a revision.
type FeedEvent struct {
	Revision int64
	Key      string
	Value    string // "" for a delete
}

func (e FeedEvent) change() FeedEvent { return FeedEvent{Key: e.Key, Value: e.Value} }

func (e FeedEvent) call() string {
	if e.Value == "" {
		return fmt.Sprintf("delete(%s)", e.Key)
	}
	return fmt.Sprintf("write(%s, %s)", e.Key, e.Value)
}

// String returns the event as "write(3, 7) at revision 12".
func (e FeedEvent) String() string { return fmt.Sprintf("%s at revision %d", e.call(), e.Revision) }

// A FeedOp is a change, a compaction or a watch.
type FeedOp struct {
	// Change is set for a write or a delete. Its revision is 0 unless the operation succeeded and returned a revision.
	Change *FeedEvent
	// Compact is set for a compaction, which may discard the events up to and including that revision.
	Compact *int64

	After     int64 // a watch asks for the events after this revision
	Events    []FeedEvent
	Compacted bool // the watch reported that some of those events were discarded

	key      string        // the only key that the watch follows; "": all keys
	progress map[int]int64 // the revisions of progress notifications, by the number of events before them
}

// reached returns the revision up to which a watch claims to have delivered every event, or 0 if it claims nothing.
func (w FeedOp) reached() (revision int64) {
	for _, e := range w.Events {
		revision = max(revision, e.Revision)
	}
	for _, notified := range w.progress {
		revision = max(revision, notified)
	}
	return revision
}

// A feedOp pairs an operation of the history with its translation by Feed.View.
type feedOp struct {
	*history.Op
	FeedOp
}

// String names the operation: "watch #12 (client c1 via n2, after revision 5)".
func (o *feedOp) String() string {
	by := o.Client
	if spelling.IsClientID(by) {
		by = "client " + by
	}
	if o.Node != "" {
		by += " via " + o.Node
	}
	if o.Change != nil {
		return fmt.Sprintf("%s #%d (%s)", o.Change.call(), o.Index, by)
	}
	return fmt.Sprintf("watch #%d (%s, after revision %d)", o.Index, by, o.After)
}

// A sighting pairs an event with the operation that proves that the event happened: the acknowledged write or delete,
// or else the first watch that returned the event.
type sighting struct {
	FeedEvent
	by *feedOp
}

func (s sighting) proof() string {
	if s.by.Change != nil {
		return fmt.Sprintf("%s was acknowledged with revision %d", s.by, s.Revision)
	}
	return fmt.Sprintf("%s returned %s", s.by, s.FeedEvent)
}

// feedState is the index of one history, and the anomalies found in it.
type feedState struct {
	Feed
	watches, compactions []*feedOp               // the successful watches; the compactions that did not fail
	acknowledged         []*feedOp               // the changes with a revision
	causes               map[FeedEvent][]*feedOp // all changes, by key and value
	changesOf            map[string][]*feedOp    // the changes that did not fail, by key
	known                []sighting              // every event that has a cause, by revision
	strays               map[string]int64        // by key, the highest revision of an event that only watches prove
	found                map[string]history.Result
}

func (f Feed) index(h *history.History) *feedState {
	s := &feedState{
		Feed: f, causes: map[FeedEvent][]*feedOp{}, changesOf: map[string][]*feedOp{}, strays: map[string]int64{},
		found: map[string]history.Result{},
	}
	seen := map[FeedEvent]bool{}
	for i := range h.Ops {
		view, ok := f.View(&h.Ops[i])
		o := &feedOp{&h.Ops[i], view}
		switch {
		case !ok:
		case o.Change != nil:
			s.causes[o.Change.change()] = append(s.causes[o.Change.change()], o)
			if o.Outcome != history.Failed {
				s.changesOf[o.Change.Key] = append(s.changesOf[o.Change.Key], o)
			}
			if o.Outcome == history.OK && o.Change.Revision > 0 {
				s.acknowledged, s.known = append(s.acknowledged, o), append(s.known, sighting{*o.Change, o})
				seen[*o.Change] = true
			}
		case o.Compact != nil && o.Outcome != history.Failed:
			s.compactions = append(s.compactions, o)
		case o.Compact == nil && o.Outcome == history.OK:
			s.watches = append(s.watches, o)
		}
	}
	slices.SortStableFunc(s.watches, func(a, b *feedOp) int { return cmp.Compare(a.Return, b.Return) })
	for _, w := range s.watches {
		for _, e := range w.Events {
			if s.caused(e, w) && !seen[e] {
				seen[e], s.known = true, append(s.known, sighting{e, w})
				s.strays[e.Key] = max(s.strays[e.Key], e.Revision)
			}
		}
	}
	slices.SortStableFunc(s.known, func(a, b sighting) int { return cmp.Compare(a.Revision, b.Revision) })
	return s
}

// Check implements Checker. If there are several anomalies, the failure's reason describes the earliest visible
// anomaly.
func (f Feed) Check(h *history.History) history.Result {
	s := f.index(h)
	events := 0
	for i, w := range s.watches {
		events += len(w.Events)
		if s.checkOrder(w, s.watches[:i]) {
			s.checkGaps(w)
		}
		s.checkCompaction(w)
	}
	s.checkRevisions()
	s.checkUnique()
	s.checkReapplied()

	var first history.Result
	for _, name := range feedAnomalies {
		if r, ok := s.found[name]; ok && (first.Ops == nil || slices.Max(r.Ops) < slices.Max(first.Ops)) {
			first = r
		}
	}
	switch {
	case first.Ops != nil:
		first.Evidence = map[string]any{"examples": s.found}
		return first
	case events == 0:
		return history.Doubted("no watch returned an event")
	}
	return history.Passed("%s returned %s, and %s acknowledged", plural.Count(len(s.watches), "watch"),
		plural.Count(events, "event"), countWere(len(s.acknowledged), "change"))
}

// countWere returns a count as the subject of a passive clause: "1 change was", "2 changes were".
func countWere(n int, noun string) string {
	if n == 1 {
		return plural.Count(n, noun) + " was"
	}
	return plural.Count(n, noun) + " were"
}

// Undelivered returns the acknowledged changes after a revision that no watch returned, in the order of their revisions.
// It omits the changes that a coalescing feed may skip.
func (f Feed) Undelivered(h *history.History, after int64) (changes []*history.Op) {
	s, delivered := f.index(h), map[FeedEvent]bool{}
	for _, w := range s.watches {
		for _, e := range w.Events {
			delivered[e] = true
		}
	}
	for _, k := range s.knownAfter(after) {
		if k.by.Change != nil && !delivered[k.FeedEvent] && !s.replaced(k, nil) {
			changes = append(changes, k.by.Op)
		}
	}
	return changes
}

// wants reports whether an anomaly is to be reported, and has no example yet.
func (s *feedState) wants(anomaly string) bool {
	if _, found := s.found[anomaly]; found {
		return false
	}
	return slices.Contains(s.Anomalies, anomaly) || s.Anomalies == nil && anomaly != FeedReapplied
}

func (s *feedState) report(anomaly string, ops []*feedOp, format string, args ...any) {
	if !s.wants(anomaly) {
		return
	}
	var indices []int
	for _, o := range ops {
		indices = append(indices, o.Index)
	}
	slices.Sort(indices)
	s.found[anomaly] = history.Refuted(slices.Compact(indices), format, args...).As(anomaly)
}

func (s *feedState) knownAfter(revision int64) []sighting {
	return s.known[sort.Search(len(s.known), func(i int) bool { return s.known[i].Revision > revision }):]
}

// mayPrecede reports whether an operation may have taken effect before a watch returned.
func (o *feedOp) mayPrecede(w *feedOp) bool { return o.Outcome != history.Failed && !w.Before(o.Op) }

// caused reports whether some change can have caused an event of a watch, and reports the anomaly otherwise. A change
// that returned another revision counts, because a driver may have sent it twice.
func (s *feedState) caused(e FeedEvent, w *feedOp) bool {
	causes := s.causes[e.change()]
	if slices.ContainsFunc(causes, func(c *feedOp) bool { return c.mayPrecede(w) }) {
		return true
	}
	switch {
	case len(causes) > 0 && causes[0].Outcome == history.Failed:
		s.report(FeedInvented, []*feedOp{w, causes[0]}, "%s returned %s, but %s failed", w, e, causes[0])
	case len(causes) > 0:
		s.report(FeedInvented, []*feedOp{w, causes[0]}, "%s returned %s before %s started", w, e, causes[0])
	case s.wants(FeedInvented):
		ops, instead := []*feedOp{w}, ""
		if i := slices.IndexFunc(s.acknowledged, func(c *feedOp) bool { return c.Change.Revision == e.Revision }); i >= 0 {
			c := s.acknowledged[i]
			ops, instead = append(ops, c), "; "+sighting{*c.Change, c}.proof()
		}
		s.report(FeedInvented, ops, "%s returned %s, but no client made that change%s", w, e, instead)
	}
	return false
}

// checkOrder reports whether the events of the watch w are in order. The parameter earlier lists the watches that
// returned before w.
func (s *feedState) checkOrder(w *feedOp, earlier []*feedOp) bool {
	times := map[FeedEvent]int{}
	var notified int64
	for i, e := range w.Events {
		times[e]++
		notified = max(notified, w.progress[i])
		switch {
		case w.key != "" && e.Key != w.key:
			s.report(FeedInvented, []*feedOp{w}, "%s follows only the key %s, but returned %s", w, w.key, e)
			return false
		case notified > 0 && e.Revision <= notified:
			s.report(FeedBackwards, []*feedOp{w}, "%s returned %s after a progress notification for revision %d",
				w, e, notified)
			return false
		case w.progress[i+1] > 0 && w.progress[i+1] < e.Revision:
			s.report(FeedBackwards, []*feedOp{w}, "%s returned a progress notification for revision %d after %s",
				w, w.progress[i+1], e)
			return false
		case e.Revision <= w.After:
			if s.wants(FeedBackwards) {
				s.reportRewind(w, e, earlier)
			}
			return false
		case times[e] > 1 && times[e] > s.possibleTimes(e):
			s.report(FeedDuplicate, []*feedOp{w}, "%s returned %s more than once", w, e)
			return false
		case i > 0 && e.Revision < w.Events[i-1].Revision:
			s.report(FeedBackwards, []*feedOp{w}, "the feed went back: %s returned %s after %s", w, e, w.Events[i-1])
			return false
		}
	}
	return true
}

// possibleTimes returns the number of changes that may have caused exactly this event.
func (s *feedState) possibleTimes(e FeedEvent) (n int) {
	for _, c := range s.causes[e.change()] {
		if c.Outcome != history.Failed && (c.Change.Revision == 0 || c.Change.Revision == e.Revision) {
			n++
		}
	}
	return n
}

// reportRewind reports that the watch w returned an event e at or before w's start revision. The report also names the
// earlier watch that had reached that revision.
func (s *feedState) reportRewind(w *feedOp, e FeedEvent, earlier []*feedOp) {
	ops, reached := []*feedOp{w}, ""
	for _, p := range slices.Backward(earlier) {
		if n := len(p.Events); p.Client == w.Client && n > 0 && p.Events[n-1].Revision == w.After {
			ops, reached = append(ops, p), fmt.Sprintf("; %s had already returned revision %d", p, w.After)
			break
		}
	}
	s.report(FeedBackwards, ops, "the feed went back: %s returned %s%s", w, e, reached)
}

// checkGaps looks for a known event that the watch w skipped between its start revision and its last event or
// progress notification. The events of w must be in order.
func (s *feedState) checkGaps(w *feedOp) {
	rest := w.Events // from the revision of k on
	reached := w.reached()
	for _, k := range s.knownAfter(w.After) {
		for len(rest) > 0 && rest[0].Revision < k.Revision {
			rest = rest[1:]
		}
		if k.Revision > reached {
			return
		}
		if w.key != "" && k.Key != w.key {
			continue
		}
		same := rest[:sort.Search(len(rest), func(i int) bool { return rest[i].Revision > k.Revision })]
		if slices.Contains(same, k.FeedEvent) || s.replaced(k, w) {
			continue
		}
		ops := []*feedOp{w, k.by}
		if len(same) > 0 {
			s.report(FeedDisagreement, ops, "%s, but %s lacks that event and has %s", k.proof(), w, same[0])
			continue
		}
		if len(rest) == 0 {
			s.report(FeedGap, ops, "the feed skipped an event: %s, but %s reported progress to revision %d without it",
				k.proof(), w, reached)
			return
		}
		from := "resumed at"
		if n := len(w.Events) - len(rest); n > 0 {
			from = fmt.Sprintf("went from revision %d to", w.Events[n-1].Revision)
		}
		s.report(FeedGap, ops, "the feed skipped an event: %s, but %s %s revision %d and reported no compaction",
			k.proof(), w, from, rest[0].Revision)
	}
}

// replaced reports whether a coalescing feed may omit an event from a watch, or from every watch if w is nil.
func (s *feedState) replaced(k sighting, w *feedOp) bool {
	return s.Coalescing && (s.strays[k.Key] > k.Revision || slices.ContainsFunc(s.changesOf[k.Key], func(c *feedOp) bool {
		itself := c == k.by || c.Change.change() == k.change() && len(s.causes[k.change()]) == 1
		// A change without a revision may have come later, unless it had returned before the event's change started.
		if c.Outcome == history.OK && c.Change.Revision == 0 && k.by.Change != nil && c.Before(k.by.Op) {
			return false
		}
		return !itself && (c.Change.Revision == 0 || c.Change.Revision >= k.Revision) && (w == nil || c.mayPrecede(w))
	}))
}

func (s *feedState) checkCompaction(w *feedOp) {
	if !w.Compacted || s.SelfCompacting {
		return
	}
	var highest *feedOp
	for _, c := range s.compactions {
		if c.mayPrecede(w) && (highest == nil || *c.Compact > *highest.Compact) {
			highest = c
		}
	}
	if highest == nil {
		s.report(FeedCompaction, []*feedOp{w}, "%s reported a compaction, but no compaction can have happened by then", w)
	} else if *highest.Compact <= w.After {
		s.report(FeedCompaction, []*feedOp{w, highest},
			"%s reported a compaction, but the highest compaction by then was compact(%d) #%d", w, *highest.Compact, highest.Index)
	}
}

// checkRevisions compares the revision of each event with the highest revision that was known before its change
// started. If only a watch proves the event, the earliest change that can have caused the event counts.
func (s *feedState) checkRevisions() {
	var byCall []sighting // each with the change that caused it
	for _, c := range s.acknowledged {
		byCall = append(byCall, sighting{*c.Change, c})
	}
	for _, k := range s.known {
		if k.by.Change == nil {
			causes := s.causes[k.change()] // in call order
			first := slices.IndexFunc(causes, func(c *feedOp) bool { return c.mayPrecede(k.by) })
			byCall = append(byCall, sighting{k.FeedEvent, causes[first]})
		}
	}
	byReturn := slices.Clone(s.known)
	slices.SortStableFunc(byCall, func(a, b sighting) int { return cmp.Compare(a.by.Call, b.by.Call) })
	slices.SortStableFunc(byReturn, func(a, b sighting) int { return cmp.Compare(a.by.Return, b.by.Return) })
	var highest sighting
	for _, c := range byCall {
		for ; len(byReturn) > 0 && byReturn[0].by.Return < c.by.Call; byReturn = byReturn[1:] {
			if byReturn[0].Revision > highest.Revision {
				highest = byReturn[0]
			}
		}
		if highest.by == nil || c.Revision >= highest.Revision {
			continue
		}
		ops := []*feedOp{highest.by, c.by}
		if i := slices.IndexFunc(s.known, func(k sighting) bool { return k.FeedEvent == c.FeedEvent }); i >= 0 {
			seen := s.known[i]
			ops = append(ops, seen.by)
			if seen.by.Change == nil { // the change itself returned another revision, or none
				s.report(FeedRevision, ops, "the revision decreased: %s, but before %s started, %s",
					seen.proof(), c.by, highest.proof())
				return
			}
		}
		s.report(FeedRevision, ops, "the revision decreased: %s got revision %d, but before it started, %s",
			c.by, c.Revision, highest.proof())
		return
	}
}

// checkUnique looks for two events of one key at one revision. It accepts two deletes, because a delete that changed
// nothing may return the current revision.
func (s *feedState) checkUnique() {
	latest := map[string]sighting{}
	for _, k := range s.known {
		other, ok := latest[k.Key]
		if ok && other.Revision == k.Revision && (other.Value != "" || k.Value != "") {
			s.report(feedShared, []*feedOp{other.by, k.by}, "key %s has two events at revision %d: %s, and %s",
				k.Key, k.Revision, other.proof(), k.proof())
			return
		}
		latest[k.Key] = k
	}
}

// checkReapplied looks for a change that was applied too often: the change appears at more revisions than there are
// operations that requested it.
func (s *feedState) checkReapplied() {
	if !s.wants(FeedReapplied) {
		return
	}
	sightings := map[FeedEvent][]sighting{}
	for _, k := range s.known {
		all, made := append(sightings[k.change()], k), 0
		sightings[k.change()] = all
		for _, c := range s.causes[k.change()] {
			if c.Outcome != history.Failed {
				made++
			}
		}
		if len(all) > made {
			previous := all[len(all)-2]
			s.report(FeedReapplied, []*feedOp{previous.by, k.by}, "%s was sent %s and has %d revisions: %s, and %s",
				k.call(), plural.Count(made, "time"), len(all), previous.proof(), k.proof())
			return
		}
	}
}
