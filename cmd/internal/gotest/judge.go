package gotest

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/internal/cause"
	"faultlab/internal/plural"
	"faultlab/nodes/cluster/gosim"
)

// An outcome is the judged run of one test with one seed.
type outcome struct {
	verdict  history.Verdict // NotJudged if the test skipped itself; Fail also for a failure that will be doubted
	reason   string          // one line
	cause    string          // is the same for runs that failed in the same way
	excerpt  string          // the part of the output that shows the failure
	message  string          // the program's own words about its first failure
	symptoms []symptom       // all failures, the main one first
	notes    []note
	lines    []Line
	hung     bool
	parallel bool // the test called Parallel
	together bool // the test shared its process
	raced    bool // see [outcome.asRace]
	exit     gosim.TestExit
	missing  []string // the programs that the test did not find

	unsupported []string // see gapsOf
	failedCalls []gosim.FailedCall
}

// judge returns the outcome of a run. dir is the folder of the test's package.
func judge(test, dir string, output []byte, exit gosim.TestExit) outcome {
	return judgeTranscript(test, readTranscript(dir, append(output, exit.Goroutines...)), exit)
}

func judgeTranscript(test string, t *transcript, exit gosim.TestExit) outcome {
	if exit.Crashed && !exit.Stopped { // a panic fails its test too, after any output
		t.errors = slices.DeleteFunc(t.errors, func(m message) bool { return m.guessed && len(m.calls) == 0 })
	}
	unsupported, failed := gapsOf(t, exit)
	t.errors = certainFirst(t.errors, failed)
	o := describe(test, t, exit)
	o.lines, o.exit, o.parallel = t.lines, exit, t.has(test, "pause")
	o.unsupported, o.failedCalls, o.missing = unsupported, failed, t.missing
	if o.verdict == history.Fail {
		o.addErrors(test, t.errors)
		if exit.Stopped { // an open regression for the errors must not excuse the limit
			o.symptoms = append(o.symptoms, symptom{test: test, text: "limit"})
			o.reason += "; it then reached a limit" + phrase.Colon(exit.Why)
		}
	}
	skip := slices.IndexFunc(t.lines, func(l Line) bool { return l.Action == "skip" })
	if o.verdict <= history.Pass && skip >= 0 && len(exit.Unsupported) > 0 {
		o.verdict, o.cause = history.Undecided(cause.Untested), exit.Unsupported[0]
		o.reason = fmt.Sprintf("%s skipped itself, and the test used %s, which the simulator does not support",
			t.lines[skip].Test, exit.Unsupported[0])
	}
	return o
}

const (
	noMessage      = "it failed without an error message"
	noTestsWarning = "testing: warning: no tests to run" // go test looks for this line too
)

// describe returns the verdict of a run, and describes its end. The symptoms lack the failures that the test reported.
func describe(test string, t *transcript, exit gosim.TestExit) outcome {
	o := outcome{verdict: history.Fail, excerpt: t.from()}
	crash := t.from("panic: ", "fatal error: ")
	switch {
	case exit.Stopped && len(t.errors) > 0:
		o.describeErrors(test, t.errors)
	case exit.Stopped && !t.has(test, "fail"):
		o.verdict, o.reason, o.cause, o.excerpt = history.Undecided(cause.Incomplete), exit.Why, "limit", exit.Stack
	case exit.Goroutines != "":
		o.describeHang(test, exit.Goroutines, exit.Elapsed)
	case exit.Crashed && strings.Contains(exit.Stack, "testing.(*M).startAlarm"):
		o.describeHang(test, crash, exit.Elapsed)
	case exit.Race:
		o.reason, o.cause, o.excerpt = exit.Why, exit.Cause, strings.TrimSpace(afterLine(crash))+"\n"
		o.symptoms = []symptom{{test: test, text: "crash" + phrase.Colon(exit.Cause)}}
	case exit.Crashed && !exit.Stopped:
		o.reason, o.cause, o.excerpt, o.message = exit.Why, "crash\n"+exit.Stack, crash, exit.Why
		o.symptoms = []symptom{{test: test, text: "crash" + phrase.Colon(exit.Cause)}}
	case len(t.errors) > 0 && t.has(test, "fail"):
		o.describeErrors(test, t.errors)
	case len(t.errors) > 0 && exit.Status != 0:
		o.describeErrors(test, t.errors)
		o.symptoms = []symptom{exitSymptom(test, t, exit)}
	case t.has(test, "fail"):
		o.reason, o.excerpt = noMessage, t.from("--- FAIL: Example")
		o.symptoms = []symptom{{test: test, text: "error"}}
		if strings.HasPrefix(test, "Example") {
			o.reason, o.message = "its output differs from its Output comment", o.excerpt
			o.symptoms = []symptom{newSymptom(test, "output", afterLine(o.excerpt), "")}
		}
	case exit.Status == 0 && t.has(test, "pass") && slices.Contains(t.printed, noTestsWarning):
		return outcome{reason: "-run and -skip select none of its subtests"}
	case exit.Status == 0 && t.has(test, "pass"):
		return outcome{verdict: history.Pass}
	case exit.Status == 0 && t.has(test, "skip"):
		return outcome{reason: oneLine(t.last[test].text())}
	case exit.Status == 0 && test == "TestMain": // the package has no other test
		return outcome{reason: "it runs no test of package testing"}
	case exit.Status == 0 && !t.has(test, "run"):
		return outcome{reason: "TestMain did not run it"}
	default:
		o.describeExit(test, t, exit)
	}
	o.cause = cmp.Or(o.cause, o.reason)
	return o
}

func afterLine(text string) string {
	_, rest, _ := strings.Cut(text, "\n")
	return rest
}

// describeExit describes a program that ended without a result of the test, or with a status that contradicts it.
func (o *outcome) describeExit(test string, t *transcript, exit gosim.TestExit) {
	when := "during the test"
	switch {
	case !t.has(test, "run"):
		when = "before the test started"
		if i := slices.IndexFunc(t.lines, func(l Line) bool { return strings.HasPrefix(l.Text, "Usage of ") }); i > 0 {
			o.excerpt = Text(t.lines[:i]) // a flag is wrong, and the list of all flags would hide that
		}
	case t.has(test, "pass") || t.has(test, "skip"):
		when = "after the test"
	}
	o.reason = fmt.Sprintf("the program exited with status %d %s", exit.Status, when)
	o.symptoms = []symptom{exitSymptom(test, t, exit)}
	if last := t.lastOutput(); !messageStart.MatchString(last) { // log.Fatal explains an exit, and t.Log does not
		o.message = last
	}
}

func exitSymptom(test string, t *transcript, exit gosim.TestExit) symptom {
	return newSymptom(test, fmt.Sprint("exit ", exit.Status), t.lastWords(), "")
}

// describeHang describes a run by the place at which the goroutine of its test waits.
func (o *outcome) describeHang(test, goroutines string, elapsed time.Duration) {
	hang, at := symptom{test: test, text: "hang"}, ""
	for _, g := range (gosim.Dump{Text: goroutines}).Groups() {
		waitsForSubtest := strings.HasPrefix(g.Stack, "testing.")
		if strings.Contains(g.Stack, "testing.tRunner") && !waitsForSubtest {
			hang.place, at = g.Line, " at "+g.Line+" ("+g.State+")"
			hang.text += " in " + closure.ReplaceAllString(path.Base(g.Function), "")
			break
		}
	}
	o.hung, o.excerpt, o.cause, o.symptoms = true, goroutines, "hang"+at, []symptom{hang}
	o.reason = fmt.Sprintf("it hangs%s: it still ran after %s of virtual time",
		at, phrase.Duration(elapsed.Truncate(10*time.Millisecond)))
}

// closure matches the compiler's suffix for an anonymous function. Its number changes when another is added.
var closure = regexp.MustCompile(`(\.func|\.gowrap|-range)\d.*`)

// addErrors adds the errors that a failed test reported to its symptoms.
func (o *outcome) addErrors(test string, errors []message) {
	for _, m := range errors {
		name := m.test
		if !strings.HasPrefix(name, test+"/") {
			name = test
		}
		s := newSymptom(name, "error", m.text(), m.place)
		if m.printed {
			s.text = "error" + phrase.Colon(m.gist)
		}
		s.calls = m.calls
		o.symptoms = append(o.symptoms, s)
	}
	if len(errors) > 0 {
		o.message = errors[0].text()
	}
}

// describeErrors describes a run by its first error. The excerpt has a few more.
func (o *outcome) describeErrors(test string, errors []message) {
	const most = 5
	first := errors[0]
	o.cause, o.reason = fmt.Sprint(first.test, first.calls, first.place, first.gist), oneLine(first.text())
	if first.lines == nil {
		o.reason = noMessage
		if len(first.calls) > 0 {
			o.reason = path.Base(first.calls[0]) + ": " + noMessage
		}
	}
	if first.test != test {
		o.reason = first.test + ": " + o.reason
	}
	if first.printed {
		return // the excerpt keeps the end of the output, which may have a stack
	}
	o.excerpt = ""
	if len(errors) == 1 && len(first.lines) == 1 && len(first.lines[0]) < maxReason {
		return // the reason says it all
	}
	for _, m := range errors[:min(len(errors), most)] {
		o.excerpt += cmp.Or(m.text(), "    "+noMessage) + "\n"
	}
	if more := len(errors) - most; more > 0 {
		o.excerpt += "    and " + plural.Count(more, "more error") + "\n"
	}
}

// maxReason is the length, in characters, at which the message of a test is cut in a reason.
const maxReason = 200

func oneLine(text string) string {
	if runes := []rune(phrase.OneLine(text)); len(runes) > maxReason {
		return string(runes[:maxReason]) + "..."
	}
	return phrase.OneLine(text)
}
