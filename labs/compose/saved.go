package compose

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"faultlab/labs"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nodes"
)

// saved returns the description as it is saved with a run. It omits the values and commands of x-lab, because
// interpolation may have put secrets from the environment into them.
func (d description) saved() json.RawMessage {
	omit := func(words []string) []string {
		if len(words) == 0 {
			return nil
		}
		return []string{"..."}
	}
	faults := map[string][]file.Step{}
	for name, steps := range d.Settings.Faults {
		for _, step := range steps {
			step.Exec, step.Undo, step.User = omit(step.Exec), omit(step.Undo), ""
			faults[name] = append(faults[name], step)
		}
	}
	d.Settings.Set, d.Settings.Client, d.Settings.Faults = nil, file.Client{}, faults
	d.Settings.Options = nil // Config has the options that applied
	text, err := json.Marshal(d)
	if err != nil {
		panic(err) // the only raw JSON in a description was decoded before
	}
	return text
}

// Saved returns the lab with which [labs.Load] reads the runs of compose files. It needs neither those files nor Docker.
func Saved() labs.Lab {
	lab := labs.Lab{Name: "compose"}
	lab.Internal.Restore = restore
	return lab
}

func restore(text json.RawMessage) (labs.Lab, error) {
	var d description
	if err := json.Unmarshal(text, &d); err != nil {
		return labs.Lab{}, err
	}
	if err := d.checkNames(); err != nil {
		return labs.Lab{}, err
	}
	if len(d.Files) == 0 {
		return labs.Lab{}, errors.New("it names no compose file")
	}
	if d.FaultsOnly {
		return d.lab(workload.Workload{}), nil
	}
	unknown := func(id nodes.ID) bool { return !slices.Contains(d.Services, string(id)) }
	if len(d.Config.Nodes) == 0 || slices.ContainsFunc(d.Config.Nodes, unknown) {
		return labs.Lab{}, fmt.Errorf("its nodes %v are not among its services", d.Config.Nodes)
	}
	w, err := d.findWorkload()
	if err != nil {
		return labs.Lab{}, err
	}
	if err := w.Validate(d.Config); err != nil {
		return labs.Lab{}, err
	}
	return d.lab(w), nil
}

// Source returns the arguments with which [Load] read the lab of a compose file, except for Set and Clients, which the
// options of a run hold. If a file is gone, as in another clone, its path relative to the run's working directory is tried.
//
// A saved run may come from anyone. The caller must ask the user before it passes on AllowHostAccess or Command.
func Source(lab labs.Lab) (paths []string, o Options) {
	var d description
	if err := json.Unmarshal(lab.Internal.Description, &d); err != nil {
		return nil, Options{}
	}
	for _, path := range d.Files {
		paths = append(paths, d.relocate(path))
	}
	o = Options{
		Workload: d.Flags.Workload, Timeout: d.Flags.Timeout, Profiles: d.Flags.Profiles, AllowHostAccess: d.Flags.HostAccess,
		Command: d.Command, Manual: d.FaultsOnly && len(d.Command) == 0 && d.Harness == nil, Simulated: d.Simulated,
	}
	if d.Simulated {
		o.SavedDate, o.SavedMachine = &d.Date, d.Machine
	}
	if isModel(o.Workload) {
		o.Workload = d.relocate(o.Workload)
	}
	return paths, o
}

// relocate returns path, unless that file is gone and the current directory has it at the same relative path.
func (d description) relocate(path string) string {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return path
	}
	relative, err := filepath.Rel(d.Dir, path)
	if _, missing := os.Stat(relative); err != nil || missing != nil {
		return path
	}
	return relative
}

// ChangedPrograms returns the sorted names of the programs of a saved simulation that differ from those of the System.
// A replay with another build is not the same run.
func (s *System) ChangedPrograms(saved labs.Lab) []string {
	return changedHashes(descriptionOf(saved).Programs, s.about.Programs)
}

// ChangedImages is like [System.ChangedPrograms], and returns the services whose images differ.
func (s *System) ChangedImages(saved labs.Lab) []string {
	return changedHashes(descriptionOf(saved).Images, s.about.Images)
}

// descriptionOf returns the description of a saved lab, or the zero value if it is invalid.
func descriptionOf(saved labs.Lab) (d description) {
	if err := json.Unmarshal(saved.Internal.Description, &d); err != nil {
		return description{}
	}
	return d
}

func changedHashes(before, now map[string]string) (names []string) {
	for name, hash := range before {
		if now[name] != hash {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
