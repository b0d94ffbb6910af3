package cli

import (
	"slices"
	"strconv"
	"strings"

	"faultlab/cmd/internal/runspec"
	"faultlab/labs"
)

// commandOf returns the command line of a run with these flags.
func (a *app) commandOf(lab labs.Lab, f runFlags) string {
	if f.test != nil {
		return f.test.command(a.name, f.Seed)
	}
	subject := f.Files
	if design, n := a.stageNamed(lab.Name); subject == nil && n > 0 {
		subject = []string{design.Name, "--stage", strconv.Itoa(n)}
	} else if subject == nil {
		subject = []string{lab.Name}
	}
	if f.Plan != "" {
		f.Nemesis = nil
	}
	f.Long = f.Long && f.mayBeLong()
	if f.Time == defaultTime(lab) && !f.thinned && f.Long == f.longByDefault(lab) {
		f.Time, f.Long = 0, false
	}
	switch {
	case f.Given("on") && (f.Files != nil || f.On == onProcess):
	case f.Bin != "" && f.On == onSim && runtimeOfProgram(f.Bin) != onSim:
	case f.Files != nil, f.Bin != "", lab.System.Server != nil, f.On == onSim: // the subject implies the runtime
		f.On = ""
	}
	omit(&f.Seeds, 1)
	omit(&f.Knobs, labs.KnobsAuto)
	if f.endsEarly {
		subject = append(slices.Clip(subject), "--fail-fast")
	}
	return a.commandLine(slices.Concat([]string{"run"}, subject, f.Words())...)
}

// omit clears a field of a Spec that has the usual value, so that the field is not written.
func omit[T comparable](field *T, usual T) {
	if *field == usual {
		*field = *new(T)
	}
}

// single returns the flags of one run of a set.
func (f runFlags) single(seed uint64, vary []uint64) runFlags {
	f.Seed, f.Vary = seed, vary
	f.Seeds = 1
	return f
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
	return strings.TrimSpace(a.name + " " + shellWords(args))
}

func shellWords(args []string) string {
	var words []string
	for _, arg := range args {
		words = append(words, shellQuote(arg))
	}
	return strings.Join(words, " ")
}

// commandOfSaved returns the command that reproduces a saved run: lab run if flags can describe the run, and otherwise
// lab replay.
func (a *app) commandOfSaved(run *labs.Run, dir string) string {
	if lab, err := labs.Find(a.readers(), run.Lab, run.Description); err == nil && run.Traits().Services {
		return a.replayLine(lab, dir)
	}
	lab, err := a.lab(run.Lab)
	f := runFlags{Spec: runspec.Of(lab, run.Options)}
	f.Plan, f.thinned = labs.PlanFile(dir), run.Schedule.Thinned()
	needsPlan := slices.Equal(f.Nemesis, []string{"plan"}) || f.Bin != "" || f.thinned
	_, shrunk := run.Options.WithFullLoad()
	shortened := shrunk || run.EndedEarly != ""
	if err != nil || shortened || f.Plan == "" && needsPlan {
		return a.commandLine("replay", dir)
	}
	f.keepKnobs(run, lab)
	omit(&f.Rate, lab.Defaults.Rate)
	omit(&f.Clients, lab.Defaults.Clients)
	f.Nodes = len(run.Topology.Members)
	if usual, err := lab.Topology(0); err == nil {
		omit(&f.Nodes, len(usual.Members))
	}
	return a.commandOf(lab, f)
}
