package judging

import "maps"

// WarningKey is the key in a result's Evidence of a clause that the summary of a multi-seed run counts.
const WarningKey = "warning"

// WithWarning returns a copy of the evidence with a warning.
func WithWarning(evidence map[string]any, clause string) map[string]any {
	all := map[string]any{WarningKey: clause}
	maps.Copy(all, evidence)
	return all
}
