package nemesis

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"faultlab/internal/gateway"
)

// Ignored returns one warning for each part of the user's input that has no effect in s: an option that does not affect
// its fault kind, or a field that its fault kind does not use. specs are the fault specs that s was generated from, or nil
// if s is a plan.
func (s Schedule) Ignored(g Ground, specs []string) (notes []string) {
	for i, spec := range specs {
		if _, _, err := g.Parse(spec); err != nil || slices.Contains(specs[:i], spec) {
			continue
		}
		x := sources(g, seed{}, specs[i:i+1])[0]
		if x.kind.set.has(nameHard) && !x.hardens(g) {
			notes = append(notes, spec+": hard has no effect, because it scales only random message rates, delays and clock errors")
		}
		if x.kind.Name == restartAll.Name && x.kind.set.has(nameFor) {
			notes = append(notes, fmt.Sprintf("%s: each node is down for only %s; use kill:all to keep nodes down", spec, restartPause))
		}
	}
	for i, f := range s {
		if unused := f.unusedFields(); len(unused) > 0 {
			notes = append(notes, fmt.Sprintf("fault %d: %s does not use %s", i+1, f.Kind, strings.Join(unused, ", ")))
		}
	}
	return notes
}

// hardens reports whether the "hard" option can change the faults that are generated from this spec.
func (s *source) hardens(g Ground) bool {
	for range exactTries {
		f := s.kind.Draw(s.faults, g, s.form)
		softer := f
		softer.harden(1)
		if !reflect.DeepEqual(f, s.kind.set.absolute().apply(softer)) {
			return true
		}
	}
	return false
}

// unusedFields returns the names of the fields that are set in f and that its kind ignores.
func (f Fault) unusedFields() (names []string) {
	k, _ := Find(f.Kind)
	onLinks, onClocks := k.Links != nil, f.Kind == clock.Name
	for _, field := range []struct {
		name      string
		set, used bool
	}{
		{"links", len(f.Links) > 0, onLinks || f.Kind == Manual},
		{"request", f.Request != "", f.Is(ManualRequest)},
		{"message", f.Message != 0, f.Is(ManualDrop) || f.Is(ManualHold)},
		{"quality", f.Quality != nil, onLinks},
		{"every", f.Every != 0, onLinks || onClocks},
		{"offset", f.Offset != 0, onClocks},
		{"drift_ppm", f.DriftPPM != 0, onClocks},
		{"damage", f.Damage != nil, f.Kind == disk.Name},
		{"starvation", f.Starvation != nil, f.Kind == starve.Name},
		{"graceful", f.Graceful, f.Kind == kill.Name},
		{"until_exit", f.UntilExit, f.stopsGracefully() || f.Kind == Custom},
		{"until_served", f.UntilServed != 0, slices.Contains(failoverKinds, f.Kind)},
		{"seeks_traffic", f.SeeksTraffic, onLinks || f.Kind == httpFault.Name},
		{"status", f.Status != 0, f.Form == gateway.ErrorBefore || f.Form == gateway.ErrorAfter},
		{"per_mille", f.PerMille != 0, f.Kind == httpFault.Name},
		{"outlast", f.Outlast, f.Kind == halfOpen.Name},
		{"drop_all", f.DropAll, f.Kind == powerLoss.Name},
		{"bin", f.Bin != "", f.Kind == upgrade.Name},
		{"image", f.Image != "", f.Kind == upgrade.Name},
	} {
		if field.set && !field.used {
			names = append(names, field.name)
		}
	}
	return names
}
