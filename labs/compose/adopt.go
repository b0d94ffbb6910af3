package compose

import (
	"maps"
	"slices"

	"faultlab/labs"
	"faultlab/labs/compose/internal/file"
	"faultlab/nodes"
)

// Adopt returns a System whose services are running containers that the caller created. containers has the id of each,
// by the name of its service. The System has no client. Its clusters leave the containers running when they are closed.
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
