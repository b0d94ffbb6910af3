package main

import (
	"bytes"
	"flag"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// This file holds the manual, README.md and docs, to the program. What its blocks say in "sh" is run, in a clone of its own
// for each page; what they show in "console" is what the program prints; examples in Go are those of tests; tables are
// written by lab tables, or have a check of their own below.

var rewrite = flag.Bool("rewrite", false, "write outputs and examples of the manual anew")

const root = "../.."

// pages are the manual, by path from the root.
func pages(t *testing.T) []string {
	t.Helper()
	found, err := filepath.Glob(root + "/docs/*/*.md")
	if err != nil || len(found) == 0 {
		t.Fatal(found, err)
	}
	all := []string{"README.md"}
	for _, path := range found {
		all = append(all, strings.TrimPrefix(filepath.ToSlash(path), root+"/"))
	}
	return all
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// A block is a piece of a page between fences.
type block struct {
	kind string // "sh", "sh docker", "console", ...
	text string
	at   int // where the text begins in the page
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

// bin is the folder of a program built from these files, for all tests.
var bin string

func TestMain(m *testing.M) {
	status := m.Run()
	os.RemoveAll(bin)
	os.Exit(status)
}

// program returns the path of lab, which it builds the first time.
func program(t *testing.T) string {
	t.Helper()
	if bin == "" {
		var err error
		if bin, err = os.MkdirTemp("", "manual-"); err != nil {
			t.Fatal(err)
		}
		build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-o", bin+"/lab", ".")
		build.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	return bin + "/lab"
}

// A lectern is where the commands of the manual are run: a repository with the files as they are now.
type lectern struct{ repository string }

func newLectern(t *testing.T) lectern {
	t.Helper()
	for _, tool := range []string{"git", "bash", "make"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("the commands of the manual were NOT run: ", err)
		}
	}
	program(t)
	l := lectern{t.TempDir()}
	do := func(dir, command string) {
		c := exec.Command("bash", "-euo", "pipefail", "-c", command)
		c.Dir, c.Env = dir, append(os.Environ(), "TO="+l.repository)
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
	do(root, `git ls-files -z --cached --others --exclude-standard | while IFS= read -r -d '' f; do if [ -e "$f" ]; then printf '%s\0' "$f"; fi; done | tar -c --null -T - | tar -x -C "$TO"`)
	do(l.repository, `git init -q . && git add -A && git -c user.name=x -c user.email=x@localhost commit -qm "The files as they are"`)
	return l
}

// What commands stand for here. Those that take many minutes are only looked up: CI runs the tests by themselves, and builds
// for other systems. A run may be unknown, since the short ones of the manual see little. A package is installed below HOME.
const stage = `set -euo pipefail
make() {
	case " $* " in
	*" test"* | *" quick "* | *" lint "* | *" bench"* | *" mutants "*) command make -n "$@" >/dev/null ;;
	*" package "*) command make "$@" CROSS= ;;
	*) command make "$@" ;;
	esac
}
sudo() {
	mkdir -p "$HOME/.local/var/lib/dpkg/info" "$HOME/.local/var/lib/dpkg/updates"
	touch "$HOME/.local/var/lib/dpkg/status"
	command "$1" --force-not-root --force-script-chrootless --root="$HOME/.local" "${@:2}"
}
judged() { "$@" || [ $? = 2 ]; }
`

var (
	labCommand = regexp.MustCompile(`(?m)^((?:\./)?lab |docker run )`)
	endsWith   = regexp.MustCompile(`(?m)^(.*?) +# exit status (\d+)$`)
)

// script is a block as bash runs it here.
func script(text, repository string) string {
	text = strings.ReplaceAll(text, " URL ", " file://"+repository+" ")
	text = endsWith.ReplaceAllString(text, "status=0; $1 || status=$$?; [ $$status = $2 ]")
	return stage + labCommand.ReplaceAllString(text, "judged $1")
}

func (l lectern) run(t *testing.T, dir, home, text string) string {
	t.Helper()
	c := exec.Command("bash", "-c", script(text, l.repository))
	c.Dir = dir
	c.Env = append(os.Environ(), "HOME="+home, "PATH="+strings.Join([]string{home + "/.local/bin", home + "/.local/usr/bin", bin, os.Getenv("PATH")}, ":"))
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOPATH"} { // which else would be below HOME
		value, err := exec.Command("go", "env", name).Output()
		if err != nil {
			t.Fatal(err)
		}
		c.Env = append(c.Env, name+"="+strings.TrimSpace(string(value)))
	}
	var out, errors bytes.Buffer
	c.Stdout, c.Stderr = &out, &errors
	if err := c.Run(); err != nil {
		t.Errorf("%v of\n%s\n%s%s", err, text, tail(out.String()), tail(errors.String()))
	}
	return out.String()
}

func tail(text string) string { return text[max(0, len(text)-2000):] }

func TestManualsCommandsDoWhatItSays(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs all commands of the manual")
	}
	l := newLectern(t)
	docker := os.Getenv("LAB_DOCKER") != ""
	if docker {
		// The manual's clients import drivers that Debian's Python has, and another python3 on PATH may lack.
		if err := os.Symlink("/usr/bin/python3", bin+"/python3"); err != nil && !os.IsExist(err) {
			t.Fatal(err)
		}
		before := images(t)
		t.Cleanup(func() {
			for _, name := range images(t) {
				if manualsImage.MatchString(name) && !slices.Contains(before, name) {
					if out, err := exec.Command("docker", "image", "rm", "--force", name).CombinedOutput(); err != nil {
						t.Errorf("%s stays: %v: %s", name, err, out)
					}
				}
			}
		})
	}
	for _, page := range pages(t) {
		text := read(t, page)
		all := blocks(text)
		if !slices.ContainsFunc(all, func(b block) bool { return b.kind == "sh" || b.kind == "sh docker" || b.kind == "console" }) {
			continue
		}
		t.Run(page, func(t *testing.T) {
			home, dir := t.TempDir(), filepath.Join(t.TempDir(), "clone")
			if out, err := exec.Command("git", "clone", "-q", l.repository, dir).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			shown := map[int]string{}
			for _, b := range all {
				switch {
				case b.kind == "sh docker" && !docker:
					t.Logf("not run without LAB_DOCKER:\n%s", b.text)
				case b.kind == "sh", b.kind == "sh docker":
					l.run(t, dir, home, b.text)
				case b.kind == "console":
					line, told, _ := strings.Cut(b.text, "\n")
					command, is := strings.CutPrefix(line, "$ ")
					if !is {
						t.Errorf("%q begins with no command", line)
						continue
					}
					out := l.run(t, dir, home, command)
					switch {
					case *rewrite:
						shown[b.at] = line + "\n" + again(told, out)
					case !tells(told, out):
						t.Errorf("%s prints other words than the page says (make docs writes them anew):\n%s", command, out)
					}
				}
			}
			for _, b := range slices.Backward(all) {
				if is, ok := shown[b.at]; ok {
					text = text[:b.at] + is + text[b.at+len(b.text):]
				}
			}
			if *rewrite {
				keep(t, page, text)
			}
		})
	}
}

// manualsImage is an image that commands of the manual make.
var manualsImage = regexp.MustCompile(`^(keeper:|redis-local:|faultlab/lab:|faultlab/node:latest$)`)

// images are the names of all images on the engine.
func images(t *testing.T) []string {
	t.Helper()
	out, err := exec.Command("docker", "images", "--format", "{{.Repository}}:{{.Tag}}").Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(out))
}

func keep(t *testing.T, page, text string) {
	t.Helper()
	if text == read(t, page) {
		return
	}
	if err := os.WriteFile(filepath.Join(root, page), []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
}

// more stands for lines that a page does not show.
const more = "...\n"

// tells says that an output has what is told of it, in the same order. Numbers may differ, since they do with every change
// of a design; and so lines may be broken elsewhere.
func tells(told, out string) bool {
	plain := func(text string) string {
		return strings.Join(strings.Fields(regexp.MustCompile(`\d[\d.]*`).ReplaceAllString(text, "0")), " ")
	}
	out = plain(out)
	for i, part := range strings.Split(told, more) {
		at := strings.Index(out, plain(part))
		if at < 0 || i == 0 && at > 0 {
			return false
		}
		out = out[at+len(plain(part)):]
	}
	return strings.HasSuffix(told, more) || out == ""
}

// again is what is told of an output, with as many of its first lines and of its last.
func again(told, out string) string {
	head, foot, cut := strings.Cut(told, more)
	if !cut {
		return out
	}
	lines := strings.SplitAfter(out, "\n")
	n, m := strings.Count(head, "\n"), strings.Count(foot, "\n")+1 // what follows the last end of line is empty
	return strings.Join(lines[:n], "") + more + strings.Join(lines[len(lines)-m:], "")
}

func TestAnOutputIsComparedByItsWords(t *testing.T) {
	const out = "a 12 b\nc\nd 3.5 e\nf\n"
	for told, want := range map[string]bool{
		"a 9 b\nc\nd 1 e\nf\n": true, "a 9\nb c\n...\nf\n": true, "a 9 b\n...\n": true,
		"a 9 b\n": false, "c\n...\nf\n": false, "a 9 b\n...\nx\n": false, "a 9 b\n...\nc\n": false,
	} {
		if tells(told, out) != want {
			t.Errorf("%q: %v", told, !want)
		}
	}
	if got := again("x\n...\ny\n", out); got != "a 12 b\n...\nf\n" {
		t.Errorf("%q", got)
	}
}

var example = regexp.MustCompile(`(?s)(<!-- example (\S+) (\S+) -->\n).*?(<!-- /example -->)`)

func TestManualsExamplesAreThoseOfTests(t *testing.T) {
	for _, page := range pages(t) {
		text := read(t, page)
		is := example.ReplaceAllStringFunc(text, func(found string) string {
			part := example.FindStringSubmatch(found)
			return part[1] + "\n```go\n" + function(t, part[2], part[3]) + "```\n\n" + part[4]
		})
		switch {
		case *rewrite:
			keep(t, page, is)
		case is != text:
			t.Errorf("%s has an example that is not the test's: make docs", page)
		}
	}
}

// function is the source of a function without its comment.
func function(t *testing.T, path, name string) string {
	t.Helper()
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, path, read(t, path), parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Name.Name == name {
			source := read(t, path)[set.Position(f.Pos()).Offset:set.Position(f.End()).Offset]
			text, err := format.Source([]byte(source))
			if err != nil {
				t.Fatal(err)
			}
			return string(text) + "\n"
		}
	}
	t.Fatalf("%s has no %s", path, name)
	return ""
}

// words are commands in the middle of a sentence: they are not run, but must exist.
var words = regexp.MustCompile("`((?:\\./)?lab [^`]+|make [^`]+|go test [^`]+)`")

func TestManualNamesNoCommandThatIsNotThere(t *testing.T) {
	help := map[string]string{}
	targets := read(t, "Makefile")
	for _, page := range pages(t) {
		for _, found := range words.FindAllStringSubmatch(read(t, page), -1) {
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
				if name == "COMMAND" || strings.HasPrefix(name, "-") {
					continue
				}
				if help[name] == "" {
					out, err := exec.Command(program(t), name, "--help").CombinedOutput()
					if err != nil || !bytes.Contains(out, []byte("lab "+name)) {
						t.Errorf("%s: %s: there is no command %s", page, found[1], name)
					}
					help[name] = string(out)
				}
				for _, word := range command[2:] {
					if f, _, _ := strings.Cut(word, "="); strings.HasPrefix(f, "--") && len(f) > 2 && !strings.Contains(help[name], f+" ") {
						t.Errorf("%s: %s: there is no flag %s", page, found[1], f)
					}
				}
			}
		}
	}
}

// untestable says why a go test command would find nothing to do.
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
			for _, f := range regexp.MustCompile(`(?m)^func (?:Test|Benchmark)(\w*)\(`).FindAllStringSubmatch(string(text), -1) {
				found = found || pattern.MatchString("Benchmark"+f[1])
			}
		}
		if !found {
			return fmt.Sprintf("%s has no test or benchmark %q", folder, named)
		}
	}
	return ""
}
