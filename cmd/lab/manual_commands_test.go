package main

import (
	"bytes"
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A snapshot is a git repository with the current working tree. The commands of each page run in a clone of it.
type snapshot struct{ repository string }

func newSnapshot(t *testing.T) snapshot {
	t.Helper()
	for _, tool := range []string{"git", "bash", "make"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("the commands of the manual were NOT run: ", err)
		}
	}
	program(t)
	l := snapshot{t.TempDir()}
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

// prelude runs before each block. It only dry-runs the make targets that take many minutes.
// It installs Debian packages below HOME. The commit's hash always gives seed 1, because a few fresh seeds may be unknown.
const prelude = `set -euo pipefail
make() {
	case " $* " in
	*" test"* | *" quick "* | *" lint "* | *" bench"* | *" mutants "* | *" generate "* | *" track-record "*) command make -n "$@" >/dev/null ;;
	*" package "*) command make "$@" CROSS= ;;
	*) command make "$@" ;;
	esac
}
git() {
	if [ "$*" = "rev-parse HEAD" ]; then echo 0000001abcdefabcdefabcdefabcdefabcdefabc; else command git "$@"; fi
}
sudo() {
	mkdir -p "$HOME/.local/var/lib/dpkg/info" "$HOME/.local/var/lib/dpkg/updates"
	touch "$HOME/.local/var/lib/dpkg/status"
	command "$1" --force-not-root --force-script-chrootless --root="$HOME/.local" "${@:2}"
}
`

var (
	timestamp  = regexp.MustCompile(`\d{8}T\d{6}Z`)           // in the name of a run folder
	sameSecond = regexp.MustCompile(`(\d{8}T\d{6}Z-\d+)-\d+`) // the name of a further run of that seed in that second
	endsWith   = regexp.MustCompile(`(?m)^(.*?) +# exit status (\d+)$`)
)

// script returns the bash script that runs a block.
// Each command must exit with the status in its comment, or else with 0.
func script(text string) string {
	return prelude + endsWith.ReplaceAllString(text, "status=0; $1 || status=$$?; [ $$status = $2 ]")
}

func TestManualsScriptsRequireTheExactStatus(t *testing.T) {
	for line, want := range map[string]bool{
		"lab 0": true, "lab 1": false, "lab 2": false,
		"lab 2  # exit status 2": true, "lab 2  # exit status 1": false, "lab 0  # exit status 1": false,
	} {
		err := exec.Command("bash", "-c", script("lab() { return $1; }\n"+line+"\ntrue\n")).Run()
		if (err == nil) != want {
			t.Errorf("%s: error %v, want success %t", line, err, want)
		}
	}
}

// runBlock runs the commands of a block in dir, and returns their standard output.
func runBlock(t *testing.T, dir, home, text string) string {
	t.Helper()
	c := exec.Command("bash", "-c", script(text))
	c.Dir = dir
	c.Env = append(os.Environ(), "HOME="+home, "PATH="+strings.Join([]string{home + "/.local/bin", home + "/.local/usr/bin", bin, os.Getenv("PATH")}, ":"))
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOPATH"} { // by default these depend on HOME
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

func TestManualsCommandsBehaveAsDocumented(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs all commands of the manual")
	}
	l := newSnapshot(t)
	docker := os.Getenv("LAB_DOCKER") != ""
	if docker {
		// The manual's clients import drivers that Debian's Python has, and another python3 on PATH may lack.
		if err := os.Symlink("/usr/bin/python3", bin+"/python3"); err != nil && !os.IsExist(err) {
			t.Fatal(err)
		}
		before := images(t)
		t.Cleanup(func() {
			for _, name := range images(t) {
				if manualsImage.MatchString(name) && !serversImage.MatchString(name) && !slices.Contains(before, name) {
					if out, err := exec.Command("docker", "image", "rm", "--force", name).CombinedOutput(); err != nil {
						t.Errorf("%s stays: %v: %s", name, err, out)
					}
				}
			}
		})
	}
	for _, page := range allPages(t) {
		text := read(t, page)
		all := blocks(text)
		if !slices.ContainsFunc(all, func(b block) bool {
			if *rewrite { // which only updates outputs
				return b.kind == "console" || b.kind == "console docker" && docker
			}
			return slices.Contains([]string{"console", "console docker", "sh", "sh docker"}, b.kind)
		}) {
			continue
		}
		t.Run(page, func(t *testing.T) {
			home, dir := t.TempDir(), filepath.Join(t.TempDir(), "clone")
			if out, err := exec.Command("git", "clone", "-q", l.repository, dir).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			if page == tutorialPage {
				addTutorialDesign(t, dir)
			}
			shown := map[int]string{}
			for _, b := range all {
				switch {
				case strings.HasSuffix(b.kind, " docker") && !docker:
					t.Logf("not run without LAB_DOCKER:\n%s", b.text)
				case b.kind == "sh", b.kind == "sh docker":
					runBlock(t, dir, home, b.text)
				case b.kind == "console", b.kind == "console docker":
					line, excerpt, _ := strings.Cut(b.text, "\n")
					command, is := strings.CutPrefix(line, "$ ")
					if !is {
						t.Errorf("%q does not start with a command", line)
						continue
					}
					out := sameSecond.ReplaceAllString(runBlock(t, dir, home, command), "$1")
					if *rewrite {
						now := newExcerpt(excerpt, out)
						if timestamp.ReplaceAllString(now, "") != timestamp.ReplaceAllString(excerpt, "") {
							shown[b.at] = line + "\n" + now
						}
						excerpt = now
					}
					if !matchesExcerpt(excerpt, out) {
						t.Errorf("%s does not print what the page shows (make docs updates the numbers, and the text "+
							"of blocks with at most one gap):\n%s", command, out)
					}
				}
			}
			for _, b := range slices.Backward(all) {
				if is, ok := shown[b.at]; ok {
					text = text[:b.at] + is + text[b.at+len(b.text):]
				}
			}
			if *rewrite {
				updatePage(t, page, text)
			}
		})
	}
}

// manualsImage matches the images that the manual's commands build.
var manualsImage = regexp.MustCompile(`^(keeper:|[a-z-]+-(local|standin):|faultlab/compose:|faultlab/lab:|faultlab/node:latest$)`)

// serversImage matches the images of make test-servers, which .ci/long runs at the same time.
var serversImage = regexp.MustCompile(`^(haproxy|mariadb|rabbitmq)-standin:`)

// images returns the names of all images on the engine.
func images(t *testing.T) []string {
	t.Helper()
	out, err := exec.Command("docker", "images", "--format", "{{.Repository}}:{{.Tag}}").Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(out))
}

// updatePage writes a page if its text has changed.
func updatePage(t *testing.T, page, text string) {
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

var figure = regexp.MustCompile(`\d[\d.]*`)

// withoutNumbers returns a text without its numbers and line breaks, which change with every change of a design.
func withoutNumbers(text string) string {
	return strings.Join(strings.Fields(figure.ReplaceAllString(text, "0")), " ")
}

// matchesExcerpt reports whether out contains the parts of the excerpt in order, apart from numbers and line breaks.
func matchesExcerpt(excerpt, out string) bool {
	out = withoutNumbers(out)
	for i, part := range strings.Split(excerpt, more) {
		at := strings.Index(out, withoutNumbers(part))
		if at < 0 || i == 0 && at > 0 {
			return false
		}
		out = out[at+len(withoutNumbers(part)):]
	}
	return strings.HasSuffix(excerpt, more) || out == ""
}

// newExcerpt returns as many of the first and last lines of out as the old excerpt has. If the excerpt has several gaps, an
// author has chosen its lines, and only their numbers change.
func newExcerpt(excerpt, out string) string {
	if strings.Count(excerpt, more) > 1 {
		return withCurrentNumbers(excerpt, out)
	}
	head, foot, cut := strings.Cut(excerpt, more)
	if !cut {
		return out
	}
	lines := strings.SplitAfter(out, "\n")
	n, m := strings.Count(head, "\n"), strings.Count(foot, "\n")+1 // the last element of lines is empty
	return strings.Join(lines[:n], "") + more + strings.Join(lines[len(lines)-m:], "")
}

// withCurrentNumbers replaces each part of an excerpt with the next lines of out that differ only in numbers. It keeps a
// part that out has exactly, or does not have.
func withCurrentNumbers(excerpt, out string) string {
	parts := strings.Split(excerpt, more)
	for i, part := range parts {
		if !strings.Contains("\n"+out, "\n"+part) {
			parts[i] = cmp.Or(similarLines(part, out), part)
		}
		if _, rest, found := strings.Cut(out, parts[i]); found {
			out = rest
		}
	}
	return strings.Join(parts, more)
}

// similarLines returns the first consecutive lines of out that differ from part only in numbers and line breaks, or "".
func similarLines(part, out string) string {
	lines, want := strings.SplitAfter(out, "\n"), withoutNumbers(part)
	for first := range lines {
		text := ""
		for _, line := range lines[first:] {
			text += line
			if withoutNumbers(text) == want {
				return text
			}
			if withoutNumbers(text) == "" || !strings.HasPrefix(want, withoutNumbers(text)) {
				break
			}
		}
	}
	return ""
}

func TestOutputComparisonIgnoresNumbersAndWrapping(t *testing.T) {
	const out = "a 12 b\nc\nd 3.5 e\nf\n"
	for excerpt, want := range map[string]bool{
		"a 9 b\nc\nd 1 e\nf\n": true, "a 9\nb c\n...\nf\n": true, "a 9 b\n...\n": true,
		"a 9 b\n": false, "c\n...\nf\n": false, "a 9 b\n...\nx\n": false, "a 9 b\n...\nc\n": false,
	} {
		if matchesExcerpt(excerpt, out) != want {
			t.Errorf("%q: %v", excerpt, !want)
		}
	}
	for excerpt, want := range map[string]string{
		"x\n...\ny\n":                    "a 12 b\n...\nf\n",
		"a 9 b\n...\nc d 1\ne\n...\nf\n": "a 12 b\n...\nc\nd 3.5 e\n...\nf\n",
		"...\nx 1\n...\nd 1 e\n...\n":    "...\nx 1\n...\nd 3.5 e\n...\n",
	} {
		if got := newExcerpt(excerpt, out); got != want {
			t.Errorf("newExcerpt(%q) = %q, want %q", excerpt, got, want)
		}
	}
}

// A block of another kind looks the same to a reader, but no test would run it.
func TestManualsShellBlocksHaveRunnableKind(t *testing.T) {
	for _, page := range allPages(t) {
		for _, b := range blocks(read(t, page)) {
			if b.kind == "bash" || b.kind == "shell" {
				t.Errorf("%s: mark this block as sh, or as sh docker:\n%s", page, b.text)
			}
		}
	}
}
