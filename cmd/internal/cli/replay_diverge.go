package cli

import (
	"fmt"
	"strings"
	"time"

	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nodes"
)

// This file explains why a replay differs from the saved run.

// changes are the differences between the inputs of a saved run and those of its replay.
type changes struct {
	labBuild bool
	set      bool     // --set was given
	programs []string // of a compose file; see compose.System.ChangedPrograms
	images   []string // likewise
	settings bool     // the x-lab section of a compose file
	compose  bool     // the run is that of a compose file

	fingerprint bool // the saved run has a fingerprint, and the subject now has another
}

// changesSince compares a subject with that of a saved run. lab is the lab with which the run was loaded.
func changesSince(saved *labs.Run, lab labs.Lab, now labs.Subject) changes {
	was := saved.Options.Fingerprint
	c := changes{fingerprint: was != "" && was != now.Fingerprint()}
	if system, ok := now.(*composeSystem); ok {
		c.compose, c.images = true, system.ChangedImages(lab)
		c.programs, c.settings = system.ChangedPrograms(lab), system.ChangedSettings(lab)
	}
	return c
}

// subject returns the phrase for a changed fingerprint.
func (c changes) subject() string {
	if c.compose {
		return "the compose project changed"
	}
	return "the program changed"
}

// causes returns a phrase for each change that may have made a replay diverge. setups lists the nodes whose setup has
// changed.
func (c changes) causes(setups []nodes.ID) (all []string) {
	add := func(applies bool, clause string) {
		if applies {
			all = append(all, clause)
		}
	}
	add(len(c.programs) > 0, "the binary of "+strings.Join(c.programs, ", ")+" has changed")
	add(len(c.images) > 0, "the image of "+strings.Join(c.images, ", ")+" has changed")
	switch {
	case len(setups) == 0 || len(c.programs) > 0: // a setup includes the binary
	case !c.compose:
		add(true, c.subject())
	case c.set:
		add(true, "--set has changed the setup of "+joinIDs(setups))
	default:
		add(true, "the command, environment or mounted files of "+joinIDs(setups)+" have changed")
	}
	add(c.settings, "the services or the x-lab section of the compose file have changed")
	add(c.fingerprint && len(all) == 0, c.subject())
	add(c.labBuild, "another build of lab made the saved run")
	return all
}

func joinIDs(ids []nodes.ID) string {
	return strings.Trim(strings.ReplaceAll(fmt.Sprint(ids), " ", ", "), "[]")
}

// A divergence says how a replay differs from the saved run.
type divergence struct {
	at, interval time.Duration // of the first checkpoint that differs
	machines     []nodes.ID    // empty if no checkpoint differs
	call         string        // the first one that differs, if the run has ordinary executables
	lines        []labs.Difference
	causes       []string
}

// diverged compares the checkpoints of a saved run with those of its replay.
func diverged(saved, replay nodes.Checkpoints, c changes) divergence {
	d := divergence{interval: max(saved.Interval, replay.Interval), causes: c.causes(saved.ChangedSetups(replay))}
	d.at, d.machines = saved.Diverged(replay)
	d.call = replay.DifferentCall
	if saved.CPU != "" && replay.CPU != "" && saved.CPU != replay.CPU {
		d.causes = append(d.causes, fmt.Sprintf("the saved run used the CPU %q, and the replay used %q", saved.CPU, replay.CPU))
	}
	return d
}

// compareSimulations compares the replay in a folder with the run that is saved in dir, whose checkpoints are given.
func compareSimulations(dir string, saved nodes.Checkpoints, folder string, c changes) (divergence, error) {
	replay, err := labs.ReadCheckpoints(folder)
	if err != nil {
		return divergence{}, err
	}
	d := diverged(saved, replay, c)
	if d.lines, err = labs.FirstDifferences(dir, folder); err != nil {
		return d, usage.Errorf("%w", err)
	}
	return d, nil
}

// found reports whether there is any difference.
func (d divergence) found() bool { return len(d.machines) > 0 || len(d.lines) > 0 || d.call != "" }

// notes returns the lines that explain the divergence on a screen of that width.
func (d divergence) notes(width int) []string {
	first := "the replay diverged"
	switch {
	case len(d.machines) > 0 && d.at == 0:
		first += " during start-up, on " + joinIDs(d.machines)
	case len(d.machines) > 0:
		first += fmt.Sprintf(" between %.2f s and %.2f s, first on %s", (d.at - d.interval).Seconds(), d.at.Seconds(),
			joinIDs(d.machines))
	}
	notes := []string{first}
	if d.call != "" {
		notes = append(notes, "first call that differs: "+d.call)
	}
	for _, l := range d.lines {
		saved, replay := contrast(l.Saved, l.Replay, width-len("  - replay: "))
		notes = append(notes, fmt.Sprintf("first difference in %s, line %d:", l.File, l.Line),
			"- saved: "+saved, "- replay: "+replay)
	}
	if len(d.causes) == 0 {
		return append(notes, "the run is NOT deterministic: lab, the programs and their settings are unchanged")
	}
	return append(notes, "likely cause: "+strings.Join(d.causes, "; "))
}

// contrast shortens two lines to a width. It keeps their start, and the place where they first differ.
func contrast(a, b string, width int) (string, string) {
	const ellipsis = "..."
	x, y := []rune(phrase.OneLine(a)), []rune(phrase.OneLine(b))
	common := 0
	for common < min(len(x), len(y)) && x[common] == y[common] {
		common++
	}
	width = max(width, 24)
	head, before := width/4, width/4
	shorten := func(line []rune) string {
		if len(line) == 0 {
			return "(the file has ended)"
		}
		if max(len(x), len(y)) > width && common > head+len(ellipsis)+before {
			line = []rune(string(line[:head]) + ellipsis + string(line[common-before:]))
		}
		if len(line) > width {
			return string(line[:width-len(ellipsis)]) + ellipsis
		}
		return string(line)
	}
	return shorten(x), shorten(y)
}
