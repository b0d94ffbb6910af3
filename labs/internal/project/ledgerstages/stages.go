// Package ledgerstages has the stages of the course project that leads to the settlement design.
package ledgerstages

import "faultlab/labs/internal/project"

// Project returns the stages.
func Project() project.Project { return project.Project{Design: "settlement"} }
