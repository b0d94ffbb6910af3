//go:build linux

package launch

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// write creates files in a new folder. "@" in a text stands for that folder, and a text "-> TARGET" makes a link. Only
// files that start with #! or are in a folder bin are executable.
func write(t *testing.T, files map[string]string) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	for name, text := range files {
		name, text = filepath.Join(dir, name), strings.ReplaceAll(text, "@", dir)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(name), 0o755))
		mode := os.FileMode(0o644)
		if strings.HasPrefix(text, "#!") || filepath.Base(filepath.Dir(name)) == "bin" {
			mode = 0o755
		}
		if target, isLink := strings.CutPrefix(text, "-> "); isLink {
			err = errors.Join(err, os.Symlink(target, name))
		} else {
			err = errors.Join(err, os.WriteFile(name, []byte(text), mode))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// machine creates a home folder with interpreters, which cannot be executed, and these further files.
func machine(t *testing.T, files map[string]string) string {
	t.Helper()
	all := map[string]string{
		"pyenv/shims/python3": "#!/bin/false", "pyenv/version": "3.9.1\n",
		"pyenv/versions/3.9.1/bin/python3":   "3.9.1",
		"pyenv/versions/3.12.2/bin/python3":  "3.12.2",
		"pyenv/versions/3.12.10/bin/python3": "3.12.10",
		"nvm/bin/node":                       "node", "nvm/lib/node_modules/npm": "",
		"jdk/bin/java": "java", "jdk/release": "",
		"asdf/shims/ruby": "#!/bin/false",
		"venv/pyvenv.cfg": "home = @/pyenv/versions/3.9.1/bin\n", "venv/bin/python": "-> @/pyenv/versions/3.9.1/bin/python3",
		"key": "secret",
	}
	maps.Copy(all, files)
	dir := write(t, all)
	t.Setenv("PATH", strings.ReplaceAll("@/pyenv/shims:@/nvm/bin:@/asdf/shims", "@", dir))
	t.Setenv("JAVA_HOME", dir+"/jdk")
	t.Setenv("PYENV_VERSION", "")
	return dir
}

const envPython = "#!/usr/bin/env python3\n"

func TestResolveFindsInterpreterAndFiles(t *testing.T) {
	for _, c := range []struct {
		name, command string
		files         map[string]string
		args, own     string
		given         string // one of the paths
	}{
		{
			"script behind a shim", "./n.py -v", map[string]string{"p/n.py": envPython + `open("data.json")`,
				"p/pkg/m.py": "", "p/data.json": "", "p/notes.txt": "", "p/.git/x.py": "", "p/pkg/__pycache__/m.pyc": "",
				"p/store/r/run.json": "", "p/store/r/disk/x.so": "", "p/env/pyvenv.cfg": "", "p/env/x.py": "", "p/out.py": "-> ../key"},
			"@/pyenv/versions/3.9.1/bin/python3 /app/n.py -v", "/app/data.json /app/n.py /app/pkg/m.py",
			"@/pyenv/versions/3.9.1/lib",
		},
		{
			"version file", "python3 -u n.py ../key", map[string]string{"p/n.py": "", ".python-version": "# pinned\n3.12\n"},
			"@/pyenv/versions/3.12.10/bin/python3 -u /app/n.py /args/2/key", "/app/n.py /args/2/key",
			"@/pyenv/versions/3.12.10/bin",
		},
		{
			"virtual environment", "../venv/bin/python -m n", map[string]string{"p/n.py": ""},
			"/venv/bin/python -m n", "/app/n.py", "@/pyenv/versions/3.9.1/lib",
		},
		{
			"node_modules", "../nvm/bin/node n.js", map[string]string{"p/n.js": "", "p/node_modules/m/data.bin": ""},
			"@/nvm/bin/node /app/n.js", "/app/n.js /app/node_modules/m/data.bin", "@/nvm/lib",
		},
		{
			"JAVA_HOME", "java -jar out/n.jar", map[string]string{"p/out/n.jar": "\x00", "p/N.java": ""},
			"@/jdk/bin/java -jar /app/n.jar", "/app/n.jar", "@/jdk/conf",
		},
		{
			"wrapper", "./run", map[string]string{
				"p/run": "#!/bin/sh -e\nexec \"$JAVA_HOME/bin/java\" \"$(dirname \"$0\")/out/n\"", "p/out/n": "", "p/out/other": "",
			},
			"/bin/sh -e /app/run", "/app/out/n /app/run", "@/jdk/lib",
		},
		{
			"own program named node", "bin/node", map[string]string{"p/bin/node": "exec node $(dirname $0)/n.js", "p/lib/a": ""},
			"/bin/sh /app/node", "/app/node", "@/nvm/bin",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := machine(t, c.files)
			p, err := Resolve(strings.Fields(c.command), dir+"/p", "")
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.ReplaceAll(strings.Join(p.Args, " "), dir, "@"); got != c.args {
				t.Errorf("the command is %q, want %q", got, c.args)
			}
			if got := strings.Join(slices.Sorted(maps.Keys(p.Host.Files)), " "); got != c.own {
				t.Errorf("the files are %q, want %q", got, c.own)
			}
			if !slices.Contains(p.Host.Given, strings.ReplaceAll(c.given, "@", dir)) {
				t.Errorf("the installed files are %q, want %s", p.Host.Given, c.given)
			}
		})
	}
}

func TestResolveRefusesProgramThatCannotRun(t *testing.T) {
	dir := machine(t, map[string]string{
		"bin/plain.py": "print()", "bin/junk": "\x00", "bin/arm": "\x7fELF\x01", "text": "", "ruby.rb": "#!/usr/bin/env ruby",
		"perl.pl": "#!/usr/bin/env perl", "old/n.py": envPython, "old/.python-version": "2.7",
	})
	for name, want := range map[string]string{
		"missing": "no such file", "bin": "it is a folder", "text": "chmod +x", "bin/plain.py": "must name its interpreter",
		"bin/junk": "not a script", "bin/arm": "not an executable for " + abi.Arch, "ruby.rb": "name that program by its path",
		"perl.pl": "its interpreter perl: it is not installed", "old/n.py": `"2.7" is not installed`,
	} {
		if _, err := Resolve([]string{filepath.Join(dir, name)}, "", ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}

func TestUntrustedFilesSelectNothingOutsideTheirFolder(t *testing.T) {
	dir := machine(t, map[string]string{
		"s/absolute": "#!@/jdk/bin/java", "s/link": "-> ../pyenv/shims/python3",
		"s/wrapper": "#!/bin/sh\n@/jdk/bin/java ../key s/../../key", "s/leak.py": "-> @/key",
		"s/bin/node": "true", "s/lib/node_modules/a": "", "s/lib64": "-> @",
		"s/n.py": envPython, "s/.python-version": "3.12",
	})
	for name, refused := range map[string]bool{"absolute": true, "link": true, "wrapper": false, "bin/node": false, "n.py": false} {
		p, err := Resolve([]string{dir + "/s/" + name}, "", dir+"/s")
		if (err != nil) != refused {
			t.Errorf("%s: the error is %v", name, err)
		}
		if err != nil {
			continue
		}
		if !p.Host.PublicOnly {
			t.Errorf("%s gets the private files of its interpreter", name)
		}
		for _, given := range p.Host.Given {
			if !strings.HasPrefix(given, dir+"/pyenv/versions/3.9.1/") {
				t.Errorf("%s selects %s", name, given)
			}
		}
		for file, content := range p.Host.Files {
			if string(content.Data) == "secret" {
				t.Errorf("%s gets the key as %s", name, file)
			}
		}
	}
}

func TestFolderWithHiddenFileGivesOnlyNamedFiles(t *testing.T) {
	dir := machine(t, map[string]string{
		"course/driver.py": `open("key.txt")`, "course/key.txt": "", "course/class/bob/main.py": "",
		"s/main.py": "", "s/node.py": "",
	})
	for command, want := range map[string]string{
		"python3 course/driver.py s/main.py": "/app/driver.py /args/1/main.py",
		"python3 s/main.py":                  "/app/main.py /app/node.py",
	} {
		p, err := Resolve(strings.Fields(command), dir, dir+"/s", dir+"/course/key.txt", dir+"/s")
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(slices.Sorted(maps.Keys(p.Host.Files)), " "); got != want {
			t.Errorf("%s: the files are %q, want %q", command, got, want)
		}
	}
}

func TestDigestDependsOnContentsAndNotOnFolder(t *testing.T) {
	dir := machine(t, map[string]string{
		"a/n.py": envPython, "a/m.py": "1", "b/n.py": envPython, "b/m.py": "1", "b/out.log": "",
		"c/n.py": envPython, "c/m.py": "2",
	})
	digest := func(folder string) string {
		p, err := Resolve([]string{filepath.Join(dir, folder, "n.py")}, "", "")
		if err != nil {
			t.Fatal(err)
		}
		return p.Digest()
	}
	first := digest("a")
	if digest("b") != first {
		t.Error("the digest depends on the folder")
	}
	if digest("c") == first {
		t.Error("the digest ignores a module")
	}
	if err := os.WriteFile(dir+"/pyenv/versions/3.9.1/bin/python3", []byte("patched"), 0o755); err != nil {
		t.Fatal(err)
	}
	if digest("a") == first {
		t.Error("the digest ignores the interpreter")
	}
}
