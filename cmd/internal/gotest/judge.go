package gotest

import (
	"cmp"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/nodes/cluster/gosim"
)

// An outcome is the judged run of one test with one seed.
type outcome struct {
	verdict  history.Verdict // NotJudged if the test skipped itself
	reason   string          // one line
	cause    string          // is the same for runs that failed in the same way
	excerpt  string          // the part of the output that shows the failure
	lines    []Line
	hung     bool
	parallel bool // the test called Parallel
	exit     gosim.TestExit
}

// judge returns the outcome of a run. A failure proves no bug if the program has seen an error that Linux would not have
// returned, so it is then unknown.
func judge(test string, output []byte, exit gosim.TestExit) outcome {
	return judgeTranscript(test, readTranscript(append(output, exit.Goroutines...)), exit)
}

func judgeTranscript(test string, t *transcript, exit gosim.TestExit) outcome {
	o := describe(test, t, exit)
	o.lines, o.exit, o.parallel = t.lines, exit, t.has(test, "pause")
	missing := exit.Unsupported
	if i := slices.IndexFunc(t.lines, lacksProgram); i >= 0 && o.verdict == history.Fail {
		missing = append(missing, "other programs"+programIn(t.lines[i].Text))
	}
	if len(missing) > 0 && (o.verdict == history.Fail || o.verdict == history.NotJudged && t.has(test, "run")) {
		needs := "it needs " + missing[0] + ", which the simulator does not support"
		if o.verdict == history.Fail { // the failure may have another cause, so the user must see it
			needs += "; the failure: " + o.reason
		}
		o.verdict, o.cause, o.reason = history.Undetermined, missing[0], needs
	}
	return o
}

func lacksProgram(l Line) bool { return strings.Contains(l.Text, exec.ErrNotFound.Error()) }

// programIn returns the name in the text of an [exec.Error], in parentheses after a space, or "".
func programIn(text string) string {
	before, _, _ := strings.Cut(text, `": `+exec.ErrNotFound.Error())
	if _, name, found := strings.Cut(before, `exec: "`); found {
		return " (" + name + ")"
	}
	return ""
}

func describe(test string, t *transcript, exit gosim.TestExit) outcome {
	o := outcome{verdict: history.Fail, excerpt: t.from()}
	crash := t.from("panic: ", "fatal error: ")
	switch {
	case exit.Stopped:
		o.verdict, o.reason, o.cause, o.excerpt = history.Undetermined, exit.Why, "limit", exit.Stack
	case exit.Goroutines != "":
		o.hung, o.excerpt = true, exit.Goroutines
	case exit.Crashed && strings.Contains(exit.Stack, "testing.(*M).startAlarm"):
		o.hung, o.excerpt = true, crash
	case exit.Crashed:
		o.reason, o.cause, o.excerpt = exit.Why, "crash\n"+exit.Stack, crash
	case len(t.errors) > 0 && (exit.Status != 0 || t.has(test, "fail")):
		o.describeErrors(test, t.errors)
	case t.has(test, "fail"):
		o.reason, o.excerpt = "it failed without an error message", t.from("--- FAIL: Example")
		if strings.HasPrefix(test, "Example") {
			o.reason = "its output differs from its Output comment"
		}
	case exit.Status == 0 && t.has(test, "pass"):
		return outcome{verdict: history.Pass}
	case exit.Status == 0 && t.has(test, "skip"):
		return outcome{reason: oneLine(t.last[test].text())}
	case exit.Status == 0 && test == "TestMain": // the package has no other test
		return outcome{reason: "it runs no test of package testing"}
	case exit.Status == 0 && !t.has(test, "run"):
		return outcome{reason: "TestMain did not run it"}
	case !t.has(test, "run"):
		o.reason = fmt.Sprintf("the program exited with status %d before the test started", exit.Status)
		if i := slices.IndexFunc(t.lines, func(l Line) bool { return strings.HasPrefix(l.Text, "Usage of ") }); i > 0 {
			o.excerpt = Text(t.lines[:i]) // a flag is wrong, and the list of all flags would hide that
		}
	case t.has(test, "pass") || t.has(test, "skip"):
		o.reason = fmt.Sprintf("the program exited with status %d after the test", exit.Status)
	default:
		o.reason = fmt.Sprintf("the program exited with status %d during the test", exit.Status)
	}
	if o.hung {
		o.cause = "hang" + blockedAt(o.excerpt)
		o.reason = fmt.Sprintf("it hangs%s: it still ran after %s of virtual time",
			blockedAt(o.excerpt), phrase.Duration(exit.Elapsed.Truncate(10*time.Millisecond)))
	}
	o.cause = cmp.Or(o.cause, o.reason)
	return o
}

// describeErrors describes a run by its first error. The excerpt has a few more.
func (o *outcome) describeErrors(test string, errors []message) {
	const most = 5
	first := errors[0]
	o.cause, o.reason, o.excerpt = first.test+" "+first.place, oneLine(first.text()), ""
	if first.test != test {
		o.reason = first.test + ": " + o.reason
	}
	if len(errors) == 1 && len(first.lines) == 1 && len(first.lines[0]) < maxReason {
		return // the reason says it all
	}
	for _, m := range errors[:min(len(errors), most)] {
		o.excerpt += m.text() + "\n"
	}
	if more := len(errors) - most; more > 0 {
		o.excerpt += "    and " + phrase.Count(more, "more error") + "\n"
	}
}

// blockedAt returns where a test's goroutine waits, as " at FILE:LINE (STATE)", or "" if the stacks show no test.
func blockedAt(goroutines string) (place string) {
	for _, g := range (gosim.Dump{Text: goroutines}).Groups() {
		waitsForSubtest := strings.HasPrefix(g.Stack, "testing.")
		if strings.Contains(g.Stack, "testing.tRunner") && !waitsForSubtest {
			return " at " + g.Line + " (" + g.State + ")"
		}
	}
	return ""
}

// maxReason is the length, in characters, at which the message of a test is cut in a reason.
const maxReason = 200

func oneLine(text string) string {
	if runes := []rune(phrase.OneLine(text)); len(runes) > maxReason {
		return string(runes[:maxReason]) + "..."
	}
	return phrase.OneLine(text)
}
