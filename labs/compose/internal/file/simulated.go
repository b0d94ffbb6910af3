package file

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/internal/spelling"
	"faultlab/nodes/cluster/gosim"
)

// This file reads the settings that only the simulator needs, and rejects the settings that the simulator does not
// support.

// programKey is the key of a service that names its Go program.
const programKey = "x-lab-go"

// A Program is the value of the key x-lab-go.
type Program struct {
	Package string   // a path or an import path; the path may also be that of a binary
	Dir     string   // the absolute folder to which Package is relative
	Args    []string // if it is not nil, it replaces the entry point and the command
	Race    string   // the value of -race for lab build; "" means false
}

// Field returns the name of a service's key for [File.Errorf]. For a replica it is the key of the replicated service.
func (f *File) Field(service, key string) string {
	for name, replicas := range f.replicas {
		if slices.Contains(replicas, service) {
			service = name
			break
		}
	}
	return strings.TrimSuffix("services."+service+"."+key, ".")
}

// readPrograms reads x-lab-go, and decides whether the project runs in the simulator.
func (l *loading) readPrograms(p *types.Project) {
	l.programs = map[string]Program{}
	named, containers := false, false
	for _, name := range p.ServiceNames() {
		s, field := p.Services[name], "services."+name
		if value := s.Extensions[programKey]; value != nil && !RunsImage(s) {
			l.programs[name], named = l.readProgram(value, field+"."+programKey), true
		}
		for _, key := range slices.Sorted(maps.Keys(s.Extensions)) {
			if key != programKey && spelling.Distance(strings.ToLower(key), programKey) <= 1 {
				l.reject(field+"."+key, "", "lab would ignore this key: did you mean %s?", programKey)
			}
		}
		inImage := IsPath(s.Image) || s.Image != "" && gosim.IsProgram(absolute(l.dir, s.Image))
		named = named || inImage
		containers = containers || s.Build != nil || s.Image != "" && !inImage
	}
	l.simulated = l.options.Simulated || l.options.Automatic && named && !containers
}

// RunsImage reports whether a service has "x-lab-go: false", so that the simulator looks for no Go program.
func RunsImage(s types.ServiceConfig) bool {
	return s.Extensions[programKey] == false && (s.Image != "" || s.Build != nil)
}

// IsPath reports whether a name can only be a path, and not an image or an import path.
func IsPath(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "/") || filepath.IsAbs(name)
}

func (l *loading) readProgram(value any, field string) Program {
	program := Program{Dir: l.dir}
	text := func(value any, field string) string {
		text, _ := value.(string)
		if text = strings.TrimSpace(text); text == "" {
			l.reject(field, "", "the value must be a path or a Go package, such as ./cmd/server")
		}
		return text
	}
	fields, isMapping := value.(map[string]any)
	if !isMapping {
		program.Package = text(value, field)
		return program
	}
	before := len(l.problems)
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		switch value, field := fields[key], field+"."+key; key {
		case "package":
			program.Package = text(value, field)
		case "dir":
			program.Dir = absolute(l.dir, text(value, field))
		case "args":
			program.Args = l.readArguments(value, field)
		case "race":
			mode, valid := gosim.ParseRace(fmt.Sprint(value))
			if !valid {
				l.reject(field, "", "the value must be true, false or %s", gosim.RaceEffects)
			}
			program.Race = strings.TrimSuffix(mode, "false")
		default:
			l.reject(field, "", "%s", unknown("field", key, []string{"package", "dir", "args", "race"}))
		}
	}
	if program.Package == "" && len(l.problems) == before {
		l.reject(field, "", `the mapping needs "package"`)
	}
	return program
}

// readArguments reads a list of words, or text that is split as a command is. The result is not nil.
func (l *loading) readArguments(value any, field string) []string {
	var words types.ShellCommand
	items, isList := value.([]any)
	_, isText := value.(string)
	notText := func(item any) bool { _, is := item.(string); return !is }
	if !isList && !isText || slices.ContainsFunc(items, notText) || words.DecodeMapstructure(value) != nil {
		l.reject(field, "", `the value must be a list of strings, such as ["--port", "80"]`)
	}
	return append([]string{}, words...)
}

// checkSimulation records the values that the simulator cannot apply.
func (l *loading) checkSimulation(p *types.Project) {
	for _, name := range p.ServiceNames() {
		s, field := p.Services[name], "services."+name
		if s.NetworkMode == "host" {
			l.reject(field+".network_mode", "", "in the simulator each service has its own address: remove the key")
		}
		for _, v := range s.Volumes {
			if v.Type == types.VolumeTypeVolume && bool(p.Volumes[v.Source].External) {
				l.reject(field+".volumes", v.Source, "the simulator cannot read an external volume: mount a folder")
			}
			if what := exposes(v.Source, engineSockets()); v.Type == types.VolumeTypeBind && what != "" {
				l.reject(field+".volumes", v.Target, "the simulator cannot copy %s: remove the mount",
					strings.TrimSuffix(what, ","))
			}
		}
	}
}
