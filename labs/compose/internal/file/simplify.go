package file

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/format"
	"github.com/compose-spec/compose-go/v2/types"
)

// simplify rewrites the keys that mean the same as other keys, so that the runtime needs to know only one form.
func (l *loading) simplify(p *types.Project) {
	for _, name := range p.ServiceNames() {
		s := p.Services[name]
		l.resolveEnvironment(&s, p.Environment)
		applyDeploy(&s)
		if s.NetworkMode == "bridge" || s.NetworkMode == "default" {
			s.NetworkMode, s.Networks = "", map[string]*types.ServiceNetworkConfig{"default": nil}
			if _, ok := p.Networks["default"]; !ok {
				p.Networks["default"] = types.NetworkConfig{Name: p.Name + "_default"}
			}
		}
		for i, v := range s.Volumes {
			if folder := boundFolder(p.Volumes[v.Source]); v.Type == types.VolumeTypeVolume && folder != "" {
				v.Type, v.Source, v.Volume = types.VolumeTypeBind, absolute(l.dir, folder), nil
				s.Volumes[i] = v
			}
		}
		p.Services[name] = s
	}
	maps.DeleteFunc(p.Volumes, func(_ string, v types.VolumeConfig) bool { return boundFolder(v) != "" })
	for _, name := range p.ServiceNames() {
		s := p.Services[name]
		links := s.Links
		s.Links = nil
		p.Services[name] = s
		for _, link := range links {
			target, alias, _ := strings.Cut(link, ":")
			if linked, ok := p.Services[target]; ok && alias != "" && alias != target {
				p.Services[target] = withAliases(linked, alias)
			}
		}
	}
}

// boundFolder returns the folder that a named volume binds, or "" if it is an ordinary volume.
func boundFolder(v types.VolumeConfig) string {
	if slices.Contains(strings.Split(v.DriverOpts["o"], ","), "bind") {
		return v.DriverOpts["device"]
	}
	return ""
}

// applyDeploy moves the limits and the restart policy under deploy to the keys of the service.
func applyDeploy(s *types.ServiceConfig) {
	d := s.Deploy
	if d == nil {
		return
	}
	s.Scale, s.Deploy = new(s.GetScale()), nil
	if limits := d.Resources.Limits; limits != nil {
		s.CPUS = cmp.Or(limits.NanoCPUs.Value(), s.CPUS)
		s.MemLimit = cmp.Or(limits.MemoryBytes, s.MemLimit)
		s.PidsLimit = cmp.Or(limits.Pids, s.PidsLimit)
	}
	if reserved := d.Resources.Reservations; reserved != nil {
		s.MemReservation = cmp.Or(reserved.MemoryBytes, s.MemReservation)
	}
	if d.RestartPolicy != nil { // compose-go has moved a condition to Restart; the default condition is "any"
		s.Restart = cmp.Or(s.Restart, types.RestartPolicyAlways)
	}
}

// withAliases returns a copy of the service that has further aliases on each of its networks.
func withAliases(s types.ServiceConfig, aliases ...string) types.ServiceConfig {
	s.Networks = maps.Clone(s.Networks)
	for name, old := range s.Networks {
		var network types.ServiceNetworkConfig
		if old != nil {
			network = *old
		}
		network.Aliases = slices.Compact(slices.Sorted(slices.Values(slices.Concat(network.Aliases, aliases))))
		s.Networks[name] = &network
	}
	return s
}

// expandReplicas replaces each service that has several replicas with one service per replica. It returns the names of
// the replicas by the name of their service.
func (l *loading) expandReplicas(p *types.Project) map[string][]string {
	replicas, all := map[string][]string{}, types.Services{}
	for _, name := range p.ServiceNames() {
		s := p.Services[name]
		scale := s.GetScale()
		if s.Scale = nil; scale == 1 {
			if all[name] = s; l.simulated && s.ContainerName == "" {
				all[name] = withAliases(s, l.containerNames(p, name, 1)...)
			}
			continue
		}
		for i := 1; i <= scale; i++ {
			s.Name = fmt.Sprintf("%s-%d", name, i)
			if _, taken := p.Services[s.Name]; taken {
				l.reject("services."+s.Name, "", "a replica of %s has the same name: rename the service", name)
			}
			all[s.Name] = withAliases(s, append(l.containerNames(p, name, i), name)...)
			if program, ok := l.programs[name]; ok {
				l.programs[s.Name] = program
			}
			replicas[name] = append(replicas[name], s.Name)
		}
	}
	for name, s := range all {
		dependencies := types.DependsOnConfig{}
		for other, dependency := range s.DependsOn {
			if replicas[other] == nil {
				dependencies[other] = dependency
			}
			for _, replica := range replicas[other] {
				dependencies[replica] = dependency
			}
		}
		s.DependsOn = dependencies
		if l.simulated {
			s = withAliases(s, l.qualifiedNames(p, s)...)
		}
		all[name] = s
	}
	p.Services = all
	return replicas
}

// qualifiedNames returns the names of a service in the form NAME.NETWORK. The name of a network may contain the project's
// folder name, so the result has only the networks that the compose files use in that form.
func (l *loading) qualifiedNames(p *types.Project, s types.ServiceConfig) (names []string) {
	for key, network := range s.Networks {
		suffix := "." + cmp.Or(p.Networks[key].Name, p.Name+"_"+key)
		if !slices.ContainsFunc(l.documents, func(d document) bool { return containing(d.root, suffix) != nil }) {
			continue
		}
		short := []string{s.Name, s.Hostname, s.ContainerName}
		if network != nil {
			short = append(short, network.Aliases...)
		}
		for _, name := range short {
			if name != "" {
				names = append(names, name+suffix)
			}
		}
	}
	return names
}

// containerNames returns the names that versions 2 and 1 of Docker Compose give to a replica. The names may contain the
// project's folder name, on which a simulation must not depend. A simulation therefore gets only the names that the
// compose files use.
func (l *loading) containerNames(p *types.Project, service string, replica int) []string {
	names := []string{fmt.Sprintf("%s-%s-%d", p.Name, service, replica), fmt.Sprintf("%s_%s_%d", p.Name, service, replica)}
	return slices.DeleteFunc(names, func(name string) bool {
		return l.simulated && !slices.ContainsFunc(l.documents, func(d document) bool {
			return d.root.child("name") != nil || containing(d.root, name) != nil
		})
	})
}

// driveLetter matches a mount such as "p:/data", which compose-go takes for a path on a Windows drive.
var driveLetter = regexp.MustCompile(`^[A-Za-z]:/`)

// repairShortVolumeNames restores the mounts of volumes whose names have one letter.
func repairShortVolumeNames(s types.ServiceConfig) {
	for i, v := range s.Volumes {
		spec := strings.TrimPrefix(v.Source+":"+v.Target, ":")
		if !driveLetter.MatchString(spec) || strings.HasPrefix(v.Target, "/") {
			continue
		}
		if repaired, err := format.ParseVolume("volume" + spec[1:]); err == nil {
			repaired.Source, repaired.Target = spec[:1], path.Clean(repaired.Target)
			s.Volumes[i] = repaired
		}
	}
}
