package sdk

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nemesis"
)

// ID returns the id of the assertion's guarantee. It depends only on the kind and the SDK's id, so it is the same in every
// run. Its letter is I for an invariant that must be reached, U for one that need not be, E for Eventually,
// F for Final, and S for the other kinds.
func (a Assertion) ID() string {
	letter := map[Kind]string{Always: "I", AlwaysOrUnreachable: "U", Unreachable: "U", Eventually: "E", Final: "F"}[a.Kind]
	return HashedID(cmp.Or(letter, "S"), string(a.Kind)+" "+cmp.Or(a.Key, a.Message))
}

// HashedID returns the id of a guarantee that a text identifies, such as "I-4fk2xq".
func HashedID(letter, text string) string {
	sum := sha256.Sum256([]byte(text))
	return letter + "-" + strings.ToLower(base32.StdEncoding.EncodeToString(sum[:5])[:6])
}

// assertionID matches the guarantee id of an assertion. It also matches the id of a test command, which may be
// discovered only during a run.
var assertionID = regexp.MustCompile(`^[CISU]-[a-z2-7]{6}$`)

// Name returns the first words of a text as the name of a guarantee, such as "total-is-constant".
func Name(text string) string {
	const width = 42
	separates := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	var name []rune
	for _, word := range strings.FieldsFunc(strings.ToLower(strings.ReplaceAll(text, "'", "")), separates) {
		if len(name) > 0 && len(name)+len([]rune(word)) >= width {
			break
		}
		name = append(append(name, '-'), []rune(word)...)
	}
	if len(name) == 0 {
		return "assertion"
	}
	return string(name[1:min(len(name), width+1)])
}

// AllFaults returns the value of labs.Guarantee.Under for a guarantee that must hold under every fault.
func AllFaults() []string {
	kinds := []string{nemesis.Custom}
	for _, k := range nemesis.Kinds {
		kinds = append(kinds, k.Name)
	}
	return kinds
}

// Assertions implements labs.Assertions for the events of this package.
type Assertions struct{}

// Named implements labs.Assertions.
func (Assertions) Named(id string) (labs.Guarantee, bool) {
	if id != "" {
		id = strings.ToUpper(id[:1]) + strings.ToLower(id[1:])
	}
	return labs.Guarantee{ID: id, Asserted: true, Once: !strings.HasPrefix(id, "U")}, assertionID.MatchString(id)
}

// In implements labs.Assertions. Violated assertions come first, in the order of time.
func (s Assertions) In(h *history.History) (all []labs.Guarantee) {
	records := map[string]*record{}
	for _, e := range h.Events {
		a, is := e.Event.(Assertion)
		if !is {
			continue
		}
		id := a.ID()
		if records[id] == nil {
			records[id] = &record{Assertion: a}
			g, _ := s.Named(id)
			g.Name, g.Statement, g.Under = Name(a.Message), fmt.Sprintf("%s(%q).", a.Kind, a.Message), AllFaults()
			if (a.Kind == Sometimes || a.Kind == Reachable || !a.Hit) && a.Location != "" { // the reason may lack the location
				g.Statement = strings.TrimSuffix(g.Statement, ".") + " at " + a.Location + "."
			}
			g.Checker = checker.Func(records[id].judge)
			all = append(all, g)
		}
		records[id].add(e, a)
	}
	slices.SortFunc(all, func(a, b labs.Guarantee) int {
		x, y := records[a.ID].violation, records[b.ID].violation
		switch {
		case x != nil && y != nil && x.At != y.At:
			return cmp.Compare(x.At, y.At)
		case x != nil && y == nil:
			return -1
		case x == nil && y != nil:
			return 1
		}
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.ID, b.ID))
	})
	return all
}

// A record has the events of one assertion in one run.
type record struct {
	Assertion                 // of the first event
	hit, violation, satisfied *history.Event
}

func (r *record) add(e history.Event, a Assertion) {
	if a.Hit {
		r.hit = cmp.Or(r.hit, &e)
	}
	if a.Violated() {
		r.violation = cmp.Or(r.violation, &e)
	}
	if a.Satisfied() {
		r.satisfied = cmp.Or(r.satisfied, &e)
	}
}

func (r *record) judge(*history.History) history.Result {
	at := func(location string) string {
		if location == "" {
			return "the assertion"
		}
		return "the assertion at " + location
	}
	switch {
	case r.violation != nil:
		a, what := r.violation.Event.(Assertion), "was false"
		if a.Kind == Unreachable {
			what = "was reached"
		}
		return a.detailed(history.Refuted(nil, "%s %s in %s", at(a.Location), what, When(*r.violation)))
	case r.satisfied != nil:
		return history.Passed("the assertion first held in %s", When(*r.satisfied))
	case r.Kind == Sometimes && r.hit != nil:
		return history.Scarce("%s was never true", at(r.Location))
	case r.hit != nil:
		return history.Passed("the assertion was never false")
	case r.Kind == Unreachable || r.Kind == AlwaysOrUnreachable:
		return history.Passed("the assertion was never reached")
	}
	return history.Scarce("%s was never reached", at(r.Location))
}

// detailed returns a violation with the details of the assertion.
func (a Assertion) detailed(result history.Result) history.Result {
	if a.Details != "" {
		details := history.Phrasef("%s", cut(a.Details, 600))
		result.Reason += "; its details: " + details.Text
		result.Keys = append(result.Keys, details.Keys...)
	}
	result.Evidence = map[string]any{"message": a.Message, "location": a.Location, "details": a.Details}
	return result
}

// When returns the service and the time of an event, as in "db at 1.500 s".
func When(e history.Event) history.Phrase {
	if e.At == 0 {
		return history.Phrasef("%s during the setup", e.Node)
	}
	p := history.Phrasef("%s at %s", e.Node, history.Seconds(e.At))
	p.Keys = []string{e.Node}
	return p
}

// Reported returns the guarantee that prevents a pass when no assertion was reported. An SDK can be compiled out, and
// then reports nothing.
func Reported() labs.Guarantee {
	return labs.Guarantee{
		ID: "H1", Name: "assertions-reported", Required: true, Under: AllFaults(), Checker: checker.Func(judgeReported),
		Statement: "The programs evaluate at least one assertion, and lab can parse all output of the Antithesis SDK.",
	}
}

func judgeReported(h *history.History) history.Result {
	evaluated := map[string]bool{}
	for _, e := range h.Events {
		switch event := e.Event.(type) {
		case Unreadable:
			return history.Doubted("%s %s", e.Node, event.Why)
		case Assertion:
			if event.Hit {
				evaluated[event.ID()] = true
			}
		}
	}
	if len(evaluated) == 0 {
		return history.Scarce("no program evaluated an assertion; the SDK may be compiled out, as by the build tag " +
			"no_antithesis_sdk, or by a version that ends in -default-no-op")
	}
	return history.Passed("the programs evaluated %s", plural.Count(len(evaluated), "distinct assertion"))
}
