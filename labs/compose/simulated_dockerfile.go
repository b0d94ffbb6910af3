package compose

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/labs/compose/internal/dockerfile"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/goprogram"
	"faultlab/labs/compose/internal/harness"
	"faultlab/nodes/cluster/gosim"
)

// This file gives a simulated Go service the settings and the files of its Dockerfile.

// dockerfileOf returns the image that a service's Dockerfile describes. It returns nil if the service has no Dockerfile,
// or if that file does not apply. Each file is read once, during Load.
func (s *System) dockerfileOf(service types.ServiceConfig) (*dockerfile.Image, error) {
	if service.Build == nil || file.RunsImage(service) || s.file.Ignores("build") {
		return nil, nil
	}
	key, _ := json.Marshal(service.Build) // it was decoded from YAML
	if built, read := s.simulation.dockerfiles[string(key)]; read {
		return built, nil
	}
	built, err := dockerfile.Read(service.Build, s.dir())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if s.simulation.dockerfiles == nil {
		s.simulation.dockerfiles = map[string]*dockerfile.Image{}
	}
	s.simulation.dockerfiles[string(key)] = built
	return built, nil
}

// withDockerfile returns a service with the command, the variables and the working directory that its container would have.
func withDockerfile(service types.ServiceConfig, built *dockerfile.Image) types.ServiceConfig {
	words := commandOf(service, built.Entrypoint, built.Cmd)
	service.Entrypoint, service.Command = words, nil
	if len(words) > 0 && strings.HasPrefix(words[0], "-") { // nothing names the program
		service.Entrypoint, service.Command = nil, words
	}
	env := built.Env.ToMappingWithEquals()
	maps.Copy(env, service.Environment)
	service.Environment, service.WorkingDir = env, cmp.Or(service.WorkingDir, built.WorkingDir)
	return service
}

// applyDockerfile adds the files of an image to a machine, and returns the machine's program. That is the program that the
// Dockerfile builds if the given source is only inferred, or is the same package.
func applyDockerfile(built *dockerfile.Image, words []string, source goprogram.Source, inferred bool,
	to *gosim.Service) (goprogram.Source, error) {
	first := ""
	if len(words) > 0 {
		first = words[0]
	}
	switch own, err := built.Program(first, to.Program.Dir); {
	case err == nil && inferred:
		source = own
	case err == nil && own.SamePackage(source):
		source.Flags = own.Flags
	case inferred && (!errors.Is(err, dockerfile.ErrPrebuilt) || source.Label == ""):
		return source, err
	}
	files, err := built.Mounts(first, to.Program.Dir)
	if err != nil {
		return source, err
	}
	if built.HasFilesBelow(harness.Root) {
		return source, errors.New("the image has test commands, which a Go service cannot run")
	}
	files = slices.DeleteFunc(files, func(f gosim.Mount) bool {
		return slices.ContainsFunc(to.Mounts, func(m gosim.Mount) bool { return hides(m, f.Target) })
	})
	to.Mounts = append(to.Mounts, files...)
	slices.SortStableFunc(to.Mounts, func(a, b gosim.Mount) int { return strings.Compare(a.Target, b.Target) })
	return source, nil
}

// hides reports whether a mount hides a file of the image. An empty volume does not, because it starts with those files.
func hides(m gosim.Mount, name string) bool {
	startsWithImage := m.Source == "" && !m.EmptySource && !m.Volatile && !m.NoCopy
	return name == m.Target || !startsWithImage && strings.HasPrefix(name, m.Target+"/")
}
