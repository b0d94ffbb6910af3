package serve

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// An allowList holds the programs, arguments, images and settings that a request may name (Options.Allow). Names are
// compared exactly. Paths are not cleaned first, because "link/../program" need not be the file "program".
type allowList []string

// A forbidden error reports a name that is not in the allow-list.
type forbidden struct{ kind, name string }

func (f *forbidden) Error() string {
	return fmt.Sprintf("the %s %q is not allowed: start lab serve or lab up with --allow for it, or use lab run", f.kind, f.name)
}

// check returns a *forbidden unless name is empty or allowed.
func (l allowList) check(kind, name string) error {
	if name == "" || slices.Contains(l, name) {
		return nil
	}
	return &forbidden{kind, name}
}

// fault checks the fields of a fault that name a file or an image.
func (l allowList) fault(f nemesis.Fault) error {
	return cmp.Or(l.check("program", f.Bin), l.check("image", f.Image))
}

// nemesis checks a value of --nemesis against the allow-list. It returns the checked faults re-encoded, so that "lab
// run" cannot interpret the value differently.
func (l allowList) nemesis(value string) (string, error) {
	specs, err := csv.NewReader(strings.NewReader(value)).Read() // the syntax of a list flag
	if err != nil {
		return "", fmt.Errorf("read the list of faults: %w", err)
	}
	for _, spec := range specs {
		if err := l.spec(strings.TrimSpace(spec)); err != nil {
			return "", err
		}
	}
	var text strings.Builder
	err = csv.NewWriter(&text).WriteAll([][]string{specs})
	return strings.TrimSuffix(text.String(), "\n"), err
}

// spec checks one fault of --nemesis by applying each of its options to an empty fault. It leaves the form and the target
// to "lab run".
func (l allowList) spec(spec string) error {
	words := strings.Split(spec, ":")
	for _, word := range words {
		if !strings.Contains(word, "=") {
			continue
		}
		kind, _, err := nemesis.Parse(words[0] + ":" + word)
		if err != nil {
			return err
		}
		var f nemesis.Fault
		name, value, _ := strings.Cut(strings.TrimSpace(word), "=")
		for _, o := range kind.Options { // the options that all kinds have name no program
			if o.Name == name {
				o.Set(&f, value)
			}
		}
		if err := l.fault(f); err != nil {
			return err
		}
	}
	return nil
}

// run checks everything that a replay of a stored run would start. A run folder may come from another machine, so its
// contents are trusted no more than a request.
func (l allowList) run(run *labs.Run, lab labs.Lab) error {
	if run.Traits().Services { // its files may name any program, and may have changed since
		return errors.New("a run of a compose file starts that file's programs, so repeat it from the command line")
	}
	o := run.Options
	for i, word := range o.Program {
		kind := "argument"
		if i == 0 {
			kind = "program"
		}
		if err := l.check(kind, word); err != nil {
			return err
		}
	}
	if err := l.check("image", o.Image); err != nil {
		return err
	}
	for _, f := range run.Schedule {
		if err := l.fault(f); err != nil {
			return err
		}
	}
	server := lab.System.Server
	if server == nil {
		return nil
	}
	// Some settings take any text, which is written into the server's configuration.
	for _, word := range server.Words(o.Settings.Map()) {
		name, value, _ := strings.Cut(word, "=")
		listed := func(s nodes.Setting) bool { return s.Name == name && slices.Contains(s.Values, value) }
		if err := l.check("setting", word); err != nil && !slices.ContainsFunc(server.All(), listed) {
			return err
		}
	}
	return nil
}

// inStore checks the files that [labs.Load] would read from the given run folder. Load follows symbolic links, so each
// file must be absent, or be a regular file inside the results directory.
func (s *Server) inStore(at string, run *labs.Run) error {
	names := append(labs.Files(), labs.AdminFile)
	for _, id := range run.Topology.IDs() {
		names = append(names, path.Join("nodes", string(id), "log"))
	}
	for _, name := range names {
		info, err := s.root.Stat(path.Join(at, name))
		if !errors.Is(err, fs.ErrNotExist) && (err != nil || !info.Mode().IsRegular()) {
			return fmt.Errorf("%s of run %s is not a regular file inside the store", name, at)
		}
	}
	return nil
}
