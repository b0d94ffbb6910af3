package txn

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/checker/txn/internal/polygraph"
	"faultlab/internal/plural"
)

// shrinkSteps is the budget for making an example small. It does not affect a verdict.
const shrinkSteps = 4_000_000

// shrink returns a small set of transactions that have no order satisfying g. It starts from the parameter core, the
// transactions in the solver's proof. It falls back to the full list if those need other transactions to connect them.
func (p *puzzle) shrink(g goal, core, all []int32) []int32 {
	steps := shrinkSteps
	impossible := func(txns []int32) bool {
		steps -= 20 * len(txns) // the work of encoding them
		return p.solve(g, txns, &steps).Answer == polygraph.Impossible
	}
	if p.solve(g, core, &steps).Answer == polygraph.Possible {
		core = all
	}
	for size := len(core) / 2; size > 0 && steps > 0; size /= 2 {
		for at := 0; at < len(core) && steps > 0; {
			if fewer := slices.Concat(core[:at], core[min(at+size, len(core)):]); impossible(fewer) {
				core = fewer
			} else {
				at += size
			}
		}
	}
	return core
}

// noOrder returns an anomaly that explains that no order of the given transactions satisfies g.
func (p *puzzle) noOrder(g goal, core []int32) Anomaly {
	var did []string
	const most = 12 // transactions to describe; Ops has all of them
	for _, t := range core[:min(len(core), most)] {
		var ops []string
		for f := p.start[t]; f < p.start[t+1]; f++ {
			switch op := p.op(f, t); {
			case op.Kind == Write:
				ops = append(ops, fmt.Sprintf("wrote %s=%s", op.Key, p.say(op.Value)))
			case op.Kind == Append:
				ops = append(ops, fmt.Sprintf("appended %s to %s", p.say(op.Value), op.Key))
			case op.Unread || p.txns[t].Outcome != history.OK:
			case op.Nil:
				ops = append(ops, fmt.Sprintf("read %s=nothing", op.Key))
			case op.List != nil || p.readers == nil:
				ops = append(ops, fmt.Sprintf("read %s=%s", op.Key, p.list(op.List)))
			default:
				ops = append(ops, fmt.Sprintf("read %s=%s", op.Key, p.say(op.Value)))
			}
		}
		when := ""
		if g.base != 0 {
			when = fmt.Sprintf(" (client %s, %v to %v)", p.txns[t].Client, p.txns[t].Call, p.txns[t].Return)
		}
		did = append(did, fmt.Sprintf("%s %s%s", p.name(t), strings.Join(ops, ", "), when))
	}
	if len(core) > most {
		did = append(did, "and "+plural.Count(len(core)-most, "more transaction"))
	}
	return p.anomaly(fmt.Sprintf("in every possible version order, %s is violated: %s", g.model, strings.Join(did, "; ")), core...)
}
