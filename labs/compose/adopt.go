package compose

import (
	"maps"
	"slices"

	"faultlab/labs"
	"faultlab/labs/compose/internal/file"
	"faultlab/nodes"
)

// Adopt returns a System whose services are running containers that the caller created. The map gives the container id
// for each service name. The System has no client. Closing one of its clusters leaves the containers running.
func Adopt(name string, containers map[string]string) (*System, error) {
	s := &System{
		file: &file.File{}, adopted: map[nodes.ID]string{},
		about:   description{Name: labName(name), Services: slices.Sorted(maps.Keys(containers)), FaultsOnly: true},
		options: Options{Manual: true, Clients: 1, Progress: func(string) {}, Note: func(string) {}},
	}
	for service, id := range containers {
		s.adopted[nodes.ID(service)] = id
	}
	if err := s.about.checkNames(); err != nil {
		return nil, &labs.Invalid{Err: err}
	}
	return s, nil
}
