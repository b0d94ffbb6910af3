package queue

import (
	"fmt"
	"reflect"
	"strings"

	"faultlab/internal/state"
	q "faultlab/nodes/designs/queue"
)

// ShowKey returns the last records of the newest shard that holds a key. The key may also be the name of a shard. A shard
// ranks above its mirrors.
func (*workload) ShowKey(group reflect.Value, key string) (lines []string, rank uint64) {
	const recordsShown = 3
	home, _, _ := strings.Cut(key, "/")
	for _, s := range state.Field(group, "list").Seq2() {
		shard := q.Shard{Range: state.Field(s, "Range").String(), Epoch: state.Field(s, "Epoch").Uint()}
		from, to, _ := shard.Span()
		holds := !strings.Contains(key, "@") && shard.Home() == home && from <= q.HashOf(key) && q.HashOf(key) <= to
		if !holds && key != shard.String() || 2*shard.Epoch < rank {
			continue
		}
		kind := "mirror of"
		rank = 2 * shard.Epoch
		if state.Field(s, "Own").Bool() {
			kind = "shard"
			rank++
		}
		var records []reflect.Value
		for _, chunk := range state.Field(s, "Lines", "chunks").Seq2() {
			for _, r := range state.Field(chunk, "lines").Seq2() {
				records = append(records, r)
			}
		}
		first := int(state.Field(s, "First").Uint())
		lines = []string{kind + " " + shard.String()}
		for i := max(0, len(records)-recordsShown); i < len(records); i++ {
			r := records[i]
			lines = append(lines, fmt.Sprintf("offset %d: %v/%v", first+i, state.Field(r, "Producer"), state.Field(r, "Number")))
		}
		if len(records) == 0 {
			lines = append(lines, "no records")
		}
	}
	return lines, rank
}

// RequestNames returns the name of the first record of a send.
func (*workload) RequestNames(request, _ any) []string {
	if s, ok := request.(q.Send); ok {
		return []string{fmt.Sprintf("%s/%d", s.Producer, s.Number)}
	}
	return nil
}
