package compose

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/gateway"
	"faultlab/labs"
	"faultlab/labs/compose/internal/file"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// Faults validates the entries of --nemesis, and returns them without surrounding spaces. It needs no containers, so it
// cannot tell whether this machine can inject the faults.
func (s *System) Faults(specs []string) ([]string, error) {
	g := s.about.ground()
	words := make([]string, len(specs))
	for i, spec := range specs {
		words[i] = strings.TrimSpace(spec)
		if name, _, _ := strings.Cut(words[i], ":"); slices.Contains(nemesis.Presets(), name) && g.Services.Faults[name] != nil {
			words[i] = nemesis.Custom + ":" + words[i] // the file's own fault takes precedence over the preset
		}
	}
	preset, specs, err := nemesis.SplitPreset(words)
	switch {
	case err != nil:
		return nil, fmt.Errorf("--nemesis: %w", err)
	case preset == "steps" && !s.Simulated():
		return nil, errors.New("--nemesis steps needs the simulator; " +
			"on containers, let a fault wait for an event, as in power-loss:at=rename")
	case len(specs) == 0 && preset != "none" && !s.options.Manual:
		return words, s.checkListed(g, s.about.defaultFaults())
	}
	for _, spec := range specs {
		k, form, err := g.Parse(spec)
		if err != nil {
			return nil, fmt.Errorf("--nemesis: %w", err)
		}
		if image := k.Draw(rand.New(&rand.PCG{}), g, form).Image; image != "" {
			if err := s.checkUpgrade(image); err != nil {
				return nil, fmt.Errorf("--nemesis %s: %w", spec, err)
			}
			s.upgrades = append(s.upgrades, image)
		}
	}
	return words, nil
}

// upgradeImages returns the images that are checked or pulled before the services start.
func (s *System) upgradeImages() []string {
	images := slices.AppendSeq(slices.Clone(s.upgrades), maps.Values(s.file.Settings.Upgrade))
	slices.Sort(images)
	return slices.Compact(images)
}

// checkFaultSettings returns an error for the first invalid fault in x-lab.faults or x-lab.nemesis.
func (s *System) checkFaultSettings(g nemesis.Ground) error {
	g.Roles = []string{nemesis.Leader} // a missing leader function matters only to runs that use it
	return s.checkListed(g, slices.Concat(slices.Sorted(maps.Keys(g.Services.Faults)), s.about.Settings.Nemesis))
}

// checkListed returns an error, with the line in the compose file, for the first of the specs that is invalid.
func (s *System) checkListed(g nemesis.Ground, specs []string) error {
	for _, spec := range specs {
		_, _, err := g.Parse(spec)
		switch {
		case err == nil:
		case g.Services.Faults[spec] != nil:
			return s.file.Errorf("x-lab.faults."+spec, "%v", cmp.Or(errors.Unwrap(err), err))
		default:
			return s.file.Errorf(fmt.Sprint("x-lab.nemesis.", slices.Index(s.about.Settings.Nemesis, spec)), "%v", err)
		}
	}
	return nil
}

// addFaults sets the fields of a lab that select faults and their targets.
func (d description) addFaults(lab *labs.Lab) {
	lab.Ground = func(nodes.Topology) nemesis.Ground { return d.ground() }
	lab.Faults = d.defaultFaults()
	lab.Internal.FaultsListed = len(d.Settings.Nemesis) > 0
	ofWorkload := lab.Gaps.Untested
	lab.Gaps.Untested = func(run *labs.Run) (why string) {
		if ofWorkload != nil {
			why = ofWorkload(run)
		}
		return cmp.Or(why, d.untestedDurability(run), d.unreachedDataOfRun(run), d.unreadableDependency(run))
	}
	lab.Gaps.Warnings = append(lab.Gaps.Warnings, d.dependenciesWithoutHTTP)
	lab.Internal.PollsLeader = d.definesLeader()
	lab.System.Bodies = slices.Concat(lab.System.Bodies, []any{
		labs.IsLeader{}, labs.IsLeaderOK{}, labs.LeaderChange{}, docker.Exited{}, docker.Unwritten{}, docker.Unreached{},
		labs.Administer{}, labs.AdministerOK{}, labs.AdminCall{}, labs.AdminNeverWorked{},
	})
	if d.Simulated {
		lab.System.Bodies = append(lab.System.Bodies, gosim.Unsupported{}, gosim.RaceLimit{})
	}
	d.addDrains(lab)
	d.addDurability(lab)
}

// unreadableDependency returns a reason if an HTTP fault found only other protocols at a declared dependency, and the
// user named that fault, or spared the dependency its silent connections. Otherwise a dependency may have any protocol.
func (d description) unreadableDependency(run *labs.Run) string {
	for _, name := range d.Settings.Dependencies {
		aimed := func(spec string) bool {
			k, form, err := d.ground().Parse(spec)
			return err == nil && k.Name == "http" &&
				slices.Contains(k.Draw(rand.New(&rand.PCG{}), d.ground(), form).Nodes, nodes.ID(name))
		}
		named := slices.ContainsFunc(slices.Concat(run.Options.Nemesis, d.Settings.Nemesis), aimed)
		why := whyUnreadable(run, name)
		if why != "" && (named || slices.Contains(d.Settings.Exempt["half-open"], name)) {
			return why
		}
	}
	return ""
}

// dependenciesWithoutHTTP warns of each declared dependency at which an HTTP fault found only other protocols.
func (d description) dependenciesWithoutHTTP(run *labs.Run) (all []labs.Warning) {
	for _, name := range d.Settings.Dependencies {
		if why := whyUnreadable(run, name); why != "" {
			all = append(all, labs.Warning{Kind: labs.WarningInformation, Clause: why})
		}
	}
	return all
}

// whyUnreadable returns a clause if an HTTP fault found only other protocols at a dependency, or "".
func whyUnreadable(run *labs.Run, dependency string) string {
	if !slices.ContainsFunc(run.History.Windows, func(w history.Window) bool { return slices.Contains(w.Unread, dependency) }) {
		return ""
	}
	return "x-lab.dependencies: " + dependency + gateway.NotPlain
}

func (d description) definesLeader() bool { return slices.Contains(d.Config.Defined, "leader") }

// ground returns the targets of faults.
func (d description) ground() nemesis.Ground {
	set := d.Settings
	services := &nemesis.Services{
		Spared: serviceIDs(set.Spare), Roles: map[string][]nodes.ID{}, Faults: map[string][]nemesis.Action{},
		Events: map[string]nemesis.Event{}, Upgrades: map[nodes.ID]string{}, Simulated: d.Simulated,
		Images: len(d.Images) > 0, Receivers: d.Config.Nodes, Functions: d.Config.Defined, Exempt: map[string][]nodes.ID{},
	}
	services.Dependencies = serviceIDs(set.Dependencies)
	for _, name := range set.Dependencies {
		if spec := "http:" + name; !slices.Contains(set.Nemesis, spec) && !slices.Contains(set.Exempt["half-open"], name) {
			services.AssumedHTTP = append(services.AssumedHTTP, spec)
		}
	}
	if !d.FaultsOnly {
		services.FailoverWait = d.progress().LongestWait()
	}
	g := nemesis.Ground{Services: services}
	for _, name := range d.Services {
		if !slices.Contains(set.Spare, name) {
			g.Topology.Members = append(g.Topology.Members, nodes.Member{ID: nodes.ID(name), Region: "here", Zone: name})
		}
	}
	for _, group := range set.Quorums {
		g.Groups = append(g.Groups, serviceIDs(group))
	}
	if d.definesLeader() {
		g.Roles = []string{nemesis.Leader}
	}
	for name, members := range set.Roles {
		services.Roles[name] = serviceIDs(members)
	}
	for kind, exempt := range set.Exempt {
		services.Exempt[kind] = serviceIDs(exempt)
	}
	for _, name := range d.Services {
		if d.hasSetUp(name) || slices.Contains(set.Exempt["power-loss"], name) {
			services.Exempt[nemesis.StartCrash] = append(services.Exempt[nemesis.StartCrash], nodes.ID(name))
		}
	}
	for name, steps := range set.Faults {
		for _, s := range steps {
			services.Faults[name] = append(services.Faults[name], nemesis.Action{
				After: s.After, On: s.On, Fault: s.Fault, For: s.For, Permanent: s.Permanent,
				Exec: s.Exec, Undo: s.Undo, User: s.User, Once: s.Once,
				Call: s.Call, UndoCall: s.UndoCall, Timeout: s.Timeout,
			})
		}
	}
	for name, e := range set.Events {
		services.Events[name] = nemesis.Event{
			On: serviceIDs(e.On), Log: e.Log, Fsync: e.Fsync, Rename: e.Rename, Call: e.Call, Path: e.Path,
		}
	}
	for name, image := range set.Upgrade {
		services.Upgrades[nodes.ID(name)] = image
	}
	return g
}

// defaultFaults returns the list that --nemesis all picks from. Every run starts with the first fault of the list.
func (d description) defaultFaults() []string {
	specs, g := slices.Clip(d.listedFaults()), d.ground()
	more := slices.Clip(d.Settings.Tolerated)
	for _, name := range d.Settings.Dependencies {
		more = append(more, "http:"+name)
		if !slices.Contains(d.Settings.Exempt["half-open"], name) {
			more = append(more, "half-open:"+name+":outlast=true")
		}
	}
	if len(d.Settings.Drains) > 0 {
		more = append(more, rollingRestart+":"+strings.Join(d.Settings.Drains, "+"))
	}
	for _, spec := range more {
		if _, _, err := g.Parse(spec); err == nil && !slices.Contains(specs, spec) {
			specs = append(specs, spec)
		}
	}
	return specs
}

// listedFaults returns x-lab.nemesis. Its default has the user-defined faults, and no built-in fault that destroys synced
// data or skews a clock.
func (d description) listedFaults() []string {
	if len(d.Settings.Nemesis) > 0 {
		return d.Settings.Nemesis
	}
	g := d.ground()
	var specs []string
	if d.definesLeader() && len(g.Topology.Members) > 1 {
		for _, kind := range []string{"partition", "kill"} {
			if len(d.Settings.Exempt[kind]) == 0 {
				specs = append(specs, kind+":leader")
			}
		}
	}
	specs = append(specs, "partition", "power-loss", "kill", "pause", "slow", "loss", "upgrade")
	if d.Simulated {
		specs = append(specs, "starve", "kill:graceful=true", "clog", "reorder", "disk:slow")
		for _, kind := range file.RedefinableFaults() {
			if d.Settings.Faults[kind] == nil && kind != "http" { // only dependencies get HTTP faults
				specs = append(specs, kind)
			}
		}
	}
	specs = slices.DeleteFunc(specs, func(spec string) bool { // such as a partition of a single service
		_, _, err := g.Parse(spec)
		return err != nil
	})
	return append(slices.Sorted(maps.Keys(d.Settings.Faults)), specs...)
}

// clockFaults returns the names of the user-defined faults that have a clock fault as a step.
func (d description) clockFaults() []string {
	g := d.ground()
	return d.faultsWith(func(a nemesis.Action) bool { kind, _, _ := g.Parse(a.Fault); return kind.Name == "clock" })
}

// faultsWith returns the sorted names of the user-defined faults that have a matching step.
func (d description) faultsWith(match func(nemesis.Action) bool) (names []string) {
	g := d.ground()
	for _, name := range slices.Sorted(maps.Keys(g.Services.Faults)) {
		if slices.ContainsFunc(g.Services.Faults[name], match) {
			names = append(names, name)
		}
	}
	return names
}

func serviceIDs(names []string) (ids []nodes.ID) {
	for _, name := range names {
		ids = append(ids, nodes.ID(name))
	}
	return ids
}
