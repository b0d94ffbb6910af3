// Package queuestages has the stages of the course project that leads to the queue design.
package queuestages

import "faultlab/labs/internal/project"

// Project returns the stages.
func Project() project.Project { return project.Project{Design: "queue"} }
