package cli

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/retune"
	"faultlab/labs"
	"faultlab/nodes"
)

// knobModes are the values of --knobs.
var knobModes = []string{labs.KnobsAuto, labs.KnobsDefault, labs.KnobsRandom}

// completeKnobs is the shell completion for the last knob of a list.
func (a *app) completeKnobs(_ *cobra.Command, args []string, typed string) (out []string, _ cobra.ShellCompDirective) {
	head := typed[:strings.LastIndex(typed, ",")+1]
	for _, l := range a.labs {
		if len(args) > 0 && args[0] == l.Name {
			for _, name := range knobNames(l) {
				out = append(out, head+name+"=")
			}
		}
	}
	return out, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
}

func knobNames(lab labs.Lab) (names []string) {
	for _, k := range lab.System.Knobs {
		names = append(names, k.Name)
	}
	return names
}

// noKnobsForPrograms explains why knobs (tunable settings of the nodes) cannot be used with a program given by --bin.
const noKnobsForPrograms = "the init message of a --bin program has no topology, so the program cannot read knobs; an --image can"

// knobMode checks --knobs, and returns the value for labs.Options.Knobs.
func (f runFlags) knobMode(lab labs.Lab) (string, error) {
	mode := strings.ToLower(strings.TrimSpace(f.Knobs))
	switch {
	case !slices.Contains(knobModes, mode):
		return "", usage.Errorf("--knobs: %s", usage.Unknown("mode", f.Knobs, knobModes))
	case mode == labs.KnobsRandom && len(lab.System.Knobs) == 0 && f.compose != nil:
		return "", usage.Errorf("--knobs random: the run has no workload, and x-lab.knobs declares no variable " +
			"that --set does not name")
	case mode == labs.KnobsRandom && len(lab.System.Knobs) == 0:
		return "", usage.Errorf("--knobs random: lab %s has no knobs", lab.Name)
	case mode == labs.KnobsRandom && f.Bin != "":
		return "", usage.Errorf("--knobs random: %s", noKnobsForPrograms)
	}
	return mode, nil
}

// knobValues parses the values of --set for a lab that has knobs (tunable settings).
func (f runFlags) knobValues(lab labs.Lab) (labs.Settings, error) {
	values, names := map[string]string{}, knobNames(lab)
	for _, word := range f.Set {
		if strings.TrimSpace(word) == "" {
			continue
		}
		if f.Bin != "" {
			return labs.Settings{}, usage.Errorf("--set %s: %s", word, noKnobsForPrograms)
		}
		typed, name, text := retune.Cut(word)
		i := slices.Index(names, name)
		if i < 0 {
			return labs.Settings{}, usage.Errorf("--set: %s", unknownKnob(lab, typed, name))
		}
		k := lab.System.Knobs[i]
		if text == "" {
			return labs.Settings{}, usage.Errorf("--set: %s has no value: write %s=%s, or another value from %s",
				name, name, k.Format(k.Default), knobRange(k))
		}
		v, err := k.Parse(text)
		if err != nil {
			return labs.Settings{}, usage.Errorf("--set: %w", err)
		}
		if earlier, repeated := values[name]; repeated && earlier != k.Format(v) {
			return labs.Settings{}, usage.Errorf("--set: %s is given twice, as %s and as %s", name, earlier, k.Format(v))
		}
		values[name] = k.Format(v)
	}
	if len(values) == 0 {
		return labs.Settings{}, nil
	}
	return labs.NewSettings(values), nil
}

// unknownKnob returns the error message for an unknown knob name. It suggests a knob with a similar name, or else the
// knobs whose names contain, or are part of, the unknown name.
func unknownKnob(lab labs.Lab, typed, name string) string {
	names := knobNames(lab)
	similar := slices.DeleteFunc(slices.Clone(names), func(n string) bool {
		return name == "" || !strings.Contains(n, name) && !strings.Contains(name, n)
	})
	if near := usage.Nearest(name, names); near != "" {
		similar = []string{near}
	}
	if len(similar) == 0 || len(similar) > usage.NearestNames {
		return usage.UnknownListed("knob", typed, names, "lab list "+lab.Name+" --verbose")
	}
	return "unknown knob " + strconv.Quote(typed) + ": did you mean " + strings.Join(similar, "=VALUE or ") + "=VALUE?"
}

func knobRange(k nodes.Knob) string { return k.Format(k.Min) + " to " + k.Format(k.Max) }

// keepKnobs sets the flags so that repeating the run with the same seed uses the same knob values.
func (f *runFlags) keepKnobs(run *labs.Run, lab labs.Lab) {
	gives := func(set labs.Settings) bool {
		o := run.Options
		o.Settings, o.Knobs = set, labs.KnobsAuto
		return slices.Equal(o.Tuned(lab).Settings.Words(), run.Knobs())
	}
	switch {
	case len(lab.System.Knobs) == 0:
	case gives(labs.Settings{}):
		f.Set = nil
	case !gives(run.Options.Settings):
		f.Knobs = labs.KnobsDefault
	}
}

// listKnobs prints the knobs of a lab.
func listKnobs(p *terminal.Printer, lab labs.Lab) {
	var rows []terminal.Entry
	for _, k := range lab.System.Knobs {
		about := k.About + " (" + knobRange(k) + ")"
		if k.Fixed {
			about += "; fixed for the life of a cluster"
		}
		if k.Operated != 0 {
			about += "; may be set higher, and is " + k.Operated.String() + " on real nodes outside a run"
		}
		rows = append(rows, terminal.Entry{Name: k.Name + "=" + k.Format(k.Default), About: about})
	}
	p.Entries(rows)
}
