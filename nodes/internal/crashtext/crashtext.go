// Package crashtext has the prefixes by which runtimes recognize the crash of a built-in node. Released images write
// them too, so they must not change.
package crashtext

// The result of nodes.Panicked for a built-in node starts with one of these.
const (
	Panic = "panic: "
	Flood = "flooded: " // the node exceeded a limit of its host
)

// A Refusal is the panic value of a node that refuses to run with its configuration. A host reports it as an error, and
// not as a crash.
type Refusal string

func (r Refusal) Error() string { return string(r) }
