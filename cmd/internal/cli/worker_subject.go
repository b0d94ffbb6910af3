package cli

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/flagtext"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file decides which options of a run cross the network. Anyone who can reach the NATS server can send a task or a
// result, so only the command line of this process selects code.

// A localSubject is the subject that the operator of a worker or a coordinator named.
type localSubject struct {
	app         *app
	flags       runFlags
	fingerprint string // see runFlags.workerFingerprint
}

// workerFingerprint identifies the subject of o and the flags that stay on this machine. It is "" for built-in nodes.
func (f runFlags) workerFingerprint(o labs.Options) string {
	if o.Fingerprint == "" {
		return ""
	}
	local := runspec.Spec{On: f.On, Workload: filepath.Base(f.Workload), Timeout: f.Timeout, Profiles: f.Profiles}
	if f.compose != nil {
		set, _ := variables(f.Set) // loading the file has checked them
		local.Set = labs.NewSettings(set).Words()
	}
	return labs.Fingerprint(f.fingerprint(o), shellWords(local.Words()))
}

// isLocal reports whether a flag selects code. The variables of a compose file can name images, commands and mounts.
func (s localSubject) isLocal(flag string) bool {
	return slices.Contains(runspec.Names(runspec.Local), flag) || flag == "set" && s.flags.compose != nil
}

// splitKnobs returns the items of --set that give a knob of the compose file one of its declared values, and whether
// there are no other items. The operator's own file permits those values, so they may cross the network. A value
// must have the knob's own spelling, because its text is substituted into the file.
func (s localSubject) splitKnobs(text string) (knobs []string, only bool) {
	var words runspec.List
	if s.flags.compose == nil || words.Set(text) != nil {
		return nil, false
	}
	declared := s.flags.compose.Lab().System.Knobs
	for _, word := range words {
		_, text, _ := strings.Cut(word, "=")
		spells := func(k nodes.Knob) bool {
			value, err := k.Parse(text)
			return err == nil && word == k.Name+"="+k.Format(value)
		}
		if slices.ContainsFunc(declared, spells) {
			knobs = append(knobs, word)
		}
	}
	return knobs, len(knobs) == len(words)
}

// encode returns the text of a run for another machine, without the subject.
func (s localSubject) encode(r *regression.File, comment []string) (string, error) {
	sent := *r
	sent.Run, sent.Args = yaml.Node{}, nil
	for flag, value := range r.Flags() {
		if !s.isLocal(flag) {
			sent.AddFlag(flag, value)
		} else if knobs, _ := s.splitKnobs(value); flag == "set" && knobs != nil {
			sent.AddFlag(flag, flagtext.Join(knobs))
		}
	}
	text, err := sent.Encode(comment)
	return string(text), err
}

// buildOption matches the options of --nemesis that name a program or an image.
var buildOption = regexp.MustCompile(`(?i):\W*(bin|image)\W*=`)

// codeIn returns a part of a run that selects code, or "" if there is none.
func (s localSubject) codeIn(r *regression.File) string {
	const upgrade = "the program or image of an upgrade"
	for flag, value := range r.Flags() {
		if _, onlyKnobs := s.splitKnobs(value); flag == "set" && onlyKnobs {
			continue
		}
		if s.isLocal(flag) {
			return "--" + flag
		}
		if flag == "nemesis" && buildOption.MatchString(value) {
			return upgrade
		}
	}
	switch {
	case r.Compose != nil:
		return "a compose file"
	case r.Args != nil, r.Test != nil:
		return "arguments"
	case r.Faults != nil && slices.ContainsFunc(*r.Faults, func(f nemesis.Fault) bool { return f.Bin+f.Image != "" }):
		return upgrade
	}
	return ""
}

// decode applies a run from another machine to the subject. It refuses a run that selects code before it opens a file.
func (s localSubject) decode(name, text string) (lab labs.Lab, o labs.Options, f runFlags, err error) {
	r, err := regression.Parse(name, []byte(text))
	if err != nil {
		return lab, o, f, err
	}
	const refused = "%s: a campaign accepts no code from the network, so it cannot name %s"
	if part := s.codeIn(r); part != "" {
		return lab, o, f, usage.Errorf(refused, name, part)
	}
	for flag, value := range s.flags.Flags(runspec.Typed) {
		if s.isLocal(flag) {
			r.AddFlag(flag, value)
		}
	}
	r.Args = s.flags.Args
	lab, o, f, err = (&regressionRun{File: r, system: s.flags.compose}).options(s.app, name, nil)
	f.Files, f.HostAccess = s.flags.Files, s.flags.HostAccess
	if f.compose != nil {
		f.Set = s.flags.Set // without the values of knobs, which are no part of the fingerprint
	}
	switch {
	case err != nil:
	case o.Real && s.fingerprint == "":
		err = usage.Errorf(refused, name, "a database")
	case f.workerFingerprint(o) != s.fingerprint:
		err = usage.Errorf("%s: the program or the compose file has changed since lab started; start lab again", name)
	}
	return lab, o, f, err
}
