package workload

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
)

// An audit is the verdict on lost writes, with the figures for the summary.
type audit struct {
	result  history.Result
	losses  labs.Losses
	lacking *history.Op // the last final read that lacked a write which arrived later; may be nil
}

// A replica is the state of one node according to its last final reads.
type replica struct {
	node     string
	findings map[int64]finding     // by key
	reads    map[int64]*history.Op // by key
	lacks    int
	objects  catchUps
	current  bool          // it shows a write that was sent after the last heal
	frozen   bool          // it applied no write since the last heal
	improved time.Duration // when a read last found a write that all earlier reads lacked
	lastRead time.Duration
	lacking  *history.Op // the read before the one at improved
}

// audit decides which acknowledged writes are lost.
//
// Nodes may disagree at the end of a run: a replica lags, or a deposed primary keeps its old state. The verdict rests
// on the current node that lacks the fewest writes. A node is current if it has a write from after the last heal. If no
// node is current, a loss is certain only if every node was read. If a node's reads alternate between replicas, as behind
// a proxy, its most complete replica counts. The verdict is unknown if the node was still catching up; see
// [settings.lostAfter].
func (d definition) audit(s settings, h *history.History) audit {
	if d.drains {
		return auditQueue(s, h)
	}
	return d.auditReplicas(s, h)
}

// judgeAudit completes the verdict of an audit. Unlike the audit, it depends on the consistency model.
func (d definition) judgeAudit(s settings, h *history.History, a audit) history.Result {
	if a.result.Verdict == history.Fail && d.allowsLate(s) {
		a.result.Reason += s.waitAdvice(h)
	}
	return s.timed(a.result, h, a.lacking)
}

func (d definition) auditReplicas(s settings, h *history.History) audit {
	l := d.ledger(s, h.Ops)
	a := audit{losses: labs.Losses{Acknowledged: l.acknowledged, AtLeast: l.bound != "", Duplicated: l.duplicated}}
	if l.acknowledged == 0 {
		return a.noWrites(d, h)
	}
	all := replicas(l, s, h)
	if len(all) == 0 {
		completed := func(op *history.Op) bool { return isFinal(op) && op.Return < h.End } // the run's end cuts off the others
		cause := cmp.Or(commonErrors(h, completed).Text, commonErrors(h, isFinal).Text)
		return a.undecided("no node answered all final reads%s", cause)
	}
	best, unread := all[0], silent(s, h, all)
	if best.lacks == 0 {
		a.lacking = best.lacking
		if l.summed != nil {
			if a.result = l.summed.settle(h, best.reads[0]); a.result.Verdict == history.Undetermined {
				a.losses.Undecided = true
				return a
			}
		}
		return a.intact(staleNote(all, unread), "the final reads found no loss among %s",
			plural.Count(l.acknowledged, "acknowledged write"))
	}
	missing, evidence := best.missing()
	lack := fmt.Sprintf("%s lacks %s", best.node, plural.Count(best.lacks, "acknowledged write"))
	recent := len(missing) > 0 && missing[0].op.Phase == history.Recovery
	switch {
	case len(unread) > 0 && (!best.current || recent):
		return a.undecided("%s, but it may be a stale replica, and %s did not answer the final reads",
			lack, judging.List(unread))
	case soften.Running(h, max(finalStart(h), best.improved), best.lastRead) < s.lostAfter():
		return a.undecided("%s, but it may still have been catching up when the final reads ended", lack)
	}
	a.losses.Note = cmp.Or(survivorNote(best, all), l.bound)
	return a.lost(h, best.lacks, missing, evidence, best.findings[0].detail)
}

// lostAfter returns how long the final reads must show no progress before a missing write counts as lost.
func (s settings) lostAfter() time.Duration { return s.settle() / 3 }

func isFinal(op *history.Op) bool { return op.Phase == history.Final }

// finalStart returns when the first operation of the final phase started.
func finalStart(h *history.History) time.Duration {
	if i := slices.IndexFunc(h.Ops, func(op history.Op) bool { return isFinal(&op) }); i >= 0 {
		return h.Ops[i].Call
	}
	return h.End
}

// replicas returns the nodes whose final reads covered every object, the most authoritative node first.
func replicas(l ledger, s settings, h *history.History) []*replica {
	byNode := map[string]*replica{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if !isFinal(op) || op.Outcome != history.OK {
			continue
		}
		r := byNode[op.Node]
		if r == nil {
			r = &replica{node: op.Node, objects: catchUps{}, findings: map[int64]finding{}, reads: map[int64]*history.Op{}}
			byNode[op.Node] = r
		}
		for _, f := range l.inspect(op) {
			if r.objects.observe(f, op) {
				r.improved, r.lacking = op.Call, r.reads[f.key]
			}
			r.reads[f.key] = op
			r.lastRead = op.Call
		}
	}
	var all []*replica
	for _, r := range byNode {
		for key, object := range r.objects {
			f := object.best(s.lostAfter())
			r.findings[key], r.reads[key] = f.finding, f.read
			r.lacks += f.lacks
			r.current, r.frozen = r.current || f.current, r.frozen || f.frozen
		}
		if len(r.findings) == l.objects {
			all = append(all, r)
		}
	}
	slices.SortFunc(all, func(a, b *replica) int {
		return cmp.Or(a.staleness()-b.staleness(), a.lacks-b.lacks, cmp.Compare(a.improved, b.improved),
			strings.Compare(a.node, b.node))
	})
	return all
}

// staleness returns 0 for a node whose state can decide the verdict, and 1 for a node that may be stale. A frozen node,
// which has applied no write since the last heal, may seem complete only because writes with an unknown outcome make up
// for the missing ones.
func (r *replica) staleness() int {
	if r.current || r.lacks == 0 && !r.frozen {
		return 0
	}
	return 1
}

// missing returns the writes that the node lacks, in the order of their acknowledgement. The evidence is the first of
// those writes, if it can be identified, and a read that lacks it.
func (r *replica) missing() (all []change, evidence []int) {
	var first *history.Op
	for _, key := range slices.Sorted(maps.Keys(r.findings)) {
		f := r.findings[key]
		if f.lacks > 0 && evidence == nil {
			evidence = []int{r.reads[key].Index}
		}
		for _, c := range f.missing {
			if first == nil || c.op.Return < first.Return {
				first, evidence = c.op, []int{c.op.Index, r.reads[key].Index}
			}
		}
		all = append(all, f.missing...)
	}
	slices.SortStableFunc(all, func(a, b change) int { return cmp.Compare(a.op.Return, b.op.Return) })
	return all, evidence
}

// silent returns the nodes that did not answer all final reads, except those that a fault removed permanently.
func silent(s settings, h *history.History, all []*replica) (names []string) {
	for _, id := range s.Nodes {
		removed := slices.ContainsFunc(h.Windows, func(w history.Window) bool {
			return slices.Contains(w.Permanent, string(id))
		})
		if !removed && !slices.ContainsFunc(all, func(r *replica) bool { return r.node == string(id) }) {
			names = append(names, string(id))
		}
	}
	return names
}

// staleNote names the nodes that lack writes which another node has, and the nodes whose state is not known.
func staleNote(all []*replica, unread []string) string {
	var stale, notes []string
	for _, r := range all {
		if r.lacks > 0 {
			stale = append(stale, fmt.Sprintf("%s lacks %s", r.node, plural.Count(r.lacks, "write")))
		}
	}
	if len(stale) > 0 {
		notes = append(notes, "stale but not lost: "+judging.List(stale))
	}
	if len(unread) > 0 {
		notes = append(notes, judging.List(unread)+" did not answer the final reads")
	}
	return strings.Join(notes, "; ")
}

// survivorNote names the nodes that still have a write that is missing from the given replica "best".
func survivorNote(best *replica, all []*replica) string {
	var names []string
	for _, r := range all[1:] {
		for key, f := range best.findings {
			lacked := map[int64]bool{}
			for _, c := range r.findings[key].missing {
				lacked[c.value] = true
			}
			if slices.ContainsFunc(f.missing, func(c change) bool { return !lacked[c.value] }) {
				names = append(names, r.node)
				break
			}
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("the nodes diverged: writes that %s lacks remain on %s, and no node has all writes",
		best.node, judging.List(names))
}

func (a audit) noWrites(d definition, h *history.History) audit {
	isWrite := func(op *history.Op) bool { return d.class(op.In) == writes }
	a.result = history.Doubted("no write was acknowledged%s", commonErrors(h, isWrite))
	return a
}

func (a audit) undecided(format string, args ...any) audit {
	a.result = history.Doubted(format, args...)
	a.losses.Undecided = true
	return a
}

func (a audit) intact(note, format string, args ...any) audit {
	a.result, a.losses.Note = history.Passed(format, args...), note
	if note != "" {
		a.result.Reason += "; " + note
	}
	a.result = a.result.Sampled(history.Samples{
		What: "writes were acknowledged", Count: a.losses.Acknowledged, Minimum: minimumSamples,
	})
	return a
}

// lost returns the failure for n lost writes. If they cannot be identified, detail explains the count.
func (a audit) lost(h *history.History, n int, missing []change, evidence []int, detail string) audit {
	a.losses.Lost = n
	for _, c := range missing {
		a.losses.Writes = append(a.losses.Writes, labs.LostWrite{
			Op: c.op.Index, Write: c.text, Node: c.op.Node, At: c.op.Return, Fault: nearestFault(h, c.op.Return),
		})
	}
	verb := "were"
	if n == 1 {
		verb = "was"
	}
	if len(missing) > 0 {
		first := a.losses.Writes[0]
		detail = fmt.Sprintf("the first is %q, acknowledged at %s", first.Write, judging.Seconds(first.At))
		if first.Fault != "" {
			detail += ", " + first.Fault
		}
	}
	a.result = history.Refuted(evidence, "%s writes %s lost; %s", a.losses, verb, detail).As("lost")
	return a
}
