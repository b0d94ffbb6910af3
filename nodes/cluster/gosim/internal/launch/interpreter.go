package launch

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"faultlab/nodes/internal/installed"
)

// This file finds interpreters, and the installations that they belong to.

const (
	venvFile   = "pyvenv.cfg" // marks a virtual environment of Python
	venvFolder = "/venv"      // on a simulated machine
)

var interpreterName = regexp.MustCompile(
	`^(python|pypy|node|bun|deno|java|bb|clojure|ruby|perl|php|lua|luajit|tclsh|elixir|escript)[0-9.]*$`)

func isShell(program string) bool {
	return slices.Contains([]string{"sh", "bash", "dash", "ksh", "zsh"}, path.Base(program))
}

// isInstalled reports whether a file is an interpreter or a program of the operating system, and not the user's own.
func isInstalled(file string) bool {
	name, dir := filepath.Base(file), filepath.Base(filepath.Dir(file))
	switch {
	case dir == "shims" || isSystemProgram(file):
		return true
	case dir != "bin" || !interpreterName.MatchString(name):
		return false
	}
	// The user's own program may be bin/node too, but has no standard library such as lib/node_modules.
	prefix := filepath.Dir(filepath.Dir(installed.Real(file)))
	libraries, _ := os.ReadDir(filepath.Join(prefix, "lib")) // it need not exist
	isStandard := func(e os.DirEntry) bool {
		return e.IsDir() && strings.HasPrefix(e.Name(), strings.TrimRight(name, "0123456789."))
	}
	return slices.ContainsFunc(libraries, isStandard) || isJavaRuntime(prefix) || venvOf(file) != ""
}

func isJavaRuntime(prefix string) bool { return isRegular(filepath.Join(prefix, "release")) }

// addNamedInterpreter is like addInterpreter, for a name that comes from one of the program's files.
func (p *Plan) addNamedInterpreter(name string) (string, error) {
	if p.untrusted != "" && strings.Contains(name, "/") && !isSystemProgram(name) {
		return "", fmt.Errorf("its interpreter %s is not a program of the operating system", name)
	}
	program, err := p.addInterpreter(name)
	if err != nil {
		return "", fmt.Errorf("its interpreter %s: %w", name, err)
	}
	return program, nil
}

// isSystemProgram reports whether a path names a file in a standard folder such as /usr/bin.
func isSystemProgram(file string) bool {
	dir := filepath.Dir(file)
	if name := filepath.Base(dir); name != "bin" && name != "sbin" {
		return false
	}
	return file == filepath.Clean(file) && installed.Contains(dir) && installed.Project(dir) == dir
}

// addWrapped adds the interpreter that a word of a shell script names, if any, and reports whether it has. A word
// that seems to name an interpreter may be in a comment, so a missing interpreter is no error.
func (p *Plan) addWrapped(word string) bool {
	if home := os.Getenv("JAVA_HOME"); strings.HasPrefix(word, "JAVA_HOME") && home != "" {
		_, err := p.addInterpreter(filepath.Join(home, "bin", "java"))
		if variable := "JAVA_HOME=" + home; err == nil && !slices.Contains(p.Env, variable) {
			p.Env = append(p.Env, variable)
		}
		return err == nil
	}
	if !interpreterName.MatchString(path.Base(word)) || strings.Contains(word, "/") && !isInstalled(word) {
		return false
	}
	_, err := p.addNamedInterpreter(word)
	return err == nil
}

// addInterpreter adds the installation of a program, and returns the program's path on the simulated machine. The name
// is a path, or is looked up in PATH.
func (p *Plan) addInterpreter(name string) (string, error) {
	file, err := p.find(name)
	if err != nil {
		return "", err
	}
	real := installed.Real(file)
	p.programs = append(p.programs, real)
	p.addInstallation(real)
	if venv := venvOf(file); venv != "" {
		links, _ := os.ReadDir(filepath.Dir(file)) // they lead to the base interpreter, perhaps by way of other links
		for _, link := range links {
			target, err := os.Readlink(filepath.Join(venv, "bin", link.Name()))
			if err == nil && filepath.IsAbs(target) && installed.Real(target) == real {
				p.Host.Given = append(p.Host.Given, target)
			}
		}
		if home := venvHome(venv); home != "" {
			p.addInstallation(installed.Real(filepath.Join(home, "python3")))
		}
		p.Host.Moved[venvFolder] = installed.Real(venv)
		file = path.Join(venvFolder, "bin", filepath.Base(file))
	} else if !installed.Contains(file) || !installed.Contains(real) {
		p.Host.Given = append(p.Host.Given, file)
	}
	if dir := path.Dir(file); !slices.Contains(p.path, dir) && !slices.Contains(strings.Split(systemPath, ":"), dir) {
		p.path = append(p.path, dir)
	}
	return file, nil
}

// addInstallation adds the folders beside the folder bin of a real program that is not part of the operating system.
func (p *Plan) addInstallation(program string) {
	bin := filepath.Dir(program)
	prefix := filepath.Dir(bin)
	if installed.Contains(program) || filepath.Base(bin) != "bin" || isShared(prefix) {
		return
	}
	parts := []string{"bin", "lib", "lib64", "libexec"}
	switch {
	case filepath.Base(prefix) == ".local": // it holds the user's own programs too
		parts = []string{"lib"}
	case isJavaRuntime(prefix):
		parts = append(parts, "release", "conf", "jre")
	}
	for _, part := range parts {
		p.Host.Given = append(p.Host.Given, filepath.Join(prefix, part))
	}
}

// find returns the executable file of a name or a path. It looks through the shims of version managers.
func (p *Plan) find(name string) (string, error) {
	dirs := filepath.SplitList(os.Getenv("PATH"))
	if home := os.Getenv("JAVA_HOME"); name == "java" && home != "" {
		dirs = append(dirs, filepath.Join(home, "bin"))
	}
	if strings.Contains(name, "/") {
		dir := filepath.Dir(name)
		if filepath.Base(dir) != "shims" { // a shim may select a later folder of PATH
			dirs = nil
		}
		dirs, name = slices.Insert(dirs, 0, dir), filepath.Base(name)
	}
	for _, dir := range dirs {
		if !filepath.IsAbs(dir) || !isExecutable(filepath.Join(dir, name)) {
			continue
		}
		if filepath.Base(dir) != "shims" {
			return filepath.Join(dir, name), nil
		}
		file, err := p.behindShim(filepath.Dir(dir), name)
		if file != "" || err != nil {
			return file, err
		}
	}
	return "", errors.New("it is not installed")
}

// venvOf returns the virtual environment whose folder bin has a file, or "".
func venvOf(file string) string {
	if venv := filepath.Dir(filepath.Dir(file)); isRegular(filepath.Join(venv, venvFile)) {
		return venv
	}
	return ""
}

// venvHome returns the folder of the interpreter from which a virtual environment was made, or "".
func venvHome(venv string) (home string) {
	text, _ := os.ReadFile(filepath.Join(venv, venvFile)) // Python reports a file that cannot be read
	for line := range strings.Lines(string(text)) {
		if key, value, _ := strings.Cut(line, "="); strings.TrimSpace(key) == "home" {
			home = cmp.Or(home, strings.TrimSpace(value))
		}
	}
	return home
}

func isExecutable(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0
}
