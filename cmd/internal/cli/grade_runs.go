package cli

import (
	"cmp"
	"crypto/rand"
	"debug/elf"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/internal/ownrun"
	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/nodes/cluster/guest"
)

// This file saves the runs of a grade: that of each example for the student, and with --store that of each deduction
// for the teacher.

// deductionsFile is the name of the file in the store that lists the report of each deduction.
const deductionsFile = "deductions.txt"

// A runKeeper saves the runs of one grade.
type runKeeper struct {
	*grader
	build   *grade.Build
	root    string   // the folder of the built submission
	program []string // the command of the saved runs; nil until the first is saved
	store   store.Store
	folders map[*labs.Run]string
}

// createStore creates the folder of --store. Only its owner may read it, because saved runs reveal secret seeds. For the
// same reason it must not be inside the submission, whose files the next grade would give to the student's program.
func (m *grader) createStore() error {
	submitted := m.submission
	if m.all != "" {
		submitted = []string{m.all}
	}
	for _, folder := range submitted {
		if m.secret != nil && isInside(m.store, folder) {
			return usage.Errorf("--store %s is inside %s, where a submission could read the secret seeds; "+
				"choose another folder", m.store, folder)
		}
	}
	if err := os.MkdirAll(m.store, 0o700); err != nil {
		return usage.Errorf("--store %s: %w", m.store, usage.Cause(err))
	}
	return nil
}

// isInside reports whether path is folder or is below it. It does not follow links, which no submission includes.
func isInside(path, folder string) bool {
	path, _ = filepath.Abs(path)
	folder, _ = filepath.Abs(folder)
	below, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(below)
}

func (m *grader) newRunKeeper(b *grade.Build, root string) *runKeeper {
	k := &runKeeper{grader: m, build: b, root: root, folders: map[*labs.Run]string{}}
	k.store = store.Store{Dir: cmp.Or(m.store, store.Default()), Started: time.Now()}
	k.store.Command = func(uint64, ...uint64) string { return "" } // save sets it when the folder is known
	return k
}

// keep is a [grade.Grader.Keep]. An error of saving does not stop the grade; lab reports that error after the result.
func (k *runKeeper) keep(task, guarantee string, run *labs.Run) {
	folder, err := k.save(run)
	if err != nil {
		k.unsaved.note(usage.Errorf("save the run of %s in %q: %w", guarantee, task, err))
		return
	}
	k.deductions += fmt.Sprintf("%s, %s: %s\n", escape.Line(task), guarantee, filepath.Join(folder, "report.html"))
	if err := k.writeIndex(); err != nil {
		k.unsaved.note(usage.Errorf("--store %s: %w", k.store.Dir, usage.Cause(err)))
	}
}

// explain is a [grade.Grader.Explain].
func (k *runKeeper) explain(run *labs.Run, flags []string) (command string, saved bool) {
	if k.savesExamples {
		folder, err := k.save(run)
		if err == nil && !k.trust { // see markAsOwn
			flags = append(flags, "--"+trustFlag)
		}
		if err == nil {
			return k.commandLine(append([]string{"explain", folder}, flags...)...), true
		}
		fmt.Fprintf(k.err, "lab: warning: the run of an example was not saved: %s\n", err)
	}
	return shellWords(append([]string{k.app.program(), "explain"}, flags...)), false
}

// markAsOwn lets other commands execute the program of the saved runs without consent, if the user trusts that program.
func (k *runKeeper) markAsOwn() {
	for _, folder := range k.folders {
		if k.trust {
			ownrun.Run(folder).Mark()
		}
	}
}

// save saves a run once, and returns its folder.
func (k *runKeeper) save(run *labs.Run) (folder string, err error) {
	if folder := k.folders[run]; folder != "" {
		return folder, nil
	}
	if k.program == nil {
		if err := k.prepare(run.Options.Program); err != nil {
			return "", err
		}
	}
	saved := *run
	saved.Options.Program = k.program
	folder, err = k.saveForReplay(k.store, &saved, k.lab)
	if err != nil {
		return "", err
	}
	k.folders[run] = folder
	return folder, k.store.SetLatest(folder)
}

// prepare opens the store, and copies the program of a command into it from its temporary folder. A saved run can then be
// repeated from any folder, and after the student has changed the code.
func (k *runKeeper) prepare(command []string) (err error) {
	k.store.Build, err = buildID()
	if err := cmp.Or(err, k.store.Open(k.lab.Name)); err != nil {
		return err
	}
	programs, err := filepath.Abs(filepath.Join(k.store.Dir, grade.ProgramsFolder))
	if err != nil {
		return err
	}
	to := filepath.Join(programs, rand.Text()[:12])
	program, needed := slices.Clone(k.build.Program), "." // a script may need any file of its folder
	for i, word := range command {
		if isInside(word, k.root) && filepath.IsAbs(word) {
			program[i] = filepath.Join(to, filepath.FromSlash(program[i]))
		}
	}
	if len(command) == 1 && isInside(command[0], k.root) && isCompiled(command[0]) {
		needed = path.Clean(k.build.Program[0])
	}
	if err := copyFiles(k.root, needed, to); err != nil {
		return fmt.Errorf("copy the program to %s: %w", programs, usage.Cause(err))
	}
	k.program = program
	return atomicfile.Replace(filepath.Join(programs, ".gitignore"), []byte("*\n"))
}

// isCompiled reports whether a file is WebAssembly or a Linux executable.
func isCompiled(file string) bool {
	executable, err := elf.Open(file)
	if err != nil {
		return guest.IsProgram(file)
	}
	executable.Close()
	return true
}

// copyFiles copies the regular files at or below a name from one folder to another. It follows no link out of the first
// folder, and omits the home folder of an isolated build.
func copyFiles(from, name, to string) error {
	root, err := os.OpenRoot(from)
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), name, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err == nil && d.IsDir() && name == buildHome:
			return fs.SkipDir
		case err != nil || !d.Type().IsRegular():
			return err
		}
		info, err := d.Info()
		content, unread := root.ReadFile(name)
		target := filepath.Join(to, filepath.FromSlash(name))
		if err := cmp.Or(err, unread, os.MkdirAll(filepath.Dir(target), 0o777)); err != nil {
			return err
		}
		return os.WriteFile(target, content, 0o666|info.Mode()&0o111)
	})
}

func (k *runKeeper) writeIndex() error {
	return atomicfile.Replace(filepath.Join(k.store.Dir, deductionsFile), []byte(k.deductions))
}
