package grade

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/labs"
	"faultlab/nemesis"
)

// Limits that keep an example to about 30 lines.
const (
	maxListedOps    = 4
	maxListedFaults = 3
	maxOpsChars     = 560 // of all requests and replies
	maxReasonChars  = 560
)

// show fills in the example and the commands of a loss. Its run must not have a secret seed, because a program chooses
// much of the text.
func (g *Grader) show(l loss) {
	e, run := l.entry, l.run
	var words []string
	if why := clipped(l.why, maxReasonChars); !strings.HasSuffix(e.Why, why) {
		words = append(words, fmt.Sprintf("seed %d shows it: %s", run.Options.Seed, why))
	}
	e.Example = &Example{}
	e.Repeat = g.command(l, run.Options, 1)
	if g.Explain != nil {
		command, saved := g.Explain(run, explainFlags(l))
		if saved {
			e.Repeat = ""
		}
		if saved || l.failsRun() {
			e.Explain = command
		}
	}
	if l.verdict == history.Fail {
		ops, evident := evidence(l)
		words = slices.Concat(words, faultsBefore(run, evident), g.describeOps(ops))
		if note := g.Lab.PlanNote(run.Schedule); note != "" && e.Example.Plan != "" && e.Repeat != "" {
			words = append(words, note)
		}
		e.Example.Picture = g.Draw(run, l.id)
	}
	if run.Options.Real && e.Repeat != "" {
		words = append(words, "On processes, the command repeats the faults, but the failure may need several attempts.")
	}
	for _, problem := range run.Diagnostics.Problems() {
		words = append(words, clipped(g.cleaned(problem), maxReasonChars))
	}
	if sent := run.Diagnostics.Sent(); sent != "" {
		words = append(words, sent)
	}
	e.Example.Words = words
}

// explainFlags returns the flags with which lab explain explains a loss.
func explainFlags(l loss) (flags []string) {
	if l.kind != crashed && l.verdict == history.Fail {
		flags = append(flags, "--check", l.id)
	}
	return flags
}

// PlanFile is the name under which the commands of a grade write a plan.
const PlanFile = "example-plan.yaml"

// command returns the command that runs o. It adds o's plan to the example, and the command writes that plan, unless the
// student has it as a file.
func (g *Grader) command(l loss, o labs.Options, seeds int) string {
	command := g.Typed(o, seeds)
	if len(o.Plan) == 0 {
		return command
	}
	if reflect.DeepEqual(o.Plan, l.task.Faults) && g.hasPlanFile(l.task) {
		return strings.Replace(command, PlanFile, l.task.Plan, 1)
	}
	l.entry.Example.Plan = g.plan(o.Plan, l.run)
	write := `printf '%s\n'`
	for line := range strings.Lines(l.entry.Example.Plan) {
		write += " '" + strings.ReplaceAll(strings.TrimSpace(line), "'", `'\''`) + "'"
	}
	return write + " > " + PlanFile + " && " + command
}

// unquoted matches the paths that a shell takes literally.
var unquoted = regexp.MustCompile(`^[\w./-]+$`)

// hasPlanFile reports whether the submission has the task's plan, unchanged.
func (g *Grader) hasPlanFile(t *Task) bool {
	if g.Folder == "" || !unquoted.MatchString(t.Plan) {
		return false
	}
	path := filepath.Join(g.Folder, t.Plan)
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() || info.Size() > 1<<20 {
		return false
	}
	text, _ := os.ReadFile(path)
	faults, err := nemesis.ReadPlan(bytes.NewReader(text))
	return err == nil && reflect.DeepEqual(faults, t.Faults)
}

// plan returns faults for the cluster of a run as a YAML plan, with one line for each fault.
func (g *Grader) plan(s nemesis.Schedule, run *labs.Run) string {
	if g.Lab.Ground != nil {
		s = s.Unlinked(g.Lab.Ground(run.Topology))
	}
	var text bytes.Buffer
	var file yaml.Node
	if nemesis.WriteYAML(&text, s) != nil || yaml.Unmarshal(text.Bytes(), &file) != nil {
		return ""
	}
	for _, field := range file.Content[0].Content {
		for _, fault := range field.Content {
			fault.Style = yaml.FlowStyle
		}
	}
	compact, _ := yaml.Marshal(&file)
	return string(compact)
}

// evidence returns the operations that a violation cites, and a time by which it had happened.
func evidence(l loss) (ops []*history.Op, evident time.Duration) {
	if l.kind == crashed {
		return nil, l.run.Broken[0].At
	}
	h := l.run.History
	var times []time.Duration
	for _, j := range l.run.Judged {
		if j.ID != l.id {
			continue
		}
		times = append(times, j.Times...)
		for _, i := range j.Ops {
			if i >= 0 && i < len(h.Ops) {
				ops = append(ops, &h.Ops[i])
				times = append(times, h.Ops[i].Call, h.Ops[i].Return)
			}
		}
	}
	if len(times) == 0 {
		return nil, h.Healed
	}
	return ops, slices.Max(times)
}

// faultsBefore describes the last faults that started by a time.
func faultsBefore(run *labs.Run, at time.Duration) []string {
	n := 0
	for _, w := range run.History.Windows {
		if w.Took && w.Start <= at {
			n++
		}
	}
	lines := run.CitedFaults(n)[:n]
	if earlier := n - maxListedFaults; earlier > 0 {
		return append([]string{fmt.Sprint("earlier faults: ", earlier)}, lines[earlier:]...)
	}
	return lines
}

// describeOps returns a line for each of the first operations, and for the last one.
func (g *Grader) describeOps(ops []*history.Op) (lines []string) {
	codec, err := g.codec()
	if err != nil {
		return nil
	}
	if len(ops) > maxListedOps {
		ops = slices.Delete(ops, maxListedOps-1, len(ops)-1)
	}
	say := func(body any) string {
		text, err := codec.Encode(body)
		if err != nil || body == nil {
			return "no reply"
		}
		return clipped(string(text), maxOpsChars/(2*len(ops)))
	}
	for _, op := range ops {
		lines = append(lines, fmt.Sprintf("at %.3f s %s sent to %s: %s -> %s",
			op.Call.Seconds(), spelling.Client(op.Client), op.Node, say(op.In), say(op.Out)))
	}
	return lines
}

// clipped shortens a text to n characters by leaving out its middle.
func clipped(text string, n int) string {
	const gap = " ... "
	r, half := []rune(text), (n-len(gap))/2
	if len(r) <= n {
		return text
	}
	return string(r[:half]) + gap + string(r[len(r)-half:])
}
