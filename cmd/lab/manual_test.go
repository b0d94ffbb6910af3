package main

import (
	"flag"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The manual_*_test.go files check the manual against the program. This file finds and parses the pages.

var rewrite = flag.Bool("rewrite", false, "regenerate the outputs and examples of the manual")

const root = "../.."

// glob returns the files that match the patterns, as paths from the root. Each pattern must match a file.
func glob(t *testing.T, patterns ...string) (all []string) {
	t.Helper()
	for _, pattern := range patterns {
		found, err := fs.Glob(os.DirFS(root), pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("no file matches %s: %v", pattern, err)
		}
		all = append(all, found...)
	}
	return all
}

// pages returns the README and the pages under docs.
func pages(t *testing.T) []string { return glob(t, "README.md", "docs/README.md", "docs/*/*.md") }

// allPages returns the pages, and the Markdown files beside the code.
func allPages(t *testing.T) []string {
	return append(pages(t), glob(t, "cmd/README.md", "labs/README.md", "nodes/README.md", "labs/*/*.md", "labs/designs/*/*.md")...)
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestManualsREADMEStaysWithinItsWordLimit(t *testing.T) {
	const readmeLimit = 850
	if n := len(strings.Fields(read(t, "README.md"))); n > readmeLimit { // as wc -w counts them
		t.Errorf("README.md has %d words, and may have %d", n, readmeLimit)
	}
}

// The path is the list of pages in the index's section "Start".
func TestManualsStartingPathStaysWithinItsWordLimit(t *testing.T) {
	const pathLimit = 6500
	_, section, _ := strings.Cut(read(t, "docs/README.md"), "\n## Start\n")
	section, _, _ = strings.Cut(section, "\n## ")
	words := 0
	for _, found := range link.FindAllStringSubmatch(section, -1) {
		page, _, _ := strings.Cut(found[1], "#")
		words += len(strings.Fields(read(t, "docs/"+page)))
	}
	t.Logf("the path has %d words", words)
	if words == 0 || words > pathLimit {
		t.Errorf("the pages under Start in docs/README.md have %d words, want 1 to %d", words, pathLimit)
	}
}

// A block is a fenced code block.
type block struct {
	kind string // "sh", "sh docker", "console", ...
	text string
	at   int // the offset of the text in the page
}

func blocks(page string) (all []block) {
	at, open := 0, -1
	var b block
	for _, line := range strings.SplitAfter(page, "\n") {
		at += len(line)
		kind, fence := strings.CutPrefix(strings.TrimSpace(line), "```")
		switch {
		case !fence:
		case open < 0:
			open, b = at, block{kind: kind, at: at}
		default:
			b.text = page[open : at-len(line)]
			all, open = append(all, b), -1
		}
	}
	return all
}

// bin is the folder of the lab binary that all tests share.
var bin string

func TestMain(m *testing.M) {
	os.Setenv("DPKG_DEB_COMPRESSOR_LEVEL", "1") // at the default level, each .deb of lab takes half a minute
	status := m.Run()
	os.RemoveAll(bin)
	os.Exit(status)
}

// program returns the path of lab, which it builds the first time.
func program(t testing.TB) string {
	t.Helper()
	if bin == "" {
		var err error
		if bin, err = os.MkdirTemp("", "manual-"); err != nil {
			t.Fatal(err)
		}
		build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", bin+"/lab", ".")
		build.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	return bin + "/lab"
}
