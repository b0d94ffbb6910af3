package compose

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// This file leaves durability unknown if a service keeps data where no power loss can reach it.

// durability is the id of the guarantee that no acknowledged write is lost.
const durability = "W1"

// addDurability makes the guarantee of durability depend on the reach of power losses.
func (d description) addDurability(lab *labs.Lab) {
	demanded := lab.Internal.Demanded
	if demanded == nil || d.Simulated {
		return
	}
	lab.Internal.Demanded = func(t nodes.Topology, demands labs.Demands) []labs.Guarantee {
		all := demanded(t, demands)
		for i := range all {
			if all[i].ID == durability {
				all[i].Untested = d.unreachedData
			}
		}
		return all
	}
}

// unreachedDataOfRun is like unreachedData, but does not repeat the reason that a guarantee already has.
func (d description) unreachedDataOfRun(run *labs.Run) string {
	why := d.unreachedData(run)
	repeats := func(j labs.Judged) bool { return j.Reason == why && j.Tier != labs.TierAdvisory }
	if slices.ContainsFunc(run.Judged, repeats) {
		return ""
	}
	return why
}

// unreachedData returns a reason, with its remedy, if the run's faults include a power loss of a service whose data that
// fault cannot affect.
func (d description) unreachedData(run *labs.Run) string {
	var services []string
	var first docker.Unreached
	for _, e := range run.History.Events {
		if u, is := e.Event.(docker.Unreached); is && d.mayLosePower(run, e.Node) {
			if services == nil {
				first = u
			}
			services = append(services, e.Node)
		}
	}
	if services == nil {
		return ""
	}
	files := strings.Join(first.Files, ", ")
	var cause, remedy string
	switch first.Cause {
	case docker.OutsideVolumes:
		cause = "it wrote to " + files + ", outside its volumes"
		remedy = "mount a volume at the folder of its data"
		if len(first.Files) > 0 && path.Dir(first.Files[0]) != "/" {
			remedy = "mount a volume at " + path.Dir(first.Files[0])
		}
	case docker.SharedVolume:
		cause, remedy = "it shares the volume of "+files+" with another service", "give each service its own volume"
	case docker.NoFUSE:
		cause, remedy = "its volume with "+files+" needs FUSE for that", docker.PowerFix
	default:
		cause, remedy = "it wrote to no volume, and Docker did not list its other files", "repeat the run"
	}
	return fmt.Sprintf("no power loss could test the durability of %s, because %s: %s, or set x-lab.spare to {power-loss: [%s]}",
		services[0], cause, remedy, strings.Join(services, ", "))
}

// mayLosePower reports whether a power loss has hit a service, or the run's list of faults has one for that service.
func (d description) mayLosePower(run *labs.Run, service string) bool {
	const kind = "power-loss"
	if slices.Contains(d.Settings.Spare, service) || slices.Contains(d.Settings.Exempt[kind], service) {
		return false
	}
	hit := func(w history.Window) bool { return w.Kind == kind && slices.Contains(w.Nodes, service) }
	preset, specs, _ := nemesis.SplitPreset(run.Options.Nemesis) // a plan may leave the list empty
	if len(specs) == 0 && cmp.Or(preset, "none") != "none" {
		specs = d.defaultFaults()
	}
	aims := func(spec string) bool {
		parts := specParts(spec)
		names := func(part string) bool { return part == service || slices.Contains(d.Settings.Roles[part], service) }
		return len(parts) > 0 && parts[0] == kind &&
			(slices.ContainsFunc(parts[1:], names) || !slices.ContainsFunc(parts[1:], d.namesServices))
	}
	return slices.ContainsFunc(run.History.Windows, hit) || slices.ContainsFunc(specs, aims)
}

// specParts splits an entry of --nemesis into its kind, form, targets and options.
func specParts(spec string) []string {
	return strings.FieldsFunc(spec, func(r rune) bool { return r == ':' || r == '+' })
}

// namesServices reports whether a part of an entry of --nemesis is a service or a role.
func (d description) namesServices(part string) bool {
	return slices.Contains(d.Services, part) || d.Settings.Roles[part] != nil
}
