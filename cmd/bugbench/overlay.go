package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// This file builds a lab that has the designs' mistakes, without changing a source file.

// mistakeVariable is the environment variable that switches one mistake on. Unlike --bug, it is invisible to the search.
const mistakeVariable = "MISTAKE"

// switchFile is added to each edited package. Without inlining, the binary contains the names of its mistakes.
const switchFile = `package %s

import "os"

var chosenMistake = os.Getenv(%q)

//go:noinline
func mistake(name string) bool { return name == chosenMistake }
`

// An edit replaces a text that occurs once in the unedited file. The new text must behave like the old one unless
// mistake("NAME") is true. Several edits may insert at the same text.
type edit struct {
	File, Old, New string
	Imports        []string // are added if the file lacks them
}

// A splice replaces the bytes from..to of a file.
type splice struct {
	from, to int
	text     string
}

// splices returns the changes of an edit. They leave the old text in place if the new text contains it.
func (e edit) splices(text string) ([]splice, error) {
	if n := strings.Count(text, e.Old); n != 1 {
		return nil, fmt.Errorf("%q occurs %d times, and must occur once", e.Old, n)
	}
	from := strings.Index(text, e.Old)
	to := from + len(e.Old)
	if before, after, kept := strings.Cut(e.New, e.Old); kept {
		return []splice{{from, from, before}, {to, to, after}}, nil
	}
	return []splice{{from, to, e.New}}, nil
}

// applyEdits returns the edited text of a Go file, and the name of its package.
func applyEdits(text string, edits []edit) (edited, pkg string, err error) {
	tree, err := parser.ParseFile(token.NewFileSet(), "", text, parser.ImportsOnly)
	if err != nil {
		return "", "", err
	}
	header := int(tree.Name.End() - tree.FileStart)
	var all []splice
	for _, e := range edits {
		splices, err := e.splices(text)
		if err != nil {
			return "", "", err
		}
		all = append(all, splices...)
		for _, path := range e.Imports {
			path = strconv.Quote(path)
			imported := slices.ContainsFunc(tree.Imports, func(i *ast.ImportSpec) bool { return i.Path.Value == path })
			if s := (splice{header, header, "; import " + path}); !imported && !slices.Contains(all, s) {
				all = append(all, s)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b splice) int { return cmp.Or(a.from-b.from, a.to-b.to) })
	done := 0
	for _, s := range all {
		if s.from < done {
			return "", "", fmt.Errorf("two edits overlap at %q", text[s.from:done])
		}
		edited += text[done:s.from] + s.text
		done = s.to
	}
	return edited + text[done:], tree.Name.Name, nil
}

// overlay returns the text of each file that the bugs change or add, by its path in the source tree.
func overlay(source string, bugs []bug) (map[string]string, error) {
	edits := map[string][]edit{}
	for _, b := range bugs {
		for _, e := range b.edits {
			edits[e.File] = append(edits[e.File], e)
		}
	}
	files := map[string]string{}
	for path, list := range edits {
		text, err := os.ReadFile(filepath.Join(source, path))
		if err != nil {
			return nil, err
		}
		edited, pkg, err := applyEdits(string(text), list)
		if err != nil {
			return nil, fmt.Errorf("edit %s: %w", path, err)
		}
		files[path] = edited
		files[filepath.Join(filepath.Dir(path), "mistake_switch.go")] = fmt.Sprintf(switchFile, pkg, mistakeVariable)
	}
	return files, nil
}

// buildLab compiles the lab of a source tree, with the edits of the bugs, into the file binary.
func buildLab(ctx context.Context, source string, bugs []bug, binary string) error {
	files, err := overlay(source, bugs)
	if err != nil {
		return err
	}
	binary, err = filepath.Abs(binary)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "bugbench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	replace := map[string]string{}
	for path, text := range files {
		replace[path] = filepath.Join(scratch, strings.ReplaceAll(path, "/", "-"))
		if err := os.WriteFile(replace[path], []byte(text), 0o600); err != nil {
			return err
		}
	}
	list := filepath.Join(scratch, "overlay.json")
	text, _ := json.Marshal(map[string]any{"Replace": replace}) // strings cannot fail
	if err := os.WriteFile(list, text, 0o600); err != nil {
		return err
	}
	// As in the Makefile. Outside a clone, the binary names no commit.
	commit, _ := exec.CommandContext(ctx, "git", "-C", source, "describe", "--always", "--abbrev=12", "--exclude=*",
		"--dirty=+changes").Output()
	// Before version 1.2.0, the variable was in package cmd. The linker ignores a name that does not exist.
	const ldflags = "-ldflags=-s -w -X faultlab/cmd/internal/cli.commit=%[1]s -X faultlab/cmd.commit=%[1]s"
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=false",
		fmt.Sprintf(ldflags, strings.TrimSpace(string(commit))),
		"-overlay", list, "-o", binary, "./cmd/lab")
	cmd.Dir = source
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build lab in %s: %w\n%s", source, err, out)
	}
	return nil
}
