package rollout

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	r "faultlab/nodes/designs/rollout"
)

// This file judges the answers that users got.

const (
	forgotten      = r.Lease + time.Second                 // how long a version may answer after its rollback
	comparedWithin = r.JudgedWithin + 250*time.Millisecond // time allowed for a difference to reach the controllers
)

// wrongly returns a failed check result for the answer a. The result's reason names the user and the version, and ends
// with the formatted text.
func (f *facts) wrongly(a *ask, format string, args ...any) history.Result {
	op := &f.h.Ops[a.op]
	return history.Refuted([]int{a.op}, "at %s, server %s answered user %d (client %s) with version %d%s",
		seconds(op.Call), op.Node, a.in.User, op.Client, a.out.Version, fmt.Sprintf(format, args...))
}

// oneVersion checks V1. Each answer names a version and an A/B variant, and must equal the output of that version and
// variant. Answers from a version with an unknown program are skipped. A program is unknown if an admin operation
// released it to third-party nodes.
func oneVersion(f *facts) history.Result {
	if res := neverRefused[r.Ask](f); res.Verdict == history.Fail {
		return res
	}
	versions, answers := map[int]bool{}, 0
	for i := range f.asks {
		a := &f.asks[i]
		if _, known := f.versions[a.out.Version]; !known && !f.logged {
			continue
		}
		switch want := f.run(a.out.Version, a.out.Variant, a.in.Input, false); {
		case want.failed:
			return f.wrongly(a, ", but that version fails for input %s", a.in.Input)
		case want.output != a.out.Output:
			return f.wrongly(a, " and the output %s, but variant %s of that version returns %s for input %s",
				a.out.Output, a.out.Variant, want.output, a.in.Input)
		}
		versions[a.out.Version] = true
		answers++
	}
	res := history.Passed("%s from %s matched the expected output",
		plural.Count(answers, "answer"), plural.Count(len(versions), "version"))
	return judging.Enough(judging.Enough(res, len(versions), 3, "versions answered users"), answers, 200, "answers were checked")
}

func neverBack(h *history.History) history.Result {
	servers, roamed := map[uint64]string{}, map[uint64]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if in, asks := op.In.(r.Ask); asks && op.Outcome == history.OK {
			if before, known := servers[in.User]; known && before != op.Node {
				roamed[in.User] = true
			}
			servers[in.User] = op.Node
		}
	}
	res := checker.Monotonic{View: func(op *history.Op) (checker.Reading, bool) {
		out, ok := op.Out.(r.Answer)
		if !ok {
			return checker.Reading{}, false
		}
		return checker.Reading{Of: fmt.Sprint("the log entry seen by user ",
			op.In.(r.Ask).User), Number: int64(out.Entry)}, true
	}}.Check(h)
	return judging.Enough(res, len(roamed), 100, "users were answered by two servers")
}

func stickyVersion(f *facts) history.Result {
	type at struct{ user, entry uint64 }
	first, compared := map[at]*ask{}, 0
	for i := range f.asks {
		a := &f.asks[i]
		if !a.trial || f.run(a.entry.Trial, f.variant(a.entry.Trial, a.in.User), a.in.Input, false).failed {
			continue
		}
		key := at{a.in.User, a.out.Entry}
		switch b := first[key]; {
		case b == nil:
			first[key] = a
		case !f.faultFree(f.h.Ops[b.op].Call, f.h.Ops[a.op].Return):
		case b.out.Version != a.out.Version:
			res := f.wrongly(a, ", but version %d had answered that user in the same rollout state (log entry %d)",
				b.out.Version, a.out.Entry)
			res.Ops = []int{b.op, a.op}
			return res
		default:
			compared++
		}
	}
	res := history.Passed("%s got the same version as the user's first request in that rollout state",
		plural.Count(compared, "repeated request"))
	return judging.EnoughFaultFree(f.h, res, compared, 10,
		"users of a new version sent a second request in the same rollout state")
}

func ringBound(f *facts) history.Result {
	for i := range f.asks {
		a := &f.asks[i]
		switch {
		case a.entry == nil:
			return f.wrongly(a, " as of log entry %d, which no controller has logged", a.out.Entry)
		case a.out.Version != a.entry.Proven && (a.out.Version != a.entry.Trial || !a.trial):
			return f.wrongly(a, ", which had not been rolled out to that user as of log entry %d", a.out.Entry)
		case a.out.Variant != a.variant:
			return f.wrongly(a, " in variant %s, but the user's hash selects variant %s", a.out.Variant, a.variant)
		case a.out.Version == a.entry.Proven && a.entry.Trial != 0 && f.hasTrialFlags(a):
			return f.wrongly(a, ", but with the flags of version %d", a.entry.Trial)
		}
	}
	far := 0
	for _, t := range f.rollouts {
		if len(t.steps) > whole {
			far++
		}
	}
	if far == 0 {
		return judging.Missing(f.h, "no version reached a whole region")
	}
	return history.Passed("%s came from a version that had been rolled out to the user, and %s reached a whole region",
		plural.Count(len(f.asks), "answer"), plural.Count(far, "version"))
}

// hasTrialFlags reports whether the stable version computed answer a with the wrong feature flags. The wrong flags are
// those of the new version that was being rolled out at the time.
func (f *facts) hasTrialFlags(a *ask) bool {
	if f.run(a.out.Version, a.variant, a.in.Input, false).output == a.out.Output {
		return false
	}
	both := map[string]int{}
	maps.Copy(both, f.versions[a.out.Version].Config.Flags)
	maps.Copy(both, f.versions[a.entry.Trial].Config.Flags)
	return f.runWith(a.out.Version, a.variant, a.in.Input, both).output == a.out.Output
}

func rollbackBound(f *facts) history.Result {
	ended, during := map[int]*trial{}, 0
	cuts := judging.Cuts.Windows(f.h.Windows)
	for _, t := range f.rollouts {
		if t.ended == nil || t.proven {
			continue
		}
		ended[t.version] = t
		active := func(w history.Window) bool { return w.Took && w.Start < t.until && w.End > t.until }
		if len(t.steps) > 1 && slices.ContainsFunc(cuts, active) {
			during++
		}
	}
	for i := range f.asks {
		a := &f.asks[i]
		if t := ended[a.out.Version]; t != nil && f.h.Ops[a.op].Call > t.until+forgotten {
			return f.wrongly(a, ", which had been rolled back at %s", seconds(t.until))
		}
	}
	if during == 0 {
		return history.Skipped("no version that served users was rolled back during a partition")
	}
	return history.Passed("%s during a partition took effect on all servers in time", plural.Count(during, "rollback"))
}

func shadowUnseen(f *facts) history.Result {
	shadowed := 0
	for i := range f.asks {
		a := &f.asks[i]
		if a.entry == nil || a.entry.Trial == 0 || a.entry.Step != 0 {
			continue
		}
		if shadowed++; a.entry.Trial == a.out.Version {
			return f.wrongly(a, ", which should have received only shadow traffic")
		}
	}
	res := history.Passed("users got %s during shadow tests, and none came from the version under test",
		plural.Count(shadowed, "answer"))
	return judging.Enough(res, shadowed, r.Enough, "requests were answered during a shadow test")
}

func differencesAreReal(f *facts) history.Result {
	if res := neverRefused[r.Compare](f); res.Verdict == history.Fail {
		return res
	}
	of := map[int]*trial{}
	for _, t := range f.rollouts {
		of[t.version] = t
	}
	listed := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(r.Compared)
		if !ok {
			continue
		}
		version := op.In.(r.Compare).Version
		about := fmt.Sprintf("the shadow test report for version %d that client %s read at %s",
			version, op.Client, seconds(op.Call))
		t := of[version]
		if t == nil {
			return history.Refuted([]int{i}, "%s has results, but that version was never started", about)
		}
		for _, d := range out.Differ {
			if listed++; !f.differs(t.steps[0].Proven, version, d) {
				return history.Refuted([]int{i}, "%s lists a false difference: output %s instead of %s for input %s",
					about, d[2], d[1], d[0])
			}
		}
		if d, missing := f.missing(t, op, out.Differ); missing {
			return history.Refuted([]int{i}, "%s omits that the version returned %s instead of %s for input %s",
				about, d[2], d[1], d[0])
		}
		if least, most := f.shadowed(version, op); out.Answers < max(least, len(out.Differ)) || out.Answers > most {
			return history.Refuted([]int{i}, "%s counts %s, which contradicts its differences or the users' requests",
				about, plural.Count(out.Answers, "compared answer"))
		}
	}
	res := history.Passed("shadow test reports listed %s between new and stable versions, and all are real",
		plural.Count(listed, "difference"))
	return judging.Enough(res, listed, 5, "differences were listed in shadow test reports")
}

// differs reports whether a difference from a shadow test is real. d holds an input, the stable version's output and
// the new version's output. The first two arguments are the numbers of the stable version and the new version. The new
// version is run without its feature flags.
func (f *facts) differs(proven, version int, d [3]string) bool {
	gives := func(version int, output string, off bool) bool {
		return slices.ContainsFunc([]string{"a", "b"}, func(variant string) bool {
			res := f.run(version, variant, d[0], off)
			return !res.failed && res.output == output
		})
	}
	return d[1] != d[2] && gives(proven, d[1], false) && gives(version, d[2], true)
}

// missing looks for an output difference that a shadow test failed to report. t is the rollout, op is the Compare
// request, and the last argument holds the differences in the reply to op. Only differences that a user's request must
// have revealed count. The search is skipped if a fault was active, or if op was sent less than comparedWithin after
// the shadow test ended.
func (f *facts) missing(t *trial, op *history.Op, listed [][3]string) (d [3]string, found bool) {
	if len(t.steps) < 2 || op.Call < t.steps[1].at+comparedWithin || !f.faultFree(t.steps[0].at, op.Return) {
		return d, false
	}
	for i := range f.asks {
		a := &f.asks[i]
		if a.out.Entry != t.steps[0].Entry || a.region != 0 || f.h.Ops[a.op].Return+comparedWithin > op.Call {
			continue
		}
		res := f.run(t.version, f.variant(t.version, a.in.User), a.in.Input, true)
		if d = [3]string{a.in.Input, a.out.Output, res.output}; !res.failed && d[1] != d[2] && !slices.Contains(listed, d) {
			return d, true
		}
	}
	return d, false
}

// shadowed returns bounds on the number of answers that the reply to op, a Compare, may count for a version. A fault may
// lose or repeat the servers' reports, so there are no bounds after a fault.
func (f *facts) shadowed(version int, op *history.Op) (least, most int) {
	first := f.rollouts[slices.IndexFunc(f.rollouts, func(t *trial) bool { return t.version == version })]
	if !f.faultFree(first.steps[0].at, op.Return) {
		return 0, math.MaxInt
	}
	ended := len(first.steps) > 1 && op.Call > first.steps[1].at+comparedWithin
	for i := range f.asks {
		a := &f.asks[i]
		if a.entry == nil || a.entry.Trial != version || a.entry.Step != 0 || f.h.Ops[a.op].Call > op.Return {
			continue
		}
		most++
		inFirstTest := ended && a.out.Entry == first.steps[0].Entry && a.region == 0
		if inFirstTest && f.h.Ops[a.op].Return+comparedWithin < op.Call {
			least++
		}
	}
	return least, most
}
