package controlplane

import (
	"slices"

	"faultlab/nodes"
)

// An alarm is that one member does not hear another, or hears it late; or that a machine is not well itself.
type alarm struct {
	from, to nodes.ID
	symptom  string
}

// causes are the names of all that would explain an alarm by themselves, from the least that can be wrong to the most. That a
// machine is not well itself is its own fault.
func (l *Layout) causes(a alarm) []string {
	if a.from == a.to {
		return []string{string(a.to)}
	}
	return slices.Compact([]string{link(a), string(a.to), string(a.from), l.Racks[a.to], l.Racks[a.from], regionOf(a.to)})
}

func link(a alarm) string { return string(min(a.from, a.to)) + " - " + string(max(a.from, a.to)) }

// explains says whether an alarm needs no other reason than this cause.
func (l *Layout) explains(cause string, a alarm) bool { return slices.Contains(l.causes(a), cause) }

// blame finds the cause that explains the most of some alarms: of those that explain as much, the least.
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
