package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/labs"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nodes"
)

const (
	defaultTimeout       = 2 * time.Second
	defaultRecoverWithin = 30 * time.Second
)

func (o Options) fileOptions() file.Options {
	return file.Options{
		Set: o.Set, Profiles: o.Profiles, AllowHostAccess: o.AllowHostAccess,
		Simulated: o.Simulated, Automatic: o.Automatic,
	}
}

// Load reads a compose file and its overrides, and asks the client which functions it defines. A path may be a folder that
// has a compose file. Load starts no service, but it builds the programs of a simulation. An error in the user's files is a
// *labs.Invalid or a *ClientError. The caller must close the System.
func Load(ctx context.Context, paths []string, o Options) (_ *System, err error) {
	f, profile, err := loadFile(ctx, paths, &o)
	if err != nil {
		return nil, &labs.Invalid{Err: err}
	}
	defer func() { err = f.Secrets().Error(err) }()
	if f.Simulated {
		if err := checkSimulatedOptions(o); err != nil {
			return nil, err
		}
	}
	s := &System{file: f, options: o}
	if f.Simulated {
		s.simulation = &simulation{upgrades: map[string]string{}}
	}
	s.options.Progress = func(step string) {
		s.step.set(step)
		if o.Progress != nil {
			o.Progress(step)
		}
	}
	s.step.set("preparing the services")
	defer new(slowStarts).watch(&s.step, o.Slow)() // a long build must not delay the reports of the runs
	if o.Note == nil {
		s.options.Note = func(string) {}
	}
	if err := s.buildImages(ctx); err != nil {
		return nil, err
	}
	harness, hint, err := s.findHarness(ctx)
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	if err := s.describe(harness, hint); err != nil {
		return nil, errors.Join(&labs.Invalid{Err: err}, s.Close())
	}
	for _, warning := range f.Warnings {
		s.options.Note(warning)
	}
	s.options.Clients = cmp.Or(o.Clients, s.about.clients())
	if err := s.check(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	if err := s.fixProfile(profile); err != nil {
		return nil, errors.Join(&labs.Invalid{Err: err}, s.Close())
	}
	if o.PlanOnly {
		s.noteIgnored()
	}
	s.fingerprint = s.computeFingerprint()
	return s, nil
}

// check inspects the client, and validates the settings that depend on the workload or on the client's functions.
func (s *System) check(ctx context.Context) error {
	validate := func(field string) error {
		if s.about.FaultsOnly {
			return nil
		}
		if err := s.workload.Validate(s.about.Config); err != nil {
			return &labs.Invalid{Err: s.file.Errorf(field, "%s", err)}
		}
		return nil
	}
	if err := checkCommand(s.about.Command); err != nil {
		return &labs.Invalid{Err: err}
	}
	if err := validate("x-lab.options"); err != nil { // no function is known yet, so only the options are checked
		return err
	}
	if err := s.checkCalledNames(); err != nil {
		return &labs.Invalid{Err: err}
	}
	if s.options.PlanOnly && !s.Simulated() && s.file.Settings.Client.Service != "" {
		s.options.Note("the client's container is not started, so the plan assumes that the client has no leader function")
		s.about.calledFunctions(func(_, name string) { s.about.Config.Defined = append(s.about.Config.Defined, name) })
	} else if err := s.checkClient(ctx, validate); err != nil {
		return err
	}
	if err := s.checkFaultSettings(s.about.ground()); err != nil {
		return &labs.Invalid{Err: err}
	}
	return nil
}

// checkClient inspects the client, and checks that it has the functions that the workload and the faults call.
func (s *System) checkClient(ctx context.Context, validate func(field string) error) error {
	if err := s.inspectClient(ctx); err != nil {
		return err
	}
	if err := validate("x-lab.client"); err != nil {
		return err
	}
	if err := s.checkCalledFunctions(); err != nil {
		return &labs.Invalid{Err: err}
	}
	return nil
}

// describe fills in the description and the workload from the file and the options. h and hint are from findHarness.
func (s *System) describe(h *harnessSetup, hint string) error {
	o, settings, d := s.options, s.file.Settings, &s.about
	name := cmp.Or(o.Workload, settings.Workload)
	o.Manual = o.Manual || o.Interactive && (name == "" || isHarness(name))
	*d = description{
		Name: labName(s.file.Project.Name), Files: s.file.Paths, Services: longRunning(s.file.Project), Settings: settings,
		Command: o.Command, FaultsOnly: o.Manual || len(o.Command) > 0 || h != nil, Harness: h, Simulated: s.file.Simulated,
		LinksSDK: s.built.linksSDK && settings.Assertions == nil, Knobs: s.file.Knobs,
		Flags: flags{
			Workload: strings.TrimSpace(o.Workload), Timeout: o.Timeout, Profiles: o.Profiles, HostAccess: o.AllowHostAccess,
		},
		Config: workload.Config{
			Timeout:       cmp.Or(o.Timeout, settings.Timeout, defaultTimeout),
			RecoverWithin: cmp.Or(settings.RecoverWithin, defaultRecoverWithin),
			Consistency:   settings.Consistency, Options: settings.Options,
		},
	}
	if settings.EveryNode != nil && *settings.EveryNode {
		d.Config.EveryNode = true
		d.Config.Destructive = d.destructive()
	}
	var err error
	if d.Dir, err = os.Getwd(); err != nil {
		return err
	}
	if err := d.checkNames(); err != nil {
		return s.file.Errorf("services", "%s", err)
	}
	receivers := settings.Nodes
	if len(receivers) == 0 {
		spared := func(name string) bool { return slices.Contains(settings.Spare, name) }
		receivers = slices.DeleteFunc(slices.Clone(d.Services), spared)
	}
	for _, name := range receivers {
		d.Config.Nodes = append(d.Config.Nodes, nodes.ID(name))
	}
	if err := s.checkDrainsVisible(); err != nil {
		return err
	}
	if d.FaultsOnly {
		d.Settings.Workload = ""
		return s.checkClaimsHaveWorkload()
	}
	if len(receivers) == 0 {
		return s.file.Errorf("x-lab.spare", "every service is exempt from faults; "+
			"name the services that receive operations in x-lab.nodes")
	}
	return s.chooseWorkload(hint)
}

// rejoins reports whether the file declares that a wiped service rejoins.
func (d description) rejoins() bool { return slices.Contains(d.Settings.Tolerated, "wipe") }

// destructive returns the sorted names of the user's faults with a step that may remove or change stored data. A wipe
// does not count if wiped services rejoin.
func (d description) destructive() (names []string) {
	for name, steps := range d.Settings.Faults {
		if slices.ContainsFunc(steps, func(s file.Step) bool {
			words := strings.Split(s.Fault, ":")
			intact := slices.ContainsFunc(words[1:], func(word string) bool {
				form := nodes.DamageForm(word)
				return form == nodes.SlowFsync || form == nodes.Full || form == nodes.FailedFsync
			})
			return words[0] == "wipe" && !d.rejoins() || words[0] == "disk" && !intact
		}) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// longRunning returns the sorted names of the services, without those whose completion another service waits for.
func longRunning(p *types.Project) []string {
	return slices.DeleteFunc(p.ServiceNames(), func(name string) bool {
		for _, service := range p.Services {
			if service.DependsOn[name].Condition == types.ServiceConditionCompletedSuccessfully {
				return true
			}
		}
		return false
	})
}

// chooseWorkload finds the workload that the options or the file name. If neither names one, hint is appended to the
// error.
func (s *System) chooseWorkload(hint string) (err error) {
	d := &s.about
	if isModel(d.Flags.Workload) {
		if d.Flags.Workload, err = filepath.Abs(d.Flags.Workload); err != nil {
			return err
		}
	}
	inFile := d.Settings.Workload
	if d.Settings.Workload = cmp.Or(d.Flags.Workload, inFile); d.Settings.Workload == "" {
		return s.file.Errorf("x-lab.workload",
			"no workload is named; set x-lab.workload and x-lab.client (lab init writes both), "+
				"or give a command to run under faults, as in -- pytest%s", hint)
	}
	wrong := func(err error) error {
		if d.Flags.Workload != "" {
			return fmt.Errorf("--workload: %w", err)
		}
		return s.file.Errorf("x-lab.workload", "%s", err)
	}
	if isModel(d.Settings.Workload) {
		if d.Model, err = file.ReadText(d.Settings.Workload); err != nil {
			return wrong(err)
		}
	}
	if s.workload, err = d.findWorkload(); err != nil {
		return wrong(err)
	}
	if w, _ := workload.Named(inFile); inFile != "" && inFile != d.Settings.Workload && w.Name != s.workload.Name {
		// the file's options are for another workload
		d.Config.Options = nil
		if !slices.Contains(s.workload.Models, d.Config.Consistency) {
			d.Config.Consistency = ""
		}
	}
	if len(s.workload.Models) < 2 && s.file.HasVariable("x-lab.workload") {
		d.Config.Consistency = "" // it is for another value of the variable, and this workload offers no choice
	}
	if d.Config.EveryNode {
		if err := s.workload.CanSurvey(d.Config); err != nil {
			return s.file.Errorf("x-lab.every_node", "%s", err)
		}
	}
	if model := d.Config.Consistency; model != "" && !slices.Contains(s.workload.Models, model) {
		return s.file.Errorf("x-lab.consistency", "workload %s has no model %q; it has %s",
			s.workload.Name, model, cmp.Or(strings.Join(s.workload.Models, ", "), "none"))
	}
	return nil
}

// isModel reports whether the name of a workload is the path of a Starlark file.
func isModel(name string) bool { return strings.EqualFold(filepath.Ext(name), ".star") }

// findWorkload returns the workload of a description. It reads no file.
func (d description) findWorkload() (workload.Workload, error) {
	w, err := d.namedWorkload()
	if err == nil && d.Config.EveryNode {
		w = w.OnEveryNode()
	}
	return w, err
}

func (d description) namedWorkload() (workload.Workload, error) {
	name := d.Settings.Workload
	if isModel(name) {
		return workload.Starlark(filepath.Base(name), d.Model)
	}
	if w, ok := workload.Named(name); ok {
		return w, nil
	}
	var names []string
	for _, w := range workload.All() {
		names = append(names, w.Name)
	}
	return workload.Workload{}, fmt.Errorf("unknown workload %q: use one of %s, or a .star file",
		name, strings.Join(append(names, workload.Custom, harnessWorkload), ", "))
}
