package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// This file repeats the choice of a version manager such as pyenv. Running the manager on a simulated machine would start
// dozens of processes for each node, and would need the user's home folder.

// A manager keeps its interpreters in ROOT/versions/VERSION/bin, and scripts that select one in ROOT/shims.
type manager struct {
	prefixes []string // of the programs that it provides
	variable string   // selects a version
	file     string   // selects a version for a folder and its subfolders
}

func managerOf(program string) (manager, bool) {
	for _, m := range []manager{
		{[]string{"python", "pypy"}, "PYENV_VERSION", ".python-version"},
		{[]string{"ruby"}, "RBENV_VERSION", ".ruby-version"},
		{[]string{"node"}, "NODENV_VERSION", ".node-version"},
		{[]string{"java"}, "JENV_VERSION", ".java-version"},
	} {
		if slices.ContainsFunc(m.prefixes, func(prefix string) bool { return strings.HasPrefix(program, prefix) }) {
			return m, true
		}
	}
	return manager{}, false
}

// behindShim returns the file that the shim ROOT/shims/PROGRAM would execute, or "" if that is the next program of this
// name in PATH.
func (p *Plan) behindShim(root, program string) (string, error) {
	m, known := managerOf(program)
	versions, err := os.ReadDir(filepath.Join(root, "versions"))
	if err != nil || !known {
		return "", fmt.Errorf("cannot tell which program the shim in %s selects; name that program by its path", root)
	}
	slices.SortFunc(versions, func(a, b os.DirEntry) int { return slices.Compare(numbers(b.Name()), numbers(a.Name())) })
	for _, wanted := range p.selectedVersions(m, root) {
		if wanted == "system" {
			break
		}
		i := slices.IndexFunc(versions, func(v os.DirEntry) bool { return v.Name() == wanted })
		if i < 0 { // 3.12 selects the latest 3.12.x
			i = slices.IndexFunc(versions, func(v os.DirEntry) bool { return strings.HasPrefix(v.Name(), wanted+".") })
		}
		if i < 0 {
			return "", fmt.Errorf("the selected version %q is not installed in %s", wanted, root)
		}
		if file := filepath.Join(root, "versions", versions[i].Name(), "bin", program); isExecutable(file) {
			return file, nil
		}
	}
	return "", nil
}

// selectedVersions returns the versions that the environment, the program's folder or the manager's default selects.
func (p *Plan) selectedVersions(m manager, root string) []string {
	if list := os.Getenv(m.variable); list != "" {
		return strings.Split(list, ":")
	}
	var files []string
	for dir, last := p.folder, ""; dir != last && p.untrusted == ""; dir, last = filepath.Dir(dir), dir {
		files = append(files, filepath.Join(dir, m.file))
	}
	for _, file := range append(files, filepath.Join(root, "version")) {
		if !isRegular(file) {
			continue
		}
		text, _ := os.ReadFile(file) // an unreadable file selects nothing
		var versions []string
		for line := range strings.Lines(string(text)) {
			if words := strings.Fields(line); len(words) > 0 && words[0][0] != '#' {
				versions = append(versions, words[0])
			}
		}
		if len(versions) > 0 {
			return versions
		}
	}
	return nil
}

// numbers returns the parts of a version such as 3.12.1. A part that is not a number counts as 0.
func numbers(version string) (all []int) {
	for part := range strings.SplitSeq(version, ".") {
		n, _ := strconv.Atoi(part)
		all = append(all, n)
	}
	return all
}
