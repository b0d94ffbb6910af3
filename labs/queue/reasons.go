package queue

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
)

// cite names an operation in a reason: "c3's poll at 12.345 s".
func cite(op *history.Op) string {
	return fmt.Sprintf("%s's %s at %s", op.Client, typeName(op.In), judging.Seconds(op.Call))
}

// typeName returns the type of a request or reply as the protocol spells it: "send_ok".
func typeName(body any) string {
	_, name, _ := strings.Cut(fmt.Sprintf("%T", body), ".")
	var b strings.Builder
	for i, r := range name {
		if i > 0 && r <= 'Z' && name[i-1] > 'Z' {
			b.WriteByte('_')
		}
		b.WriteRune(r)
	}
	return strings.ToLower(b.String())
}

// refute returns a failure whose reason starts with the last of the operations that show it. It prints durations in seconds.
func refute(h *history.History, ops []int, format string, args ...any) history.Result {
	for i, a := range args {
		if d, is := a.(time.Duration); is {
			args[i] = judging.Seconds(d)
		}
	}
	if len(ops) > 0 {
		format, args = "%s "+format, append([]any{cite(&h.Ops[ops[len(ops)-1]])}, args...)
	}
	return history.Refuted(slices.Compact(slices.Sorted(slices.Values(ops))), format, args...)
}
