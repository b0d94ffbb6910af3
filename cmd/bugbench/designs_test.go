//go:build linux

package main

import (
	"fmt"
	"go/format"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestMistakesApplyToTheNodes(t *testing.T) {
	bugs, err := designBugs(root)
	must(t, err)
	files, err := overlay(root, bugs)
	must(t, err)
	for path, text := range files {
		if _, err := format.Source([]byte(text)); err != nil {
			t.Errorf("%s with its edits: %v", path, err)
		}
	}
	seen := map[string]bool{}
	for _, b := range bugs {
		guarded := func(e edit) bool { return strings.Contains(e.New, fmt.Sprintf("mistake(%q)", b.mistake)) }
		if !slices.ContainsFunc(b.edits, guarded) || b.about == "" || b.plan == "" || !exists(filepath.Join(b.dir, b.plan)) {
			t.Errorf("%s lacks its switch, its description or its plan", b.name)
		}
		if seen[b.mistake] {
			t.Errorf("two mistakes have the name %s", b.mistake)
		}
		seen[b.mistake] = true
	}
}

func TestAThirdOfTheMistakesIsSetAside(t *testing.T) {
	bugs, err := designBugs(root)
	must(t, err)
	sizes := map[string]int{}
	for _, b := range bugs {
		sizes[b.group]++
	}
	if want := (map[string]int{mistakes: 20, setAside: 10, knownMisses: 13}); !maps.Equal(sizes, want) {
		t.Errorf("the groups have the sizes %v, want %v", sizes, want)
	}
}

const editedFile = "package p\nimport \"os\"\nfunc f() { a(); b(); b() }"

func TestEditsShareATextAndTheirImports(t *testing.T) {
	got, pkg, err := applyEdits(editedFile, []edit{
		{Old: "a()", New: "c()", Imports: []string{"os", "io"}},
		{Old: "a()", New: "x(); a()", Imports: []string{"io"}},
		{Old: "a()", New: "y(); a(); z()"},
	})
	const want = "package p; import \"io\"\nimport \"os\"\nfunc f() { x(); y(); c(); z(); b(); b() }"
	if got != want || pkg != "p" {
		t.Errorf("package %q, text %q, error %v", pkg, got, err)
	}
}

func TestAmbiguousEditsAreRejected(t *testing.T) {
	for want, edits := range map[string][]edit{
		"0 times": {{Old: "c()"}},
		"2 times": {{Old: "b()"}},
		"overlap": {{Old: "{ a", New: "{ x"}, {Old: "a()", New: "y()"}},
	} {
		if _, _, err := applyEdits(editedFile, edits); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: error %v, want %q", edits, err, want)
		}
	}
}

func TestMistakeIsOnInTheSearchAndOffInTheControl(t *testing.T) {
	const name = "commit-waits-for-all-clouds"
	t.Setenv(mistakeVariable, name)
	script := `case $MISTAKE:$args in *--time*) ;; ` + name + `:run*) runs fail ;; :replay*) single pass pass ;; esac`
	if _, r, out := bench(t, script, "--designs", "--run="+name, "--hits=1"); r.Hits != 1 {
		t.Error(out)
	}
}

func TestBinaryWithoutTheMistakeIsRejected(t *testing.T) {
	_, err := newLab(t.Context(), options{lab: fakeLab(t, "")}, []bug{{mistake: "absent"}}, t.TempDir())
	if err == nil || !strings.Contains(err.Error(), "lacks the mistake") {
		t.Errorf("error %v", err)
	}
}
