package settlement

import (
	"fmt"

	"faultlab/labs"
	s "faultlab/nodes/designs/settlement"
)

// actions lists the kinds of disruptive admin requests that the workload sends.
var actions = []string{"close-window", "compact", "fx-down", "plant", "snapshot", "tamper", "transfer"}

// newActionOf returns the function for labs.Lab.Actions.Of. An invalid request is no action.
func newActionOf() func(request any) (kind, text string) {
	t, _ := topology(0) // the default size is valid, and the only one
	j := &judge{layout: newLayout(t)}
	return func(request any) (kind, text string) {
		kind, text = describeAction(request)
		if kind == "" || j.invalid(request) != "" {
			return "", ""
		}
		return kind, text
	}
}

func describeAction(request any) (kind, text string) {
	switch in := request.(type) {
	case s.CloseWindow:
		return "close-window", "close the settlement window of region " + in.Region
	case s.Compact:
		return "compact", "compact shard " + in.Shard
	case s.Service:
		return "fx-down", "bring the source of exchange rates " + in.Be
	case s.Plant:
		return "plant", fmt.Sprintf("plant a discrepancy between shards %s and %s", in.Shard, in.With)
	case s.TakeSnapshot:
		return "snapshot", "take a snapshot of shard " + in.Shard
	case s.Flip:
		return "tamper", fmt.Sprintf("tamper with shard %s on disk", in.Shard)
	case s.Lead:
		return "transfer", fmt.Sprintf("make %s the leader of shard %s", in.Node, in.Shard)
	}
	return "", ""
}

// omitted reports whether a step of the final phase is an action that the run leaves out, or waits for such an action.
func omitted(c *labs.Client, step any) bool {
	switch step := step.(type) {
	case at:
		return c.Omits(step.body)
	case until:
		return c.Omits(s.Service{})
	}
	return c.Omits(step)
}
