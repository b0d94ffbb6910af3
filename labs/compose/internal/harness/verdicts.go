package harness

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/excerpt"
	"faultlab/labs"
	"faultlab/labs/compose/internal/sdk"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// CommandEnd is the event that a command has ended.
type CommandEnd struct {
	Command string        `json:"command"`
	Lasted  time.Duration `json:"lasted_ns"`
	Status  int           `json:"status"`
	Stopped string        `json:"stopped,omitempty"` // why it did not end by itself; Status then means nothing
	Late    bool          `json:"late,omitempty"`    // it was stopped because it exceeded its time limit, without faults
	Tail    []string      `json:"tail,omitempty"`    // the last lines of output, unless Status is 0
}

// killedAtTheEnd is the value of CommandEnd.Stopped for a command that lab killed after the faults, and that was not
// required to exit by itself.
const killedAtTheEnd = "it still ran after the faults; a longer --time may let it finish"

func (e CommandEnd) succeeded() bool { return e.Status == 0 && e.Stopped == "" }

// Notice is the text of the event in the report.
func (e CommandEnd) Notice() string {
	if e.Stopped != "" {
		return fmt.Sprintf("%s was stopped after %s: %s", e.Command, e.Lasted, e.Stopped)
	}
	return fmt.Sprintf("%s exited with status %d after %s", e.Command, e.Status, e.Lasted)
}

// Describe presents the event in a trace.
func (e CommandEnd) Describe() nodes.Description {
	return nodes.Description{Type: "command", Text: e.Notice(), Routine: e.succeeded()}
}

// CommandSkipped is the event recorded when a command with the prefix "first", "finally" or "eventually" could not run.
type CommandSkipped struct {
	Command string `json:"command"`
	Why     string `json:"why"`
	Chance  bool   `json:"by_chance,omitempty"` // another seed may run it
}

// CommandFound is the event recorded for a test command that a service created during its start-up.
type CommandFound struct {
	Command string `json:"command"`
}

// Events returns a value of each type of event.
func Events() []any { return []any{CommandEnd{}, CommandSkipped{}, CommandFound{}} }

// Guarantees returns one guarantee for each command, and the guarantee that no service crashes. If rejoins is true, a
// wiped service must not crash either.
func Guarantees(commands []Command, rejoins bool) []labs.Guarantee {
	crashes := func(h *history.History) history.Result { return judgeCrashes(h, rejoins) }
	all := []labs.Guarantee{{
		ID: "H2", Name: "no-crashes", Under: sdk.AllFaults(), Checker: checker.Func(crashes),
		Statement: "No service panics, and no service stays down after it exits with an error. " +
			"A service is exempt if a fault damaged its disk.",
	}}
	for _, c := range commands {
		all = append(all, c.guarantee(len(Templates(commands)) > 1))
	}
	return all
}

func (c Command) guarantee(withTemplate bool) labs.Guarantee {
	name := path.Base(c.Name)
	if withTemplate {
		name = c.Name
	}
	return labs.Guarantee{
		ID: sdk.HashedID("C", c.Name), Name: strings.Join(strings.Fields(docker.PlainText([]byte(name))), "-"),
		Statement: fmt.Sprintf("The command %q succeeds at least once, and never exits with an error.", c.Name),
		Under:     sdk.AllFaults(), Once: true, Checker: checker.Func(c.judge),
	}
}

// Assertions extends sdk.Assertions with guarantees for the test commands that are discovered only during a run.
type Assertions struct{ sdk.Assertions }

// In implements labs.Assertions.
func (a Assertions) In(h *history.History) []labs.Guarantee {
	all := a.Assertions.In(h)
	for _, e := range h.Events {
		if found, is := e.Event.(CommandFound); is {
			g := Command{Name: found.Command}.guarantee(true)
			g.Asserted = true
			all = append(all, g)
		}
	}
	return all
}

func (c Command) judge(h *history.History) history.Result {
	successes, result := 0, history.Skipped("this run did not use the command")
	late := ""
	for _, e := range h.Events {
		if skipped, is := e.Event.(CommandSkipped); is && skipped.Command == c.Name {
			result = history.Doubted("the command could not run, because %s", skipped.Why)
			if skipped.Chance {
				result = result.Because(cause.FewSamples)
			}
		}
		switch end, is := e.Event.(CommandEnd); {
		case !is || end.Command != c.Name:
		case end.succeeded():
			successes++
		case end.Late: // the system may be stuck
			late = cmp.Or(late, "the command was stopped: "+end.Stopped)
		case end.Stopped != "":
			result = history.Scarce("the command was stopped: %s", end.Stopped)
		default:
			output := "it printed nothing"
			if len(end.Tail) > 0 {
				output = excerpt.Output(end.Tail)
			}
			return history.Refuted(nil, "the command exited with status %d in %s; %s", end.Status, sdk.When(e), output)
		}
	}
	if late != "" {
		return history.Doubted("%s", late)
	}
	if successes == 1 {
		return history.Passed("the command succeeded once")
	} else if successes > 1 {
		return history.Passed("the command succeeded %d times", successes)
	}
	return result
}

// panics are the exit statuses of a panic in Go and in Rust, of SIGABRT and of SIGSEGV.
var panics = []int{2, 101, 128 + 6, 128 + 11}

func judgeCrashes(h *history.History, rejoins bool) history.Result {
	for _, e := range h.Events {
		exit, is := e.Event.(docker.Exited)
		damaged := func(w history.Window) bool {
			harmful := w.Kind == "wipe" && !rejoins || w.Kind == "disk" && w.Form != string(nodes.SlowFsync)
			return harmful && w.Start <= e.At && slices.Contains(w.Nodes, e.Node)
		}
		crashed := slices.Contains(panics, exit.Status) && !exit.Expected
		staysDown := exit.Status != 0 && !exit.Restarts
		if is && (crashed || staysDown) && !slices.ContainsFunc(h.Windows, damaged) {
			return history.Refuted(nil, "at %.1f s, %s %s", e.At.Seconds(), e.Node, exit.Warning()).As(exit.Cause())
		}
	}
	return history.Passed("no service panicked or stayed down")
}
