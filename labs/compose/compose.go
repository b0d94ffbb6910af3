// Package compose tests a system that a Docker Compose file describes. It starts the services as containers, sends
// operations through the user's client program, and provides the lab that judges them. The lab command uses this
// package. Go tests use package composetest.
package compose

import (
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/workload"
)

// A System is a compose project that is ready to run.
type System struct {
	file     *file.File
	workload workload.Workload
	about    description
}

// A description has all that is needed to judge a saved run, without the compose file and the client.
type description struct {
	Name     string          `json:"name"`  // of the lab, and of its folder in the store
	Files    []string        `json:"files"` // absolute paths
	Services []string        `json:"services"`
	Settings file.Settings   `json:"settings"`
	Config   workload.Config `json:"config"`
	Model    string          `json:"model,omitempty"` // the text of the Starlark file, if that is the workload
}
