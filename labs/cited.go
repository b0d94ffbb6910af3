package labs

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// Cited returns one line for each operation that a result names: its client, node, request, times and outcome. The
// parameter most limits the number of such lines; a last line counts the omitted operations.
func (run *Run) Cited(system nodes.System, r history.Result, most int) (lines []string) {
	codec, err := historyCodec(system)
	if err != nil {
		return nil
	}
	for n, i := range r.Ops {
		at := slices.IndexFunc(run.History.Ops, func(op history.Op) bool { return op.Index == i })
		if at < 0 {
			continue
		}
		if n == most {
			return append(lines, "and "+judging.Count(len(r.Ops)-n, "more operation"))
		}
		op := &run.History.Ops[at]
		line := fmt.Sprintf("operation %d: %s to %s at %s: %s", i, op.Client, op.Node, moment(op.Call), formatBody(codec, op.In))
		if line += ", " + string(op.Outcome); op.Outcome != history.Unknown {
			line += " at " + moment(op.Return)
		}
		if op.Out != nil {
			line += ": " + formatBody(codec, op.Out)
		}
		lines = append(lines, line)
	}
	return lines
}

func moment(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// formatBody returns a message body as truncated JSON, or only its type if it has no other field.
func formatBody(codec *wire.Codec, body any) string {
	const most = 120 // runes
	text, err := codec.Encode(body)
	if err != nil {
		return "?"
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
