package cli

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/store"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/labs/tools/campaign"
)

func TestPartsOfSetMergeIntoWholeSet(t *testing.T) {
	t.Chdir(t.TempDir())
	args := []string{"run", "register", "--nemesis", "power-loss:all", "--bug", "ack-before-sync", "--time", "20s", "--seeds", "7", "--quiet"}
	t.Setenv("JOB_COMPLETION_INDEX", "2")
	for _, part := range []string{"1/3", "2/3", "index/3"} {
		if status, out, err := lab(t, append(args, "--part", part, "--store", "parts/"+part[:1])...); status > Unknown {
			t.Fatalf("%s: %d %s%s", part, status, out, err)
		}
	}
	whole, _, _ := lab(t, append(args, "--store", "whole")...)
	status, out, err := lab(t, "summary", "parts")
	if status != whole || !strings.Contains(out, "register, seeds 1 to 7: 7 runs, ") || !strings.Contains(out, "repeat it:    lab run register --nemesis power-loss:all --seed ") {
		t.Errorf("%d, and the whole %d:\n%s%s", status, whole, out, err)
	}
	if _, out, err := lab(t, "summary", "parts/1", "parts/i"); !strings.Contains(out, "register, seeds 1 to 7: 5 runs, ") ||
		!strings.Contains(phrase.OneLine(out), "5 of 7 runs were done") {
		t.Errorf("without the second part:\n%s%s", out, err)
	}
	for _, format := range []string{"json", "junit", "github", "markdown"} {
		if status, out, err := lab(t, "summary", "parts", "--format", format); status != whole || !strings.Contains(out, "R") || err != "" {
			t.Errorf("%s: %d\n%s%s", format, status, out, err)
		}
	}
	if status, _, err := lab(t, "summary", "parts", "whole"); status != Usage || !strings.Contains(err, "both have seed") {
		t.Errorf("seeds that are there twice: %d, %s", status, err)
	}
	if status, _, err := lab(t, "summary", "."); status != Usage || err == "" {
		t.Errorf("all of it: %d, %s", status, err)
	}
	for _, part := range []string{"0/3", "4/3", "x/3", "3", "1/0", "1/8", "/"} {
		if status, _, err := lab(t, append(args, "--part", part)...); status != Usage || !strings.Contains(err, "--part "+part) {
			t.Errorf("--part %s: %d, %s", part, status, err)
		}
	}
}

// Whoever reaches the server can send a task. It must not start a program or a container on the machine of a worker.
func TestWorkersStartOnlyBuiltInNodes(t *testing.T) {
	w := &worker{app: &app{labs: []labs.Lab{register.Lab()}, name: "lab"}}
	for _, run := range []string{
		"{bin: /bin/true}", "{bin: /bin/true, on: process}", "{on: process}", "{image: debian}",
		"{bin: no/such/file}", // refused before the file is looked up
		"{nemesis: 'kill,upgrade:one:bin=/bin/true'}", "{nemesis: ['upgrade:image=x']}", "{workload: model.star}",
		"{profile: debug}", "{plan: plan.yaml}", "{allow-host-access: true}", "{}\nargs: [x]", "{}\ncompose: [x.yaml]",
		"{}\nfaults: [{kind: upgrade, form: one, at: 1s, for: 1s, nodes: [n1], image: x}]",
		"{on: process, nemesis: 'upgrade:bin=/bin/true'}",
		"{}\nfaults: [{kind: upgrade, form: one, at: 1s, for: 1s, nodes: [n1], bin: /bin/true}]",
	} {
		text := "format: 1\nlab: register\nrun: " + run + "\n"
		_, task := w.task(t.Context(), campaign.Task{Run: text, Seed: 1, Seeds: 1})
		_, result := w.saveShrunk(t.Context(), text, store.Store{Dir: t.TempDir()})
		for _, err := range []error{task, result} {
			if err == nil || !strings.Contains(err.Error(), "accepts no code from the network") {
				t.Errorf("%s: %v", run, err)
			}
		}
	}
}

// The Kubernetes manifests must use commands and flags that exist.
func TestManifestsCallCommandsThatExist(t *testing.T) {
	paths, err := filepath.Glob("../../../docker/kubernetes/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	calls := 0
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		d := yaml.NewDecoder(bytes.NewReader(text))
		for {
			var object struct {
				Kind string
				Spec struct {
					Template struct {
						Spec struct {
							Containers []struct{ Args []string }
						}
					}
				}
			}
			err := d.Decode(&object)
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil || object.Kind == "" {
				t.Fatalf("%s: kind %q, error %v", path, object.Kind, err)
			}
			for _, c := range object.Spec.Template.Spec.Containers {
				a := &app{labs: nil, name: "lab", out: &bytes.Buffer{}, err: &bytes.Buffer{}}
				command, rest, err := a.root().Find(c.Args)
				if err == nil {
					err = command.ParseFlags(rest)
				}
				if err == nil {
					err = command.ValidateArgs(command.Flags().Args())
				}
				if err != nil || !command.HasParent() {
					t.Errorf("%v: %v", c.Args, err)
				}
				calls++
			}
		}
	}
	if calls < 4 {
		t.Errorf("%d containers", calls)
	}
}
