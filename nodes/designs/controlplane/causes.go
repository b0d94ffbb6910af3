package controlplane

import (
	"slices"

	"faultlab/nodes"
)

// An alarm reports that one node (a.from) gets no messages, or only late replies, from another node (a.to). If both
// fields name the same machine, the alarm is about that machine's own health.
type alarm struct {
	from, to nodes.ID
	symptom  string
}

// causes returns the names of the components whose failure alone would explain an alarm, from the smallest (the link) to
// the largest (the region). An alarm about a machine's own health has only that machine as its cause.
func (l *Layout) causes(a alarm) []string {
	if a.from == a.to {
		return []string{string(a.to)}
	}
	return slices.Compact([]string{link(a), string(a.to), string(a.from), l.Racks[a.to], l.Racks[a.from], regionOf(a.to)})
}

func link(a alarm) string { return string(min(a.from, a.to)) + " - " + string(max(a.from, a.to)) }

// explains reports whether the failure of cause alone would explain an alarm.
func (l *Layout) explains(cause string, a alarm) bool { return slices.Contains(l.causes(a), cause) }

// blame returns the cause that explains the most alarms. In a tie, it prefers the smallest component.
func (l *Layout) blame(alarms []alarm) (best string) {
	explained := map[string]int{}
	for _, a := range alarms {
		for _, c := range l.causes(a) {
			explained[c]++
		}
	}
	size := 0
	for _, a := range alarms {
		for i, c := range l.causes(a) {
			if explained[c] > explained[best] || explained[c] == explained[best] && i < size {
				best, size = c, i
			}
		}
	}
	return best
}
