package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.*)$`)
	odd     = regexp.MustCompile("[^a-z0-9 _-]")
)

func TestManualsLinksResolve(t *testing.T) {
	for _, page := range append(allPages(t), glob(t, "labs/examples/*/README.md", "labs/examples/*/reports/*.md")...) {
		for _, found := range link.FindAllStringSubmatch(read(t, page), -1) {
			to, anchor, _ := strings.Cut(found[1], "#")
			if strings.Contains(to, "://") {
				continue
			}
			target := page
			if to != "" {
				target = path.Join(path.Dir(page), to)
			}
			if _, err := os.Stat(filepath.Join(root, target)); err != nil {
				t.Errorf("%s: there is no %s", page, target)
				continue
			}
			if anchor == "" {
				continue
			}
			if !slices.ContainsFunc(heading.FindAllStringSubmatch(read(t, target), -1), func(h []string) bool {
				return strings.ReplaceAll(odd.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-") == anchor
			}) {
				t.Errorf("%s: %s has no heading #%s", page, target, anchor)
			}
		}
	}
}

func TestManualsIndexListsEveryPage(t *testing.T) {
	index := read(t, "docs/README.md")
	for _, page := range glob(t, "docs/*/*.md") {
		if !strings.Contains(index, "]("+strings.TrimPrefix(page, "docs/")+")") {
			t.Errorf("docs/README.md has no link to %s", page)
		}
	}
}

func TestManualsPicturesAreMadeByTheMakefile(t *testing.T) {
	picture := regexp.MustCompile(`!\[[^]]*\]\(([^)]+)\)`)
	for _, page := range allPages(t) {
		for _, found := range picture.FindAllStringSubmatch(read(t, page), -1) {
			file, makefile := path.Join(path.Dir(page), found[1]), read(t, "Makefile")
			if !strings.Contains(makefile, "--screenshot="+file) && !strings.Contains(makefile, "--plot "+file) {
				t.Errorf("%s: make picture does not write %s", page, file)
			}
		}
	}
}

// inlineCommand matches a command in a sentence or a table. Such commands are not run, but they and their flags must exist.
var inlineCommand = regexp.MustCompile("`((?:\\./)?lab [^`]+|make [^`]+|go test [^`]+)`")

// shownCommand matches a command in a text block, such as a server that runs until it is interrupted.
var shownCommand = regexp.MustCompile(`(?m)^(?:\$ )?((?:\./)?lab [a-z].*)$`)

// mentionedCommands returns the matches of the commands that a page shows outside its runnable blocks.
func mentionedCommands(page string) [][]string {
	all := inlineCommand.FindAllStringSubmatch(page, -1)
	for _, b := range blocks(page) {
		if b.kind == "text" {
			all = append(all, shownCommand.FindAllStringSubmatch(b.text, -1)...)
		}
	}
	return all
}

func TestManualNamesOnlyExistingCommands(t *testing.T) {
	help := map[string]string{}
	targets := read(t, "Makefile") + read(t, ".ci/suites.mk")
	for _, page := range allPages(t) {
		for _, found := range mentionedCommands(read(t, page)) {
			command := strings.Fields(strings.TrimPrefix(found[1], "./"))
			switch command[0] {
			case "make":
				if !regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(command[1]) + `:`).MatchString(targets) {
					t.Errorf("%s: %s: the Makefile has no such target", page, found[1])
				}
			case "go":
				if why := untestable(command); why != "" {
					t.Errorf("%s: %s: %s", page, found[1], why)
				}
			default:
				name := command[1]
				if name == "help" && len(command) > 2 && command[2] != "COMMAND" {
					if err := exec.Command(program(t), command[1:]...).Run(); err != nil {
						t.Errorf("%s: %s: there is no such help topic", page, found[1])
					}
				}
				if name == "COMMAND" || strings.HasPrefix(name, "-") {
					continue
				}
				if (name == "go" || name == "inspect") && len(command) > 2 && command[2] != "--help" {
					name += " " + command[2]
				}
				if help[name] == "" {
					out, err := exec.Command(program(t), strings.Fields("help "+name)...).CombinedOutput()
					if err != nil || !bytes.Contains(out, []byte("lab "+name)) {
						t.Errorf("%s: %s: there is no command %s", page, found[1], name)
					}
					help[name] = string(out)
				}
				for _, word := range command[2:] {
					if word == "--" {
						break // the rest is for the user's program
					}
					if f, _, _ := strings.Cut(word, "="); strings.HasPrefix(f, "--") && len(f) > 2 && !strings.Contains(help[name], f+" ") {
						t.Errorf("%s: %s: there is no flag %s", page, found[1], f)
					}
				}
			}
		}
	}
}

// untestable returns the reason why a go test command would run nothing, or "".
func untestable(command []string) string {
	var folders []string
	named := ""
	for i, word := range command {
		word = strings.Trim(word, "'")
		switch {
		case strings.HasPrefix(word, "./"):
			folders = append(folders, word)
		case i > 0 && (command[i-1] == "-bench" || command[i-1] == "-run") && word != "^$":
			named = word
		}
	}
	pattern, err := regexp.Compile(strings.ReplaceAll(named, "/", "|"))
	if err != nil {
		return err.Error()
	}
	for _, folder := range folders {
		tests, _ := filepath.Glob(filepath.Join(root, folder, "*_test.go"))
		found := false
		for _, path := range tests {
			text, _ := os.ReadFile(path)
			for _, f := range regexp.MustCompile(`(?m)^func (Test|Benchmark|Example)(\w*)\(`).FindAllStringSubmatch(string(text), -1) {
				found = found || pattern.MatchString(f[1]+f[2])
			}
		}
		if !found {
			return fmt.Sprintf("%s has no test or benchmark %q", folder, named)
		}
	}
	return ""
}
