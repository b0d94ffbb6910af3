package labs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/spelling"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// Cited returns one line for each operation that a result names: its client, node, request, times, outcome and late
// reply. The lines have the order of [Run.Evidence]. The parameter most limits their number; a last line counts the
// omitted operations.
func (run *Run) Cited(system nodes.System, r history.Result, most int) (lines []string) {
	codec, err := historyCodec(system)
	if err != nil {
		return nil
	}
	ops := run.Evidence(r)
	for n, op := range ops {
		if n == most {
			return append(lines, "and "+plural.Count(len(ops)-n, "more operation"))
		}
		route := spelling.Client(op.Client) + " to node " + op.Node
		line := fmt.Sprintf("operation %d: %s at %s: %s", op.Index, route, moment(op.Call), formatBody(codec, op.In))
		if line += ", " + string(op.Outcome); op.Outcome != history.Unknown {
			line += " at " + moment(op.Return)
		}
		if op.Out != nil {
			line += ": " + formatBody(codec, op.Out)
		}
		if late := op.Late; late != nil {
			line += fmt.Sprintf("; late reply from node %s at %s: %s", late.Node, moment(late.At), formatBody(codec, late.Out))
		}
		lines = append(lines, line)
	}
	return lines
}

// Evidence returns the operations that a result names, those that violate the guarantee first: the operation whose
// result is impossible, and then those whose times the reason gives. The others follow, the last to end first, because
// a violation becomes evident with its last operation.
func (run *Run) Evidence(r history.Result) (ops []history.Op) {
	for _, i := range r.Ops {
		if at := slices.IndexFunc(run.History.Ops, func(op history.Op) bool { return op.Index == i }); at >= 0 {
			ops = append(ops, run.History.Ops[at])
		}
	}
	rank := func(op history.Op) int {
		switch {
		case r.Offender != nil && *r.Offender == op.Index:
			return 0
		case slices.Contains(r.Times, op.Call) || slices.Contains(r.Times, op.Return):
			return 1
		}
		return 2
	}
	slices.SortStableFunc(ops, func(a, b history.Op) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Return, a.Return))
	})
	return ops
}

func moment(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// formatBody returns a message body as truncated JSON, or only its type if it has no other field. A body that
// describes itself appears in its own words.
func formatBody(codec *wire.Codec, body any) string {
	const most = 120 // runes
	text, err := codec.Encode(body)
	if err != nil {
		return "?"
	}
	if self, describes := body.(nodes.Describer); describes {
		d := self.Describe()
		text = []byte(d.Type + " " + d.Text)
	}
	members := map[string]json.RawMessage{}
	if json.Unmarshal(text, &members) == nil && len(members) == 1 { // only the field "type"
		var name string
		if json.Unmarshal(members["type"], &name) == nil && name != "" {
			return name
		}
	}
	runes := []rune(strings.ToValidUTF8(string(text), "?"))
	if len(runes) > most {
		runes = append(runes[:most], '…')
	}
	return string(runes)
}

// maxLinksCited is the maximum number of network links that the description of a fault lists individually.
const maxLinksCited = 8

// CitedFaults returns one line for each of the first n faults that took effect, and a line that counts the others. The
// times count from the start of the cluster, like those of operations.
func (run *Run) CitedFaults(n int) (lines []string) {
	windows := slices.DeleteFunc(slices.Clone(run.History.Windows), func(w history.Window) bool { return !w.Took })
	slices.SortStableFunc(windows, func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) })
	links := func(verb string, all []history.Link) string {
		if len(all) > maxLinksCited {
			return fmt.Sprintf("; %s %d links", verb, len(all))
		}
		return linkList(verb, all)
	}
	for i, w := range windows {
		if i == n {
			return append(lines, fmt.Sprintf("later faults: %d", len(windows)-n))
		}
		line := fmt.Sprintf("fault from %.3f s to %.3f s: %s", w.Start.Seconds(), w.End.Seconds(), verdict.FaultName(w.Kind, w.Form))
		if len(w.Nodes) > 0 {
			line += " on " + spelling.Targets(w.Kind, w.Nodes)
		}
		if w.Step != "" {
			line += " at " + w.Step
		}
		lines = append(lines, line+links("cuts", w.Cuts)+links("degrades", w.Hurts)+spelling.OnlyTypes(w.Types))
	}
	return lines
}

// PlanNote returns a sentence that relates the field "at" of a plan to the times of a run. It returns "" for an empty
// plan, and for a lab without a warm-up.
func (lab Lab) PlanNote(plan nemesis.Schedule) string {
	if len(plan) == 0 || lab.Internal.Job != nil || lab.warmUp() < time.Millisecond {
		return ""
	}
	return fmt.Sprintf(`A fault's "at" counts from the end of the %s warm-up: "at: %s" is %.3f s in the run.`,
		lab.warmUp(), plan[0].At, (lab.warmUp() + plan[0].At).Seconds())
}
