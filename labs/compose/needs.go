package compose

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/labs"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/goprogram"
)

// Needs lists the things of this machine that a simulation uses. A container in which lab runs must provide them.
type Needs struct {
	Paths []string // the files and folders that the simulation reads
	// Go has the patterns of the Go packages to build, by the working directory of the go command.
	Go       map[string][]string
	Programs []string // the scripts and executables that run with this machine's interpreters and libraries
	Engine   bool     // a service may get its image from the Docker engine
}

// SimulationNeeds returns the needs of [Load] and of a run with these arguments, or nil if the services do not run in the
// simulator. It builds nothing, and works on any system.
func SimulationNeeds(ctx context.Context, paths []string, o Options) (*Needs, error) {
	f, _, err := loadFile(ctx, paths, &o)
	if err != nil {
		return nil, &labs.Invalid{Err: err}
	}
	if !f.Simulated {
		return nil, nil
	}
	s := &System{file: f, options: o, simulation: &simulation{}}
	n := &Needs{Go: map[string][]string{}}
	for _, source := range f.Sources {
		n.Paths = append(n.Paths, filepath.Dir(source))
	}
	if isModel(f.Settings.Workload) {
		n.Paths = append(n.Paths, f.Settings.Workload)
	}
	for _, name := range f.Project.ServiceNames() {
		s.addServiceNeeds(n, name)
	}
	for _, text := range f.Settings.Upgrade {
		if source, err := goprogram.Find(s.dir(), text); err == nil { // Load reports errors
			n.addGo(source)
		}
	}
	switch client := f.Settings.Client; {
	case len(client.Command) == 0 || client.Service != "":
	case isGoClient(s.dir(), client.Command[0]):
		if source, err := goprogram.Find(s.dir(), client.Command[0]); err == nil {
			n.addGo(source)
		}
	default:
		program := clientFile(client)
		n.Programs = append(n.Programs, program)
		if dir, needed := programFolder(program); needed {
			n.Paths = append(n.Paths, dir)
		}
	}
	return n, nil
}

func (s *System) addServiceNeeds(n *Needs, name string) {
	project := s.file.Project
	service := project.Services[name]
	source, _, err := s.findProgram(name, slices.Concat(service.Entrypoint, service.Command))
	if err == nil && source.Label != "" { // otherwise only the Dockerfile names the program
		n.addGo(source)
	}
	_, named := s.file.Programs[name]
	switch {
	case file.IsArchive(service.Image):
		_, path, _ := strings.Cut(service.Image, ":")
		n.Paths = append(n.Paths, absolute(s.dir(), path))
	case service.Build != nil && !named: // also an inferred Go program falls back to its image
		n.Engine, n.Paths = true, append(n.Paths, service.Build.Context)
	case err == errNoProgram:
		n.Engine = true
	}
	for _, volume := range service.Volumes {
		if volume.Type == types.VolumeTypeBind {
			n.Paths = append(n.Paths, volume.Source)
		}
	}
	for _, config := range service.Configs {
		n.Paths = append(n.Paths, project.Configs[config.Source].File)
	}
	for _, secret := range service.Secrets {
		n.Paths = append(n.Paths, project.Secrets[secret.Source].File)
	}
	n.Paths = slices.DeleteFunc(n.Paths, func(path string) bool { return path == "" })
}

func (n *Needs) addGo(source goprogram.Source) {
	path, packages := source.Origin()
	n.Paths = append(n.Paths, path)
	if len(packages) == 0 { // a binary; lab still builds the stand-ins for the tools of health checks
		path = filepath.Dir(path)
	}
	n.Go[path] = append(n.Go[path], packages...)
}

// clientFile returns the file that decides which interpreter a client needs: the script of a Python command, or else the
// first word. The result is absolute if it exists in the client's folder.
func clientFile(client file.Client) string {
	word := client.Command[0]
	if script := slices.IndexFunc(client.Command, isPythonFile); script > 0 && strings.HasPrefix(filepath.Base(word), "python") {
		word = client.Command[script]
	}
	if _, err := os.Stat(absolute(client.Dir, word)); err == nil {
		return absolute(client.Dir, word)
	}
	return word
}

// programFolder returns the folder of a result of [clientFile], and whether a container needs that folder. A folder of the
// system's programs would hide those of the image.
func programFolder(program string) (dir string, needed bool) {
	dir = filepath.Dir(program)
	return dir, filepath.IsAbs(program) && !slices.Contains([]string{"/bin", "/sbin", "/usr/bin", "/usr/sbin"}, dir)
}

func isPythonFile(name string) bool { return strings.EqualFold(filepath.Ext(name), ".py") }

func absolute(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
