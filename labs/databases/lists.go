package databases

import (
	"slices"

	"faultlab/labs/maelstrom"
)

// lists holds the lists of one transaction as JSON, for databases that have no list type.
type lists struct {
	keys []maelstrom.JSON // each once, in the order of the steps
	held map[maelstrom.JSON]maelstrom.JSON
}

func newLists(steps []maelstrom.Step) *lists {
	l := &lists{held: map[maelstrom.JSON]maelstrom.JSON{}}
	for _, s := range steps {
		if !slices.Contains(l.keys, s[1]) {
			l.keys = append(l.keys, s[1])
		}
	}
	return l
}

// do applies the steps to l.held. It returns the steps with the results of their reads, and the keys that were appended to.
func (l *lists) do(steps []maelstrom.Step) (done []maelstrom.Step, written []maelstrom.JSON) {
	for _, s := range steps {
		key := s[1]
		if s[0] == reads {
			s[2] = l.held[key]
			if s[2] == "" {
				s[2] = "null"
			}
		} else {
			l.held[key] = withElement(l.held[key], s[2])
			if !slices.Contains(written, key) {
				written = append(written, key)
			}
		}
		done = append(done, s)
	}
	return done, written
}

// reads is the operation name that marks a step of a transaction as a read.
const reads maelstrom.JSON = `"r"`

// withElement returns list with element appended.
func withElement(list, element maelstrom.JSON) maelstrom.JSON {
	if len(list) <= len("[]") {
		return "[" + element + "]"
	}
	return list[:len(list)-1] + "," + element + "]"
}
