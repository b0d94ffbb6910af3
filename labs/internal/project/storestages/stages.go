// Package storestages has the stages of the course project that leads to the multi-master design.
package storestages

import "faultlab/labs/internal/project"

// Project returns the stages.
func Project() project.Project { return project.Project{Design: "multi-master"} }
