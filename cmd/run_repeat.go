package cmd

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/cmd/internal/phrase"
	"faultlab/labs"
)

// commandOf returns the command line of a run with these flags.
func (a *app) commandOf(lab labs.Lab, f runFlags) string {
	if f.test != nil {
		return f.test.command(a.name, f.seed)
	}
	words := []string{a.name, "run", lab.Name}
	if design, n := a.stageNamed(lab.Name); n > 0 {
		words = []string{a.name, "run", design.Name, "--stage", strconv.Itoa(n)}
	}
	if f.compose.files != nil {
		words = words[:2]
		for _, path := range f.compose.files {
			words = append(words, shellQuote(path))
		}
	}
	add := func(flag, value string, given bool) {
		switch {
		case given && value == "":
			words = append(words, "--"+flag)
		case given:
			words = append(words, "--"+flag, shellQuote(value))
		}
	}
	add("plan", f.plan, f.plan != "")
	add("nemesis", strings.Join(f.nemesis, ","), f.plan == "")
	add("beyond", "", f.beyond)
	builtIn := f.system(lab).Server == nil && f.bin == "" && f.compose.files == nil
	add("on", f.on, builtIn && f.on != runtimes[0].name)
	add("on", f.on, f.compose.namesRuntime && f.on != onDocker)
	add("bin", f.bin, f.bin != "")
	add("seed", strconv.FormatUint(f.seed, 10), true)
	add("vary", strings.Join(f.vary, ","), len(f.vary) > 0)
	add("seeds", strconv.Itoa(f.seeds), f.seeds > 1 && f.during == 0)
	add("time", phrase.Duration(f.time), f.time != defaultTime(lab))
	add("calm", phrase.Duration(f.calm), f.calm > 0)
	add("rate", strconv.Itoa(f.rate), f.rate > 0)
	add("clients", strconv.Itoa(f.clients), f.clients > 0)
	add("nodes", strconv.Itoa(f.nodes), f.nodes > 0)
	add("bug", f.bug, f.bug != "")
	add("image", f.image, f.image != "")
	add("workload", f.compose.workload, f.compose.workload != "")
	add("timeout", phrase.Duration(f.compose.timeout), f.compose.timeout > 0)
	add("profile", strings.Join(f.compose.profiles, ","), len(f.compose.profiles) > 0)
	add(hostAccessFlag, "", f.compose.hostAccess)
	add("set", joinSettings(f.set), len(f.set) > 0)
	add("knobs", f.knobs, f.knobs != "" && f.knobs != labs.KnobsAuto)
	add("disk-model", f.diskModel, f.diskModel != "")
	add("consistency", f.consistency, f.consistency != "")
	add("availability", f.availability, f.availability != "")
	add("check", strings.Join(f.check, ","), len(f.check) > 0)
	add("porcupine-all", "", f.porcupineAll)
	if len(f.args) > 0 {
		words = append(words, "--")
		for _, arg := range f.args {
			words = append(words, shellQuote(arg))
		}
	}
	return strings.Join(words, " ")
}

// shellQuote returns text as one shell word, quoted if necessary.
func shellQuote(text string) string {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_./:,+@=", r)
	}
	if text != "" && strings.IndexFunc(text, func(r rune) bool { return !plain(r) }) < 0 {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// commandLine returns the command line with these arguments, quoted for a shell.
func (a *app) commandLine(args ...string) string {
	words := []string{a.name}
	for _, arg := range args {
		words = append(words, shellQuote(arg))
	}
	return strings.Join(words, " ")
}

// commandOfSaved returns the command that reproduces a saved run: lab run if flags can describe the run, and otherwise
// lab replay.
func (a *app) commandOfSaved(run *labs.Run, dir string) string {
	if lab, err := labs.Find(a.readers(), run.Lab, run.Description); err == nil && run.Description != nil {
		return a.replayLine(lab, dir)
	}
	lab, err := a.lab(run.Lab)
	o := run.Options
	if plan := labs.PlanFile(dir); err == nil && plan != "" {
		return a.commandOf(lab, interactiveFlags(run, plan))
	}
	if err != nil || slices.Equal(o.Nemesis, []string{"plan"}) || len(o.Program) > 0 {
		return a.commandLine("replay", dir)
	}
	f := runFlags{
		nemesis: o.Nemesis, beyond: o.Beyond, on: o.On, seed: o.Seed, seeds: 1, time: o.Time, calm: o.Calm, bug: o.Bug,
		image: o.Image, consistency: o.Consistency,
		diskModel: o.DiskModel, check: o.Check, porcupineAll: o.PorcupineAll,
	}
	if server := lab.System.Server; server != nil {
		f.set = server.Words(o.Settings.Map())
	}
	f.keepKnobs(run, lab)
	for _, seed := range o.Vary {
		f.vary = append(f.vary, fmt.Sprint(seed))
	}
	if o.Availability > 0 {
		f.availability = fmt.Sprint(o.Availability)
	}
	if o.Rate != lab.Defaults.Rate {
		f.rate = o.Rate
	}
	if o.Clients != lab.Defaults.Clients {
		f.clients = o.Clients
	}
	if usual, err := lab.Topology(0); err != nil || len(run.Topology.Members) != len(usual.Members) {
		f.nodes = len(run.Topology.Members)
	}
	return a.commandOf(lab, f)
}

// interactiveFlags returns the flags that reproduce an interactive run from its saved fault plan.
func interactiveFlags(run *labs.Run, plan string) runFlags {
	o := run.Options
	return runFlags{plan: plan, beyond: o.Beyond, on: o.On, seed: o.Seed, seeds: 1, time: o.Time, bug: o.Bug}
}
