package compose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes/cluster/docker"
)

// untestedDurability returns a reason if the user requested power losses or disk faults, and none of the services that
// they hit ever wrote to a volume. It returns "" if the seed merely picked the stateless services of a stateful system.
func (d description) untestedDurability(run *labs.Run) string {
	if d.Simulated { // the faults affect the whole disk
		return ""
	}
	requested := run.Options.Nemesis
	if len(requested) == 1 && slices.Contains([]string{"all", "swarm", "timed"}, requested[0]) {
		requested = slices.Clip(d.Settings.Nemesis)
		for _, spec := range d.Settings.Tolerated {
			if strings.HasPrefix(spec, "disk:") {
				requested = append(requested, spec)
			}
		}
	}
	var kinds, hit []string
	for _, w := range run.History.Windows {
		if w.Took && (w.Kind == "power-loss" || w.Kind == "disk") {
			kinds, hit = append(kinds, w.Kind), append(hit, w.Nodes...)
		}
	}
	if len(requested) == 0 || len(hit) == 0 {
		return ""
	}
	unwritten := map[string]docker.Unwritten{}
	for _, e := range run.History.Events {
		if u, is := e.Event.(docker.Unwritten); is {
			unwritten[e.Node] = u
		}
	}
	slices.Sort(kinds)
	slices.Sort(hit)
	var services []string
	for _, name := range slices.Compact(hit) {
		u, is := unwritten[name]
		if !is || len(u.Writers) > 0 && !slices.ContainsFunc(requested, d.aimsAtDisk) {
			return ""
		}
		services = append(services, name+" ("+cmp.Or(strings.Join(u.Volumes, ", "), "no volume")+")")
	}
	return fmt.Sprintf("%s tested nothing about durability, because %s never wrote to a volume: "+
		"mount a volume at the data directory, or use kill for a system without a disk",
		strings.Join(slices.Compact(kinds), " and "), strings.Join(services, ", "))
}

// aimsAtDisk reports whether an entry of --nemesis may choose the services that a power loss or disk fault hits.
func (d description) aimsAtDisk(spec string) bool {
	parts := specParts(spec)
	if len(parts) == 0 || parts[0] != "power-loss" && parts[0] != "disk" {
		return spec == "plan" || d.Settings.Faults[spec] != nil
	}
	return slices.Contains(parts[1:], nemesis.Leader) || slices.ContainsFunc(parts[1:], d.namesServices)
}
