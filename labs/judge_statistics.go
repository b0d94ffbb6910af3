package labs

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Statistics measure the efficiency of a system. They never change a verdict.
type Statistics struct {
	// Messages counts the messages that were sent, in three classes: "clients" are to or from a client, "servers" are the
	// others, and "all" is the sum.
	Messages map[string]uint64 `json:"messages,omitempty"`
	// MessagesPerOperation holds each count in Messages divided by the number of operations.
	MessagesPerOperation map[string]float64 `json:"messages_per_operation,omitempty"`
	// StableLatencies are the milliseconds from the acknowledgement of an element until every later read has it, by
	// quantile: "0", "0.5", "0.95", "0.99" and "1".
	StableLatencies map[string]int64 `json:"stable_latencies_ms,omitempty"`
}

// Lines returns the statistics as lines of the form "name: figures". s may be nil.
func (s *Statistics) Lines() (lines []string) {
	if s == nil {
		return nil
	}
	var classes []string
	for _, class := range slices.Sorted(maps.Keys(s.MessagesPerOperation)) {
		classes = append(classes, fmt.Sprintf("%s %.2f", class, s.MessagesPerOperation[class]))
	}
	if len(classes) > 0 {
		lines = append(lines, "messages per operation: "+strings.Join(classes, ", "))
	}
	if ms := s.StableLatencies; len(ms) > 0 {
		lines = append(lines, fmt.Sprintf("stable latencies (ms): min %d, median %d, p95 %d, p99 %d, max %d",
			ms["0"], ms["0.5"], ms["0.95"], ms["0.99"], ms["1"]))
	}
	return lines
}
