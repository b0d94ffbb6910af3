package rollout

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

const nameBytesMax = 1024

// validate is [replicated.Design.Validate].
func validate(_ *replicated.Node, _ nodes.Topology, request any) (refusal any) {
	switch b := request.(type) {
	case Ask:
		if len(b.Input) > textBytesMax {
			return malformed("input exceeds %d bytes", textBytesMax)
		}
	case Publish:
		if _, err := Load(b.Program); err != nil {
			return replicated.Refused{Why: fmt.Sprintf("it does not load: %.200s", err)}
		}
		if b.Config.B < 0 || b.Config.B > 100 {
			return malformed("config.b must be a percentage from 0 to 100")
		}
		return checkNames("id", b.ID)
	case Start:
		return checkNames("id", b.ID)
	case Rollback:
		return checkNames("id", b.ID)
	case Freeze:
		return checkNames("id", b.ID)
	case Compare:
		if first := len(Founding()) + 1; b.Version < first {
			return replicated.Refused{Why: fmt.Sprintf("only versions from %d on get shadow requests", first)}
		}
	}
	return nil
}

func malformed(format string, args ...any) any {
	return wire.Error{Code: wire.Malformed, Text: fmt.Sprintf(format, args...)}
}

// checkNames returns the refusal of a request that has one of these names, or nil.
func checkNames(field string, names ...string) (refusal any) {
	if slices.ContainsFunc(names, func(name string) bool { return len(name) > nameBytesMax }) {
		return malformed("%s exceeds %d bytes", field, nameBytesMax)
	}
	return nil
}
