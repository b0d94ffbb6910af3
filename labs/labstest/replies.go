package labstest

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// Replies asserts that the lab's checks read the replies. It performs the given runs, by default two short ones with
// all faults. It then writes wrong replies into their histories, one kind at a time, and judges them again. A guarantee
// or an implementation check must fail; the verdict unknown is not enough. The kinds have names like these:
//
//	poll polled.records[].key  the field has a wrong value in replies to poll
//	promote done.lossy=true    the flag is set wrongly; with =false, it is missing
//	polled.next                no reply has the field, and the test adds it
//	commit as refused          the reply has this type instead of another one with a definite outcome
//	create done                no run has the usual reply to a request of Lab.Protocol, so the test cannot change it
//
// unchecked lists the kinds that no check notices, each with the reason why that is acceptable. A name without its
// request stands for all requests. The test also fails for an entry that a check notices, or whose field is gone.
func (x Trial) Replies(t *testing.T, unchecked map[string]string, runs ...labs.Options) {
	t.Helper()
	for _, problem := range x.unreadReplies(t, unchecked, runs) {
		t.Error(problem)
	}
}

// furtherRuns is the number of runs with other seeds that are tried before a problem is reported. Any seed can lack
// a rare reply, or the state in which a check reads it.
const furtherRuns = 3

// unreadReplies returns the problems that [Trial.Replies] reports.
func (x Trial) unreadReplies(t *testing.T, unchecked map[string]string, options []labs.Options) (problems []string) {
	if len(options) == 0 {
		options = []labs.Options{{Seed: 1, Time: 20 * time.Second}, {Seed: 2, Time: 20 * time.Second}}
	}
	types, d := shapes{}, &detector{t: t, last: map[string]string{}, noticed: map[string]bool{}}
	var listed []*lie
	for n := range len(options) + furtherRuns {
		o := options[n%len(options)]
		o.Seed += uint64(n/len(options)) * seedsPerRotation
		run := x.Do(t, o)
		if failed := run.Violations(); len(failed) > 0 {
			j := failed[0]
			return []string{fmt.Sprintf("seed %d violates %s without a wrong reply: %s", o.Seed, j.ID, j.Reason)}
		}
		d.runs = append(d.runs, newPassingRun(x.Lab, run, types))
		if len(d.runs) < len(options) {
			continue
		}
		listed, problems = d.try(liesAbout(d.runs, types), unchecked)
		for _, name := range x.missingExchanges(d.runs) {
			if unchecked[name] == "" {
				problems = append(problems, fmt.Sprintf("no run has %q: add a run, or list it with a reason", name))
			}
		}
		if len(problems) == 0 {
			break
		}
	}
	t.Logf("checks notice %d kinds of wrong replies in %d runs; %d are listed", len(d.noticed), len(d.runs), len(listed))
	problems = append(problems, d.wronglyListed(listed)...)
	for _, name := range slices.Sorted(maps.Keys(unchecked)) {
		if !x.declares(name, types) {
			problems = append(problems, fmt.Sprintf("%q is listed, but the lab has no such message or field", name))
		}
	}
	return problems
}

// missingExchanges names the requests of the protocol that never got their usual reply.
func (x Trial) missingExchanges(runs []*passingRun) (names []string) {
	for _, e := range x.Lab.Protocol {
		usual := exchange{typeName(e.Request), typeName(e.Replies[0])}
		if !slices.ContainsFunc(runs, func(p *passingRun) bool { return p.replies[usual] != nil }) {
			names = append(names, usual.request+" "+usual.reply)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// declares reports whether the messages and the field in the name of a lie exist.
func (x Trial) declares(name string, types shapes) bool {
	for word := range strings.FieldsSeq(name) {
		word, _, _ = strings.Cut(word, "=")
		path := strings.Split(strings.ReplaceAll(word, elements, "."+elements), ".")
		exists := slices.ContainsFunc(x.Lab.System.Bodies, func(body any) bool {
			return typeName(body) == path[0] && types.has(reflect.TypeOf(body), path[1:])
		})
		if !exists && word != "as" && word != "error" {
			return false
		}
	}
	return true
}

// withGuarantees returns the lab with only the given guarantees, and without its second judgment of late replies.
func withGuarantees(lab labs.Lab, list []labs.Guarantee) labs.Lab {
	for i := range list {
		list[i].IgnoresLateReplies = true
	}
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return list }
	lab.Internal.Demanded, lab.Internal.Assertions = nil, nil
	return lab
}

// A detector finds a check that notices lies.
type detector struct {
	t      *testing.T
	runs   []*passingRun
	useful []string          // the ids of the checks that have noticed a lie, the latest first
	last   map[string]string // by type of request: the id of the check that noticed the latest lie about its replies

	noticed map[string]bool // by the name of a lie
}

// try returns the lies that are listed as unchecked, and describes the other lies that no check notices.
func (d *detector) try(lies []*lie, unchecked map[string]string) (listed []*lie, problems []string) {
	for _, l := range lies {
		switch {
		case unchecked[l.name()] != "" || unchecked[l.what] != "":
			listed = append(listed, l)
		case d.noticed[l.name()] || d.notices(l) != "":
			d.noticed[l.name()] = true
		default:
			problems = append(problems, fmt.Sprintf("no check notices %q: check it, or list it with a reason", l.name()))
		}
	}
	return listed, problems
}

// notices returns the id of a check that fails if a run has all the given lies, or "" if there is none.
func (d *detector) notices(lies ...*lie) string {
	rank := func(g labs.Guarantee) int {
		if g.ID == d.last[lies[0].request] {
			return -1
		}
		if i := slices.Index(d.useful, g.ID); i >= 0 {
			return i
		}
		return len(d.useful)
	}
	for _, p := range d.runs {
		slices.SortStableFunc(p.checks, func(a, b labs.Guarantee) int { return rank(a) - rank(b) })
		for _, more := range []bool{true, false} {
			h, breaksProtocol := p.with(lies, more)
			if breaksProtocol {
				return "the protocol"
			}
			for _, g := range p.checks {
				if h != nil && d.fails(g, h, lies[0]) {
					d.last[lies[0].request] = g.ID
					d.useful = slices.Insert(slices.DeleteFunc(d.useful, func(id string) bool { return id == g.ID }), 0, g.ID)
					return g.ID
				}
			}
		}
	}
	return ""
}

// fails reports whether h violates g. A checker that panics has not checked the reply.
func (d *detector) fails(g labs.Guarantee, h *history.History, l *lie) bool {
	defer func() {
		if what := recover(); what != nil {
			d.t.Logf("the checker of %s panics at %q: %v", g.ID, l.name(), what)
		}
	}()
	return g.Judge(h).Verdict == history.Fail
}

// wronglyListed describes the lies that a check notices. It tries all together, because usually none is noticed.
func (d *detector) wronglyListed(lies []*lie) []string {
	if len(lies) == 0 {
		return nil
	}
	switch id := d.notices(lies...); {
	case id == "":
		return nil
	case len(lies) == 1:
		return []string{fmt.Sprintf("%q is listed, but %s notices it", lies[0].name(), id)}
	}
	half := len(lies) / 2
	return append(d.wronglyListed(lies[:half]), d.wronglyListed(lies[half:])...)
}
