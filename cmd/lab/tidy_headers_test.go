package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// This file keeps new side effects out of the headers of if statements. Old ones may stay.

// allowanceFile has the highest allowed number of such headers in each package. The flag -rewrite lowers the numbers.
const allowanceFile = "testdata/if_headers.txt"

// sideEffects returns, by package, the positions of the if statements whose header has a statement other than a declaration.
func sideEffects(t *testing.T, files []file) map[string][]string {
	found, set := map[string][]string{}, token.NewFileSet()
	for _, f := range files {
		tree, err := parser.ParseFile(set, f.name, f.text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(tree) {
			s, ok := n.(*ast.IfStmt)
			if !ok || s.Init == nil {
				continue
			}
			if assignment, ok := s.Init.(*ast.AssignStmt); !ok || assignment.Tok != token.DEFINE {
				folder := path.Dir(f.name)
				found[folder] = append(found[folder], fmt.Sprintf("%s:%d", f.name, set.Position(s.Pos()).Line))
			}
		}
	}
	return found
}

// ratchet returns one sentence for each package that exceeds its allowance, and the allowances without unused room.
func ratchet(allowances string, found map[string][]string) (breaches []string, lowered string) {
	allowed := map[string]int{}
	for line := range strings.Lines(allowances) {
		var folder string
		var n int
		fmt.Sscan(line, &folder, &n) // an invalid line allows nothing
		allowed[folder] = n
	}
	for _, folder := range slices.Sorted(maps.Keys(found)) {
		places := found[folder]
		if len(places) > allowed[folder] {
			breaches = append(breaches, fmt.Sprintf("%s may have %d side effects in if headers, and has %d; "+
				"move the new ones before their if: %s", folder, allowed[folder], len(places), strings.Join(places, " ")))
		}
		if n := min(len(places), allowed[folder]); n > 0 {
			lowered += fmt.Sprintln(folder, n)
		}
	}
	return breaches, lowered
}

func TestIfHeadersGetNoNewSideEffects(t *testing.T) {
	text, err := os.ReadFile(allowanceFile)
	if err != nil {
		t.Fatal(err)
	}
	allowances := strings.ReplaceAll(string(text), "\r\n", "\n")
	breaches, lowered := ratchet(allowances, sideEffects(t, house(t)))
	for _, breach := range breaches {
		t.Error(breach)
	}
	if *rewrite && lowered != allowances {
		if err := os.WriteFile(allowanceFile, []byte(lowered), 0o666); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSideEffectsInIfHeadersAreDetected(t *testing.T) {
	for header, want := range map[string]int{
		"ok": 0, "err := f(); err != nil": 0, "x, ok := m[k]; ok": 0,
		"err = f(); err != nil": 1, "s.n += 2; ok": 1, "n++; ok": 1, "n--; ok": 1, "f(); ok": 1, "c <- 1; ok": 1,
		"ok {} else if n++; ok": 1,
	} {
		source := file{"checker/c.go", "package checker\nfunc f() { if " + header + " {} }"}
		if got := sideEffects(t, []file{source})["checker"]; len(got) != want {
			t.Errorf("if %s: found %q, want %d", header, got, want)
		}
	}
}

func TestAllowancesOfIfHeadersOnlyFall(t *testing.T) {
	breaches, lowered := ratchet("fell 3\ngone 1\nrose 1\nsame 1\n", map[string][]string{
		"fell": {"f.go:1"}, "new": {"n.go:1"}, "rose": {"r.go:1", "r.go:2"}, "same": {"s.go:1"},
	})
	want := []string{
		"new may have 0 side effects in if headers, and has 1; move the new ones before their if: n.go:1",
		"rose may have 1 side effects in if headers, and has 2; move the new ones before their if: r.go:1 r.go:2",
	}
	if !slices.Equal(breaches, want) || lowered != "fell 1\nrose 1\nsame 1\n" {
		t.Errorf("got the breaches %q and the allowances %q", breaches, lowered)
	}
}
