package compose

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/goprogram"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

// This file finds the client of a simulated System: a Go program, a program of this machine, or a command in an image.

// clientField is the field that names the client, and the client's name in description.Programs.
const clientField = "x-lab.client"

// planClient describes the client, and returns its Go program if it has one.
func (s *System) planClient(ctx context.Context) ([]need, error) {
	invalid := func(format string, args ...any) ([]need, error) {
		return nil, &labs.Invalid{Err: s.file.Errorf(clientField, format, args...)}
	}
	settings := s.file.Settings.Client
	switch {
	case len(settings.Command) == 0 && s.about.Harness != nil:
		return nil, nil
	case len(settings.Command) == 0:
		return invalid("no client is named; lab init writes one to start from")
	case settings.Service != "":
		return nil, s.planClientInImage(ctx)
	case settings.Command[0] == "go":
		return invalid("the simulator builds a Go client itself: name only its folder, as in client: ./client")
	case !isGoClient(s.dir(), settings.Command[0]):
		return nil, s.planInstalledClient()
	}
	source, err := goprogram.Find(s.dir(), settings.Command[0])
	if err != nil {
		return invalid("%w", err)
	}
	program := &s.simulation.client.Program
	program.Args = append([]string{"client"}, settings.Command[1:]...)
	program.Env = []string{"HOME=" + home, client.Marker, "PATH=" + searchPath}
	use := func(path string) { program.Path = path }
	return []need{{name: clientField, field: clientField, source: source, helper: GoHelper(), use: use}}, nil
}

// isGoClient reports whether the first word of a client's command is a Go file, a folder, a binary from lab build or an
// import path.
func isGoClient(dir, word string) bool {
	path := word
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, word)
	}
	if info, err := os.Stat(path); err == nil {
		return info.IsDir() || filepath.Ext(word) == ".go" || gosim.IsProgram(path)
	}
	_, err := goprogram.Find(dir, word)
	return err == nil && filepath.Base(word) != word && filepath.Ext(word) != ".py"
}

func (s *System) planInstalledClient() error {
	if err := needOrdinary(); err != nil {
		return err
	}
	installed, digest, err := client.Installed(s.file.Settings.Client.Command, s.dir())
	if invalid, is := errors.AsType[*ClientError](err); is {
		invalid.Problem = s.file.Errorf(clientField, "%s", invalid.Problem).Error()
	}
	s.simulation.client, s.about.Programs[clientField] = installed, digest
	return err
}

func (s *System) planClientInImage(ctx context.Context) error {
	if err := s.planMachines(ctx); err != nil {
		return err
	}
	settings := s.file.Settings.Client
	id := nodes.ID(settings.Service)
	if !s.simulation.plans[id].runsImage {
		return &labs.Invalid{Err: s.file.Errorf(clientField+".service",
			"%s is a Go service, which has no image for the client: name the folder of a Go client, as in client: ./client", id)}
	}
	s.simulation.client = client.InImage(s.simulation.machine(id), settings.Command)
	return nil
}
