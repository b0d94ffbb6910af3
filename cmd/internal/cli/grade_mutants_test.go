//go:build linux && (amd64 || arm64)

package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"faultlab/cmd/internal/grading"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/maelstrom"
)

const mutatedAssignment = `format: 1
name: a
lab: echo
nodes: 1
time: 3s
budget: 1h
seeds: {public: [1]}
tasks: [{name: calm, nemesis: none, points: {E1: 5}}]
build:
  - {when: main.go, kit: [go.mod, node.go], run: [lab, build, -o, node, .], program: [node], time: 1h}
  - {when: main.py, program: [python3, main.py]}
`

const mutatedSolution = `package main
import "log"
var starts int
func echo(m Message) (Body, error) { return Body{"type": "echo_ok", "echo": m.Body["echo"]}, nil }
func main() {
	n, handler := NewNode(), echo
	starts++
	n.Handle("echo", handler) // does not compile without this line
	log.Print("started")
	n.Run()
}`

func TestBuildMutantsThatKeepFullPointsAreListed(t *testing.T) {
	files := map[string]string{"a.yaml": mutatedAssignment, "main.go": mutatedSolution, "main.py": ""}
	for _, name := range []string{"go.mod", "node.go"} {
		files[name] = fileText(t, "../../../labs/maelstrom/start/go", name)
	}
	t.Chdir(t.TempDir())
	t.Setenv(nodeArgs, "typed") // this executable serves as lab build
	for name, text := range files {
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	check := func(flags string, want int, text string) string {
		t.Helper()
		args := strings.Fields("grade a.yaml --check --submission " + flags)
		status, out, errs := labOf(t, t.Context(), maelstrom.EchoLab(), terminal.Screen{Width: 200}, args...)
		if status != want || !strings.Contains(errs, text) {
			t.Fatalf("%s: status %d, want %d and %q\n%s%s", flags, status, want, text, out, errs)
		}
		return out
	}
	check("main.go --mutants 9", Usage, "--trust")
	check("main.go --trust --mutants 0", Usage, "at least 1")
	check("main.go --trust --mutants 9 --format junit", Usage, "text or json")
	check("main.py --trust --mutants 9", Usage, "only Go")
	out := check("main.go --trust --mutants 9 --format json", Held, "check passed")

	var s grading.Strength
	var text strings.Builder
	if err := errors.Join(json.Unmarshal([]byte(out), &s), s.Print(&text, terminal.Screen{Width: 80}, false)); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, m := range s.Mutants {
		got = append(got, fmt.Sprintf("%s:%d %s", m.File, m.Line, m.Outcome))
	}
	if !slices.Equal(got, []string{"main.go:7 survived", "main.go:10 caught"}) {
		t.Errorf("the mutants are %q", got)
	}
	const want = "\nmain.go:7: survived\n  before: starts++\n  after:  (dropped)\n\n" +
		"2 mutants of 3 sites: 1 lost points, 1 kept full points, 0 got no grade\n"
	if text.String() != want {
		t.Errorf("the text is\n%s", &text)
	}
}
