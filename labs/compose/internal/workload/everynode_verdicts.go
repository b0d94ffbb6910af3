package workload

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// verdicts judges the guarantees R2 (all-recover) and A1 (replicas-agree) from each node's replies in a history.
type verdicts struct {
	*survey
	definition definition
	settings   settings
	h          *history.History
	excused    string // a clause about the nodes that are not in the survey
	lenient    bool   // the survey has exempt nodes, so a disagreement is no violation
}

// newVerdicts surveys the nodes that are not exempt. If those are fewer than two, it adds the nodes that lost their data
// and have recovered.
func newVerdicts(d definition, s settings, h *history.History) *verdicts {
	v := verdictsWith(d, s, h, nil)
	if len(v.nodes) >= 2 {
		return v
	}
	var recovered []string
	all := verdictsWith(d, s, h, s.names())
	for _, n := range all.nodes {
		if all.livenessOf(n).Verdict == history.Pass {
			recovered = append(recovered, n.name)
		}
	}
	v = verdictsWith(d, s, h, recovered)
	v.lenient = true
	return v
}

// verdictsWith surveys the nodes that are not exempt. A loss of data does not exempt the included nodes.
func verdictsWith(d definition, s settings, h *history.History, included []string) *verdicts {
	v := &verdicts{definition: d, settings: s, h: h}
	var names []string
	for _, name := range s.names() {
		if clause := s.exemption(h, name, slices.Contains(included, name)); clause == "" {
			names = append(names, name)
		} else {
			v.excused += clause
		}
	}
	v.survey = newSurvey(d, s, names, h.Ops)
	v.lastOnly = v.excused != "" || s.exemptBackend(h) != ""
	var final []*history.Op
	for i := range h.Ops {
		if isFinal(&h.Ops[i]) && !isAfterSurvey(&h.Ops[i]) {
			final = append(final, &h.Ops[i])
		}
	}
	slices.SortStableFunc(final, func(a, b *history.Op) int { return cmp.Compare(a.Return, b.Return) })
	for _, op := range final {
		v.observe(op)
	}
	return v
}

// destroysData reports whether a fault may have removed or changed synced data. A correct node may then refuse to start.
// A wipe does not count if the file declares that wiped nodes rejoin.
func (s settings) destroysData(w history.Window) bool {
	switch form := nodes.DamageForm(w.Form); {
	case !w.Took:
		return false
	case w.Kind == "disk":
		return w.FsyncDelay == 0 && form != nodes.Full && form != nodes.FailedFsync && form != nodes.SlowFsync
	case w.Kind == "wipe":
		return !s.Rejoins
	}
	return w.Kind == nemesis.Custom && slices.Contains(s.Destructive, w.Form)
}

// liveness judges guarantee R2: after the last fault is healed, every node serves requests again.
func (v *verdicts) liveness() history.Result {
	var doubt *history.Result
	for _, n := range v.nodes {
		r := v.livenessOf(n)
		if r.Verdict == history.Fail {
			return r
		}
		if r.Verdict != history.Pass && doubt == nil {
			doubt = &r
		}
	}
	switch {
	case doubt != nil:
		return *doubt
	case len(v.nodes) == 0:
		return history.Doubted("no node is left to judge%s", v.excused)
	}
	return history.Passed("%s answered and caught up%s", plural.Count(len(v.nodes), "node"), v.excused)
}

func (v *verdicts) livenessOf(n *surveyed) history.Result {
	t := v.trouble(n)
	if t == nil {
		if !v.complete(n) {
			return history.Doubted("the run ended before %s had answered all final reads", n.name)
		}
		if r, late := v.lateness(n); late {
			return r
		}
		return history.Passed("")
	}
	reason, evidence := v.explain(t)
	exits := v.exits(n)
	if len(exits) > 0 {
		reason += fmt.Sprintf("; it has had %s since its last answer, and last %s", plural.Count(len(exits), "exit"),
			exits[len(exits)-1].Warning())
	}
	switch {
	case v.byDesign(t) && v.ledger != nil:
		return history.Doubted("%s; not every node served reads before the faults, so define state(node) in the client", reason)
	case v.byDesign(t):
		return history.Doubted("%s; the client's state function never worked on this node", reason)
	case len(exits) == 1 && !exits[0].Restarts:
		return history.Doubted("%s; the node was not restarted, so give the service a restart policy", reason)
	case !v.writing || !v.othersServe(t):
		return history.Doubted("%s, but the other nodes did not serve either", reason)
	}
	if v.settings.Simulated { // no busy machine explains slow progress
		t.from = finalStart(v.h)
	}
	return v.lasting(t.from, t.to, evidence, reason)
}

// lasting returns a failure if a problem lasted for the whole time that the guarantee allows.
func (v *verdicts) lasting(from, to time.Duration, evidence []int, reason string) history.Result {
	limit := v.settings.failsAfter()
	if !v.everyNode {
		limit = v.settings.convergeWithin()
	}
	if to-from < limit {
		return history.Doubted("%s; the check fails only after %s without progress", reason, judging.Limit(limit))
	}
	slices.Sort(evidence)
	return history.Refuted(slices.Compact(evidence), "%s", reason).Late(from, to, to-from-v.settings.RecoverWithin)
}

// lateness returns the result for a node that has recovered, if it was seen to fail or to lag after the time limit. In the
// simulator that is a failure, unless the node may have recovered earlier, and only met a passing error or a late write.
func (v *verdicts) lateness(n *surveyed) (r history.Result, late bool) {
	var target int64
	for _, peer := range v.nodes {
		target = max(target, peer.lowest)
	}
	start, answered := finalStart(v.h), false
	var last, certain *history.Op
	for i := range v.h.Ops {
		op := &v.h.Ops[i]
		surveyed := isFinal(op) && !isAfterSurvey(op) && op.Node == n.name
		if !surveyed || !isState(op) && v.ledger == nil && !v.allRead {
			continue
		}
		differs, behind := true, !answered
		if out, ok := op.Out.(stateAt); ok {
			differs = out.Position < target
			behind = differs
		} else if request, ok := v.index[encode(op.In)]; ok && op.Outcome == history.OK {
			a := n.earlier[answerKey{request, encode(op.Out)}]
			differs = a != n.answers[request]
			behind = a.lacks > n.answers[request].lacks
		} else if op.Outcome == history.OK {
			differs, behind = false, false
		}
		answered = answered || op.Outcome == history.OK
		if differs {
			last = op
		}
		if behind {
			certain = op
		}
	}
	within := v.settings.RecoverWithin
	describe := func(op *history.Op) string {
		return fmt.Sprintf("%s recovered more than %s after the end of the load, and the limit is %s", n.name,
			judging.Seconds(op.Call-start), judging.Limit(within))
	}
	switch {
	case v.settings.Simulated && certain != nil && certain.Call-start > within:
		return history.Refuted([]int{certain.Index}, "%s", describe(certain)), true
	case last != nil && last.Call-start > within:
		return history.Doubted("%s; %s", describe(last), raiseRecoverWithin), true
	}
	return r, false
}

// othersServe reports whether another node answered the same kind of request during the second half of the problem that
// t describes.
func (v *verdicts) othersServe(t *trouble) bool {
	return slices.ContainsFunc(v.nodes, func(peer *surveyed) bool {
		last := peer.states.served
		if v.ledger != nil || len(t.failed) > 0 && !isState(t.failed[0]) {
			last = peer.reads.served
		}
		return peer != t.node && last != nil && last.Return >= (t.from+t.to)/2
	})
}

// explain describes how a node failed to recover, and returns the operations that show the failure.
func (v *verdicts) explain(t *trouble) (reason string, evidence []int) {
	name, span := t.node.name, judging.Seconds(max(t.to-t.from, 0))
	if n := len(t.failed); n > 0 {
		last, noun := t.failed[n-1], "read"
		if isState(last) {
			noun = "call of state"
		}
		return fmt.Sprintf("%s answered no %s for %s after the last heal (%s)%s", name, noun, span, plural.Count(n, "attempt"),
			errorsOf(t.failed)), []int{t.failed[0].Index, last.Index}
	}
	own, other := t.node.answers[t.request], t.ahead.answers[t.request]
	evidence = []int{own.first.Index, own.last.Index, other.last.Index}
	if v.ledger == nil {
		return fmt.Sprintf("%s stayed at position %d for %s after the last heal, while %s was at position %d", name,
			t.node.highest, span, t.ahead.name, other.last.Out.(stateAt).Position), evidence
	}
	return fmt.Sprintf("%s stayed behind for %s after the last heal: its reply to %s lacks %s that %s has", name, span,
		v.call(own.last), plural.Count(own.lacks-other.lacks, "acknowledged write"), t.ahead.name), evidence
}

// call returns the request of an operation as text: `read {"key":4}`.
func (v *verdicts) call(op *history.Op) string {
	function, args := v.definition.request(op.In)
	if string(args) == "{}" {
		return function
	}
	return function + " " + abbreviate(string(args))
}

// exits returns the exits of a node that no fault caused, since its last answer.
func (v *verdicts) exits(n *surveyed) (all []docker.Exited) {
	var answered time.Duration
	for i := range v.h.Ops {
		if op := &v.h.Ops[i]; op.Node == n.name && op.Outcome == history.OK && !isAfterSurvey(op) {
			answered = op.Call
		}
	}
	for _, e := range v.h.Events {
		if exit, ok := e.Event.(docker.Exited); ok && !exit.Job && e.Node == n.name && e.At >= answered {
			all = append(all, exit)
		}
	}
	return all
}

// agreement judges guarantee A1: the replicas agree on their state.
func (v *verdicts) agreement() history.Result {
	r := v.compare()
	if v.lenient && r.Verdict == history.Fail {
		return history.Doubted("%s; a node that lost its data is exempt, unless it was wiped and x-lab.tolerates has wipe",
			r.Reason)
	}
	return r
}

func (v *verdicts) compare() history.Result {
	if len(v.nodes) < 2 {
		return history.Doubted("fewer than two nodes are left to compare%s", v.excused)
	}
	if v.ledger == nil {
		return v.agreementOfStates()
	}
	if r, disputed := v.disagreement(); disputed {
		return r
	}
	for _, n := range v.nodes {
		if slices.Contains(n.answers, nil) {
			return history.Doubted("%s did not answer all final reads", n.name)
		}
	}
	return v.sameReplies()
}

// disagreement returns the result for the longest dispute about a final read, if there is one.
func (v *verdicts) disagreement() (r history.Result, disputed bool) {
	var d *dispute
	for i := range v.requests {
		if next := v.dispute(i); next != nil && (d == nil || next.to-next.from > d.to-d.from) {
			d = next
		}
	}
	if d == nil {
		return r, false
	}
	ahead, behind := d.a, d.b
	if ahead.lacks > behind.lacks {
		ahead, behind = behind, ahead
	}
	a, b := ahead.last, behind.last
	parties := a.Node + " and " + b.Node
	if a.Node == b.Node {
		parties = "the replies of " + a.Node
	}
	reason := fmt.Sprintf("%s disagreed for %s after the last heal: ", parties, judging.Seconds(max(d.to-d.from, 0)))
	if more := behind.lacks - ahead.lacks; more > 0 && a.Node == b.Node {
		reason += fmt.Sprintf("some replies to %s lacked %s", v.call(a), plural.Count(more, "acknowledged write"))
	} else if more > 0 {
		reason += fmt.Sprintf("%s on %s lacked %s that it returned on %s", v.call(a), b.Node,
			plural.Count(more, "acknowledged write"), a.Node)
	} else {
		reason += fmt.Sprintf("%s returned %s on %s, and %s on %s", v.call(a), abbreviate(string(returned(a))), a.Node,
			abbreviate(string(returned(b))), b.Node)
	}
	if !v.writing {
		return history.Doubted("%s, but the system had not recovered", reason), true
	}
	return v.lasting(d.from, d.to, []int{a.Index, b.Index}, reason), true
}

// agreementOfStates compares the state digests that the nodes reported during the whole run. It ignores a node that
// merely stays behind, because guarantee R2 (all-recover) covers that.
func (v *verdicts) agreementOfStates() history.Result {
	first := map[int64]*history.Op{}     // by position
	final := map[int64]map[string]bool{} // the nodes that showed a position in the final phase
	compared := map[int64]bool{}
	var common *stateAt
	for i := range v.h.Ops {
		op := &v.h.Ops[i]
		out, ok := op.Out.(stateAt)
		if !ok || !slices.ContainsFunc(v.nodes, func(n *surveyed) bool { return n.name == op.Node }) {
			continue
		}
		earlier := cmp.Or(first[out.Position], op)
		first[out.Position] = earlier
		if digest := earlier.Out.(stateAt).Digest; digest != out.Digest {
			reason := fmt.Sprintf("position %d has two states: %s had the digest %q at %s, and %s had %q at %s", out.Position,
				earlier.Node, digest, judging.Seconds(earlier.Return), op.Node, out.Digest, judging.Seconds(op.Return))
			if fault := nearestFault(v.h, op.Return); fault != "" {
				reason += ", " + fault
			}
			return history.Refuted([]int{earlier.Index, op.Index}, "%s", reason)
		}
		if earlier.Node != op.Node {
			compared[out.Position] = true
		}
		if isFinal(op) {
			if final[out.Position] == nil {
				final[out.Position] = map[string]bool{}
			}
			if final[out.Position][op.Node] = true; len(final[out.Position]) == len(v.nodes) {
				common = &out
			}
		}
	}
	if common == nil {
		var positions []string
		for _, n := range v.nodes {
			if a := n.answers[0]; a != nil {
				positions = append(positions, fmt.Sprintf("%s at position %d", n.name, a.last.Out.(stateAt).Position))
			} else {
				positions = append(positions, n.name+" without an answer")
			}
		}
		return history.Doubted("no digests differ, but the run ended with %s", judging.List(positions))
	}
	return history.Passed("%s reached position %d with the same digest; digests were compared at %s%s",
		plural.Count(len(v.nodes), "node"), common.Position, plural.Count(len(compared), "position"), v.excused)
}
