package compose

import (
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/nodes"
)

// possibleJobs returns the services that the file does not mark as servers. A server receives operations, is in a
// quorum, declares a port or a health check, or is awaited as healthy.
func (s *System) possibleJobs() (ids []nodes.ID) {
	settings := s.file.Settings
	servers := slices.Concat(settings.Nodes, slices.Concat(settings.Quorums...))
	for _, service := range s.file.Project.Services {
		for name, dependency := range service.DependsOn {
			if dependency.Condition == types.ServiceConditionHealthy {
				servers = append(servers, name)
			}
		}
	}
	for _, name := range s.about.Services {
		service := s.file.Project.Services[name]
		receives := !s.about.FaultsOnly && slices.Contains(s.about.Config.Nodes, nodes.ID(name))
		checked := service.HealthCheck != nil && !service.HealthCheck.Disable
		listens := len(service.Ports)+len(service.Expose) > 0
		if !receives && !checked && !listens && !slices.Contains(servers, name) {
			ids = append(ids, nodes.ID(name))
		}
	}
	return ids
}
