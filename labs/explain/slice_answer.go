package explain

import (
	"slices"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// alone reports whether a node answered the operation in the handler of the request, without a message to another node.
func (s *slice) alone(op *operation) bool {
	reply := s.reply(op)
	if reply == nil || s.Source == trace.GoPrograms {
		return false
	}
	request := s.Event(reply.Cause)
	if request == nil || request.Kind != nodes.ActionReceive || request.Op != op.invoke.Op {
		return false
	}
	// In a trace of real processes, the recorded cause of a reply is always its request, even if the node waited for
	// other messages in between.
	return s.exactCauses() || !s.hasGap(request.At, reply.At) && !slices.ContainsFunc(s.between(request.ID, reply.ID), func(e trace.Event) bool {
		return e.Kind == nodes.ActionReceive && e.Node == reply.Node && !isClient(e.Peer)
	})
}
