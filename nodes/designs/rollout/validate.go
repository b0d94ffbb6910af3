package rollout

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// validate refuses a malformed request, or a program that does not load. It implements [replicated.Design.Validate].
func validate(_ *replicated.Node, _ nodes.Topology, request any) (refusal any) {
	switch b := request.(type) {
	case Ask:
		if len(b.Input) > textBytesMax {
			return intake.Malformed("input exceeds %d bytes", textBytesMax)
		}
	case Publish:
		if _, err := Load(b.Program); err != nil {
			return replicated.Refused{Why: fmt.Sprintf("it does not load: %.200s", err)}
		}
		if b.Config.B < 0 || b.Config.B > 100 {
			return intake.Malformed("config.b must be a percentage from 0 to 100")
		}
		return intake.Names("id", b.ID)
	case Start:
		return intake.Names("id", b.ID)
	case Rollback:
		return intake.Names("id", b.ID)
	case Freeze:
		return intake.Names("id", b.ID)
	case Compare:
		if first := len(Founding()) + 1; b.Version < first {
			return replicated.Refused{Why: fmt.Sprintf("only versions from %d on get shadow requests", first)}
		}
	}
	return nil
}
