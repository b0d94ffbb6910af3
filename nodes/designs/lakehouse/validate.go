package lakehouse

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

const idMost = intake.NameBytes

// validate refuses a request that was sent to the wrong kind of node, or has an invalid id. The engine checks rows and
// SQL when it parses them. validate implements [replicated.Design.Validate].
func validate(n *replicated.Node, t nodes.Topology, request any) any {
	role := n.Beside().(*member).Node
	var id string
	switch b := request.(type) {
	case Append:
		id = b.ID
	case Delete:
		id = b.ID
	case SQL, Train, Compact:
	case List:
		if _, isStore := role.(*store); !isStore {
			return intake.Malformed("only the object stores %v accept this request", Stores(t))
		}
		return nil
	default:
		return nil
	}
	if _, isEngine := role.(*engine); !isEngine {
		return intake.Malformed("only the query engines %v accept this request", Engines(t))
	}
	if len(id) > idMost {
		return intake.Malformed("id is longer than %d bytes", idMost)
	}
	if name, _, found := strings.Cut(id, CompactionMark); found && slices.Contains(Engines(t), nodes.ID(name)) {
		return intake.Malformed("an id that starts with %q is reserved for compactions", name+CompactionMark)
	}
	return nil
}

// refusal returns the rejection for an error. It truncates the text, because the error may quote a long part of the
// request.
func refusal(err error) replicated.Refused {
	return replicated.Refused{Why: fmt.Sprintf("%.300s", err)}
}
