package inspect

import (
	"faultlab/internal/state"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// WatchEntries calls applied for each log entry that a step applies in a Raft group. The text has the form
// of [Step.Applied]. It replaces a [Cursor.Watch], and is much faster because it reads no state.
func (c *Cursor) WatchEntries(applied func(step nodes.Action, entry string)) {
	groups := map[nodes.ID][]*raftlog.Group{}
	c.Simulator().OnStep(func(a nodes.Action) func() {
		if a.Kind == nodes.ActionBoot {
			delete(groups, a.Node)
			return nil
		}
		if _, known := groups[a.Node]; !known {
			groups[a.Node] = state.Find[raftlog.Group](c.Memory(a.Node))
		}
		var before []uint64
		for _, g := range groups[a.Node] {
			before = append(before, g.Applied())
		}
		return func() {
			var s Step
			c.addApplied(&s, &watchedNode{groups: groups[a.Node]}, before)
			for _, entry := range s.Applied {
				applied(a, entry)
			}
		}
	})
}
