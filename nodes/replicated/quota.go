package replicated

import (
	"fmt"

	"faultlab/nodes/internal/limits"
)

// QuotaExceeded starts the reason of a refusal from [Node.OverQuota].
const QuotaExceeded = "quota-exceeded"

// OverQuota reports whether this node's data exceeds the knob quota-bytes, and returns the reply to a write that would
// add data. It counts each state, and the unreplicated part of the node, that has the method Bytes() int.
//
// Call it before a request is proposed. Members differ in the result, so it must not affect how an entry is applied.
func (n *Node) OverQuota() (refusal NotNow, over bool) {
	used := dataBytes(n.beside)
	for _, m := range n.members {
		used += dataBytes(m.state)
	}
	quota := limits.Quota.Int(n.env.Topology())
	if used <= quota {
		return refusal, false
	}
	return NotNow{fmt.Sprintf("%s: node %s holds %d bytes, but %s is %d",
		QuotaExceeded, n.env.ID(), used, limits.Quota.Name, quota)}, true
}

// dataBytes returns the size that part reports, or 0.
func dataBytes(part any) int {
	if s, ok := part.(sized); ok {
		return s.Bytes()
	}
	return 0
}
