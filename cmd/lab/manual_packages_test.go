package main

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// This file checks the manual's list of the Go packages that are meant for users.

var (
	moduleImport = regexp.MustCompile(`"` + module + `([a-z/]+)"`)
	mainPackage  = regexp.MustCompile(`(?m)^package main$`)
)

// ownPackages has the patterns of the public packages that only lab itself uses. See arrow for the syntax.
const ownPackages = `
	checker/ledger checker/merkle cmd/mutants/mutant
	labs/designs/... labs/tools/... labs/compose labs/databases labs/maelstrom labs/examples labs/course labs/grade
	nodes/designs/... nodes/raftlog nodes/pack nodes/wire nodes/nodestest nodes/cluster/*`

func userPackagesAreListed(t *testing.T, rows [][]string) {
	for _, problem := range checkUserPackages(firstColumn(rows), publicPackages(t), ownPackages, examplesImports(t)) {
		t.Error(problem)
	}
}

// checkUserPackages returns the errors in a list of packages for users. own has the patterns of lab's own packages.
// imports maps a package to an example that imports it.
func checkUserPackages(listed []string, public map[string]bool, own string, imports map[string]string) (problems []string) {
	for _, folder := range listed {
		if !public[folder] {
			problems = append(problems, folder+" is listed for users, but is not a public package")
		}
	}
	for _, folder := range slices.Sorted(maps.Keys(public)) {
		switch {
		case slices.Contains(listed, folder):
		case imports[folder] != "":
			problems = append(problems, folder+" is not listed for users, but "+imports[folder]+" imports it")
		case !matchesAny(own, folder):
			problems = append(problems, folder+" is new: list it for users, or move it under internal")
		}
	}
	return problems
}

// publicPackages returns the folders of the packages that another module can import.
func publicPackages(t *testing.T) map[string]bool {
	public := map[string]bool{}
	for _, f := range house(t) {
		internal := slices.Contains(strings.Split(f.name, "/"), "internal")
		if !internal && !strings.HasSuffix(f.name, "_test.go") && !mainPackage.MatchString(f.text) {
			public[path.Dir(f.name)] = true
		}
	}
	return public
}

// examplesImports maps each package that an example imports to the file of one such example. The examples are the code
// on the pages, the files that the pages quote, and the example tests and programs in testdata that they link to.
func examplesImports(t *testing.T) map[string]string {
	files := allPages(t)
	for _, page := range allPages(t) {
		text := read(t, page)
		for _, found := range example.FindAllStringSubmatch(text, -1) {
			files = append(files, found[2])
		}
		for _, found := range link.FindAllStringSubmatch(text, -1) {
			to := path.Join(path.Dir(page), found[1])
			if path.Base(to) == "example_test.go" || path.Ext(to) == ".go" && strings.Contains(to, "/testdata/") {
				files = append(files, to)
			}
		}
	}
	imports := map[string]string{}
	for _, file := range files {
		for _, found := range moduleImport.FindAllStringSubmatch(read(t, file), -1) {
			imports[found[1]] = file
		}
	}
	if len(imports) == 0 {
		t.Fatal("no example imports a package")
	}
	return imports
}

func TestListOfUserPackagesMustFollowTheCode(t *testing.T) {
	public := map[string]bool{"own": true, "new": true, "shown": true}
	for _, c := range []struct{ listed, want string }{
		{"new shown", ""},
		{"new shown gone", "gone is listed for users, but is not a public package"},
		{"new", "shown is not listed for users, but page.md imports it"},
		{"shown", "new is new: list it for users, or move it under internal"},
	} {
		problems := checkUserPackages(strings.Fields(c.listed), public, "own shown", map[string]string{"shown": "page.md"})
		if got := strings.Join(problems, "; "); got != c.want {
			t.Errorf("with %q: got %q, want %q", c.listed, got, c.want)
		}
	}
}
