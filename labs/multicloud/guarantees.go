package multicloud

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/multicloud"
	"faultlab/nodes/replicated"
)

// settled is how long after the last heal, and the last change by a client, all is as it should be.
const settled = 20 * time.Second

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	promise := func(id, name, says string, judge checker.Checker) labs.Guarantee {
		return labs.Guarantee{
			ID: id, Name: name, Statement: says, Under: labs.SafetyFaults, Inside: true,
			Checker: judge,
		}
	}
	scheduled := func(g labs.Guarantee, exercised func(nemesis.Schedule) string) labs.Guarantee {
		g.Exercised = exercised
		return g
	}
	return append([]labs.Guarantee{
		promise("M1", "create-once", "A request to create has one resource, however often it is asked, and no generation of one has two instances alive at once.", known.Judge(createOnce)),
		promise("M2", "no-orphans", "20 s after the last heal and change what is alive at the providers is what the log has.", known.InTime(noOrphans)),
		promise("M3", "linearizable-api", "Create, get, update and delete of a resource are linearizable, whichever cloud is asked; new generations after a failover are operations too, and a get that tells its age is none.", known.Judge(linearizable)),
		promise("M4", "single", "No work of a single resource is accepted under an older generation than work before it.", known.Judge(single)),
		promise("M5", "deletes-with-cause", "An instance is replaced only for an update, a lost cloud, an evacuation or its death. It is deleted only if its resource was, if a newer generation is ready, if it was never ready itself, or by hand.", known.InTime(causes)),
		scheduled(promise("M6", "silence-is-not-death", "Nothing is moved out of a cloud whose machines were given work within the 2 s before, whatever its interface says, but for an evacuation.", known.InTime(silence)), silences),
		promise("M7", "within-limit", "The prices of what is alive never exceed the limit, failover included.", known.Judge(withinLimit)),
		labs.SameStates("M8", "same-states"),
	}, append(labs.Steady(p.Groups(t), [4]string{"M9", "M10", "M11", "M12"}), available(t, known)...)...)
}

var (
	losesCloud = labs.Lacks("no fault of this run takes a cloud with its control node", func(f nemesis.Fault) bool {
		return f.Is("partition:region") || f.Is("kill:region")
	})
	silences = labs.Lacks("no interface is silent in this run", func(f nemesis.Fault) bool { return f.Is("ops:outage") })
	// Who has the role is told by its name, and in a plan by theirs.
	losesControl = labs.Lacks("no fault of this run takes two control nodes, and them alone", func(f nemesis.Fault) bool {
		return f.Kind == "kill" && (f.Role == most.Role || len(f.Nodes) == 2 && !slices.ContainsFunc(f.Nodes, p.IsCloud))
	})
)

// evacuates wants an evacuation that lasts long enough, with nothing else wrong shortly before and meanwhile.
func evacuates(s nemesis.Schedule) string {
	return labs.Lacks("no cloud is evacuated in this run while nothing else is wrong", func(f nemesis.Fault) bool {
		meets := func(o nemesis.Fault) bool { return o.Step != nil || o.At < f.At+evacuated && o.At+o.For > f.At-shortly }
		alone := len(slices.DeleteFunc(slices.Clone(s), func(o nemesis.Fault) bool { return !meets(o) })) == 1
		return f.Is("ops:evacuate") && f.For >= evacuated && (alone || f.Step != nil)
	})(s)
}

func createOnce(f *facts) history.Result {
	var ids []string
	var last *life
	for _, l := range slices.SortedStableFunc(slices.Values(f.lives), func(a, b life) int { return cmp.Compare(a.Tag, b.Tag) }) {
		if last != nil && last.Tag == l.Tag && l.from < last.to {
			return history.Refuted(nil, "%s had two instances from %.3f s on: %s and %s in %s", l.Tag, l.from.Seconds(), last.Name, l.Name, l.cloud)
		}
		last = &l
	}
	for _, e := range f.log {
		if e.What == p.LogCreated {
			ids = append(ids, e.ID)
		}
	}
	r := checker.Once[string]{
		Asked: func(op *history.Op) (string, bool) {
			in, ok := op.In.(p.Create)
			return in.ID, ok
		},
		Effects: func(*history.History) ([]string, bool) { return ids, true },
	}.Check(f.h)
	return judging.EnoughInFault(judging.Enough(r, len(ids), 30, "resources were created"), f.repeated, 5, "calls to create were made again")
}

// noOrphans compares what the log has with what its providers have.
func noOrphans(f *facts) history.Result {
	if f.h.End < f.h.Healed+settled {
		return history.Scarce("the run ended within 20 s of the last heal")
	}
	alive := map[uint64][]string{}
	for _, l := range f.lives {
		if n := l.key.Resource; l.to > f.h.End {
			alive[n] = append(alive[n], l.cloud+" "+l.Name)
		}
	}
	var all []checker.Answer
	deletes := 0
	for _, x := range f.things() {
		if x.asked > f.h.End-settled {
			continue
		}
		want := []string{x.name}
		if x.deleted {
			deletes++
			want = nil
		}
		all = append(all, checker.Answer{About: fmt.Sprintf("what is alive of r%d in the end", x.key.Resource), Op: -1, Got: fmt.Sprint(alive[x.key.Resource]), Want: fmt.Sprint(want)})
	}
	r := checker.Oracle{Answers: func(*history.History) ([]checker.Answer, error) { return all, nil }}.Check(f.h)
	return judging.Enough(judging.Enough(r, len(all), 30, "resources were there"), deletes, 10, "resources were deleted")
}

// single goes by the order of the log.
func single(f *facts) history.Result {
	last, fenced := map[uint64]p.Key{}, map[p.Key]bool{}
	for _, e := range f.log {
		for _, k := range e.Singles {
			if before := last[k.Resource]; k.Generation < before.Generation {
				return history.Refuted(nil, "%v was given work in %s at %.3f s, when %v had been", k, e.Cloud, e.at.Seconds(), before)
			}
			last[k.Resource] = k
			if !fenced[k] && slices.ContainsFunc(f.lives, func(l life) bool {
				return l.key.Resource == k.Resource && l.key.Generation < k.Generation && l.from < e.at && e.at < l.to
			}) {
				fenced[k] = true
			}
		}
	}
	r := history.Passed("%d single resources worked, %d times while an old instance was alive, and no old one after a newer", len(last), len(fenced))
	return judging.Enough(r, len(fenced), 3, "times a single resource worked while an old instance was alive")
}

const quiet = 2 * time.Second

// gaveWork says whether machines of a cloud were given work within the 2 s before.
func (f *facts) gaveWork(cloud string, at time.Duration) bool {
	return f.has(at, func(e *entry) bool { return e.What == p.LogGiven && e.Cloud == cloud && e.at > at-quiet })
}

// closed says whether a cloud was evacuated when the log came to an entry.
func (f *facts) closed(cloud string, number uint64) (closed bool) {
	for i := range f.log {
		if o := &f.log[i]; o.Number < number && o.Cloud == cloud && (o.What == p.LogEvacuated || o.What == p.LogOpened) {
			closed = o.What == p.LogEvacuated
		}
	}
	return closed
}

// cause works out why a generation was replaced, by what has happened until then.
func (f *facts) cause(e *entry) string {
	ready := f.has(e.at, func(o *entry) bool { return o.What == p.LogReady && o.Key == e.from })
	lives := 0
	for i := range f.lives {
		if l := &f.lives[i]; l.key == e.from && l.from <= e.at && l.to > e.at {
			lives++
		}
	}
	switch {
	case !ready:
		return "unmade"
	case lives == 0:
		return "dead"
	case f.closed(e.fromCloud, e.Number):
		return "evacuate"
	case !f.gaveWork(e.fromCloud, e.at):
		return "lost"
	}
	return "nothing"
}

func causes(f *facts) history.Result {
	var all []checker.Answer
	for i := range f.log {
		e := &f.log[i]
		if e.What != p.LogPlaced {
			continue
		}
		if e.Where != "any" && e.Where != e.Cloud || e.Where == "any" && f.closed(e.Cloud, e.Number) {
			return history.Refuted(nil, "%v was to be made in %s at %.3f s, and may not be there", e.Key, e.Cloud, e.at.Seconds())
		}
		if e.Cause == "create" || e.Cause == "update" {
			continue
		}
		a := checker.Answer{About: fmt.Sprintf("the cause of %v at %.3f s, which replaces %v in %s,", e.Key, e.at.Seconds(), e.from, e.fromCloud), Op: -1, Got: e.Cause, Want: f.cause(e)}
		if a.Want != "nothing" { // several may be true
			a.Got = a.Want
		}
		all = append(all, a)
	}
	deaths := 0
	for i := range f.lives {
		l := &f.lives[i]
		if l.why == "" || l.why == "stray" {
			continue
		}
		deaths++
		k := l.key
		ready := f.has(l.to, func(e *entry) bool { return e.What == p.LogReady && e.Key == k && e.Name == l.Name })
		over := f.has(l.to, func(e *entry) bool {
			return e.Key.Resource == k.Resource && (e.What == p.LogDeleted || e.What == p.LogReady && e.Key.Generation > k.Generation)
		})
		a := checker.Answer{About: fmt.Sprintf("the end of %s in %s at %.3f s", l.Tag, l.cloud, l.to.Seconds()), Op: -1, Got: "with cause", Want: "with cause"}
		if l.why == "term" || ready && !over {
			a.Got = "without cause"
		}
		all = append(all, a)
	}
	r := checker.Oracle{Answers: func(*history.History) ([]checker.Answer, error) { return all, nil }}.Check(f.h)
	return judging.Enough(judging.Enough(r, deaths, 10, "instances were deleted"), f.paged, 1, "lists took several pages")
}

func silence(f *facts) history.Result {
	moves, silent := 0, 0
	for i := range f.log {
		e := &f.log[i]
		if e.What != p.LogPlaced || e.Cause != "lost" {
			continue
		}
		moves++
		if f.gaveWork(e.fromCloud, e.at) {
			return history.Refuted(nil, "%v was moved out of %s at %.3f s, whose machines had been given work within 2 s", e.from, e.fromCloud, e.at.Seconds())
		}
	}
	for _, w := range f.h.Windows {
		if w.Took && w.Form == "outage" && w.End-w.Start >= 5*time.Second {
			silent++
		}
	}
	return judging.EnoughInFault(history.Passed("%d interfaces were silent for 5 s or more; %d instances were moved, each out of a cloud that was silent too", silent, moves), silent, 1, "interfaces were silent for 5 s or more")
}

func withinLimit(f *facts) history.Result {
	if r := f.billed(); r.Verdict == history.Fail {
		return r
	}
	type change struct {
		at  time.Duration
		add int
	}
	var all []change
	for i := range f.lives {
		l := &f.lives[i]
		all = append(all, change{l.from, price(l.cloud, l.Kind, l.Size)}, change{l.to, -price(l.cloud, l.Kind, l.Size)})
	}
	slices.SortFunc(all, func(a, b change) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.add, b.add)) })
	sum, most := 0, 0
	for _, c := range all {
		if sum += c.add; sum > p.Limit {
			return history.Refuted(nil, "what was alive at %.3f s cost %d, and the limit is %d", c.at.Seconds(), sum, p.Limit)
		}
		most = max(most, sum)
	}
	refused := 0
	for i := range f.h.Ops {
		if out, no := f.h.Ops[i].Out.(replicated.Refused); no && out.Why == p.WhyLimit {
			refused++
		}
	}
	r := history.Passed("what was alive cost %d at most, of %d; %d requests were refused for that", most, p.Limit, refused)
	r.Evidence = map[string]any{"most": most, "refused": refused}
	return judging.Enough(r, refused, 1, "requests were refused for the limit")
}
