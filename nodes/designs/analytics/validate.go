package analytics

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

const (
	nameMost  = intake.NameBytes
	aheadMost = 360 // windows by which a request may be ahead of the open window
)

// validate implements [replicated.Design.Validate]. The rules that lead to [WhyInvalid] are checked by each request's
// handler.
func validate(_ *replicated.Node, t nodes.Topology, request any) (refusal any) {
	switch b := request.(type) {
	case Keys:
		return validateRegion(t, b.Region)
	case Proof:
		return validateRegion(t, b.Region)
	case Close:
		return validateRegion(t, b.Region)
	case Events:
		refusal = validateName("id", b.ID)
		for _, e := range b.Events {
			refusal = cmp.Or(refusal, validateName("metric", e.Metric), validateName("mark", e.Mark))
		}
	case Shared:
		return cmp.Or(validateName("id", b.ID), validateName("metric", b.Metric))
	case Ask:
		if windowOf(b.ID) > 0 {
			return intake.Malformed("the id %q is reserved for the audit entry of a window", b.ID)
		}
		return cmp.Or(validateName("id", b.ID), validateName("consumer", b.Consumer), validateName("metric", b.Metric))
	}
	return refusal
}

// validateRegion refuses the empty name and the name of the budget group. The gateway refuses all other invalid regions
// as unknown groups.
func validateRegion(t nodes.Topology, name string) (refusal any) {
	if name == "" || name == budgetGroup {
		return intake.Malformed("region must be one of %v", t.Regions())
	}
	return nil
}

// validateName refuses a string that must not be written to disk, because it is too long or contains the prefix of a
// private key.
func validateName(field, name string) (refusal any) {
	switch {
	case len(name) > nameMost:
		return intake.Malformed("%s is longer than %d bytes", field, nameMost)
	case strings.Contains(name, secretKey):
		return intake.Malformed("%s contains %q, which marks a private key on disk", field, secretKey)
	}
	return nil
}

// windowID returns the [Proof.ID] of a window.
func windowID(number int) string { return fmt.Sprint("window ", number) }

// windowOf is the inverse of windowID. It returns 0 for any other id.
func windowOf(id string) int {
	_, digits, _ := strings.Cut(id, " ")
	if number, _ := strconv.Atoi(digits); id == windowID(number) {
		return number
	}
	return 0
}
