//go:build linux && (amd64 || arm64)

package paths

import (
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"
)

// A trial is the execution of one cell. It translates the cell into command lines and files.
type trial struct {
	cell
	t        *testing.T
	workshop *workshop
	dir      string        // in which lab runs
	override string        // the compose file with the runtime and the changes of a service
	images   string        // the repository of the cell's images
	cpu      time.Duration // of the commands that have ended, without containers
}

func newTrial(t *testing.T, w *workshop, c cell) *trial {
	if c.on == containers && !w.hasDocker {
		fmt.Printf("*** SKIPPED, THE CELL %s: no Docker engine answers\n", c.name())
		t.SkipNow()
	}
	tr := &trial{cell: c, t: t, workshop: w, dir: t.TempDir(), images: "faultlab-paths/" + strings.ToLower(rand.Text())}
	t.Cleanup(func() { t.Logf("lab used %.1f CPU-seconds", tr.cpu.Seconds()) })
	switch {
	case c.bug.kind == service:
		tr.writeOverride()
	case c.bug.kind == goTest:
		copyPrograms(t, tr.dir)
	case c.on == containers: // the node of an image gets no arguments from lab
		for _, name := range strings.Fields(c.bug.name + " " + c.bug.other + " " + noBug) {
			w.loadImage(t, c.bug.program, tr.images+":"+name, tr.settings(name)...)
		}
	}
	return tr
}

// settings returns the name of a bug, followed by the changes that the program itself makes.
func (tr *trial) settings(bugName string) []string {
	words := []string{bugName}
	for _, x := range tr.changes {
		if x == calls || x == noisyLog {
			words = append(words, string(x))
		}
	}
	return words
}

// command returns the arguments of lab that run the program with a bug. For a Go test, it also turns that bug on.
func (tr *trial) command(bugName string, flags ...string) []string {
	if tr.bug.kind == goTest {
		tr.writeSettings(tr.settings(bugName))
		return append([]string{"go", "test", "./" + tr.bug.program, "--jobs", "1"}, flags...)
	}
	args := []string{"run"}
	if tr.bug.kind == node {
		args = append(args, tr.bug.subject)
	}
	args = append(args, strings.Fields(tr.bug.flags)...)
	if tr.on.realTime() {
		args = append(args, strings.Fields(tr.bug.realTimeFlags)...)
	} else if !slices.Contains(flags, "--workers") {
		args = append(args, "--jobs", "1")
	}
	return slices.Concat(args, flags, tr.system(bugName))
}

// system returns the last arguments of lab run and lab worker, which name a service or a node with a bug.
func (tr *trial) system(bugName string) []string {
	on := map[host]string{built: "sim", image: "sim", wasm: "sim", containers: "docker", processes: "process"}[tr.on]
	switch {
	case tr.bug.kind == service:
		return []string{tr.composeFile(), tr.override, "--on", on, "--set", "bug=" + bugName}
	case tr.on == containers:
		return []string{"--image", tr.images + ":" + bugName}
	}
	program := tr.workshop.executable(tr.t, tr.bug.program, tr.on)
	return append([]string{"--bin", program, "--on", on, "--"}, tr.settings(bugName)...)
}

func (tr *trial) writeSettings(words []string) {
	must(tr.t, os.WriteFile(filepath.Join(tr.dir, tr.bug.program, "settings"), []byte(strings.Join(words, " ")), 0o666))
}

func (tr *trial) composeFile() string {
	return filepath.Join(tr.workshop.module, tr.bug.program, tr.bug.subject)
}

type mapping = map[string]any

func (tr *trial) writeOverride() {
	servers := slices.Sorted(maps.Keys(readYAML(tr.t, tr.composeFile())["services"].(mapping)))
	common := mapping{"environment": mapping{"CHANGES": strings.Join(tr.settings("")[1:], " ")}}
	switch tag := tr.images + ":latest"; tr.on {
	case built:
		common["x-lab-go"] = "."
	case image:
		common["x-lab-go"] = false
		common["image"] = "docker-archive:" + tr.workshop.imageArchive(tr.t, tr.bug.program, tag)
	case containers:
		tr.workshop.loadImage(tr.t, tr.bug.program, tag)
		common["x-lab-go"] = false
		common["image"] = tag
	}

	services := mapping{}
	for _, name := range servers {
		server := maps.Clone(common)
		server["hostname"] = name
		if tr.has(healthCheck) {
			server["healthcheck"] = mapping{"test": []string{"CMD", "/server", "probe"}, "interval": "1s"}
		}
		if tr.has(initJob) {
			server["depends_on"] = mapping{"migrate": mapping{"condition": "service_completed_successfully"}}
		}
		services[name] = server
	}
	if tr.has(initJob) {
		job := maps.Clone(common)
		job["command"] = []string{"/server", "migrate"}
		services["migrate"] = job
	}
	file := mapping{"services": services}
	if tr.has(quorums) {
		file["x-lab"] = mapping{"quorums": servers}
	}
	tr.override = filepath.Join(tr.dir, "changes.yaml")
	writeYAML(tr.t, tr.override, file)
}

func readYAML(t *testing.T, path string) (content mapping) {
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, yaml.Unmarshal(text, &content))
	return content
}

func writeYAML(t *testing.T, path string, content mapping) {
	text, err := yaml.Marshal(content)
	must(t, err)
	must(t, os.WriteFile(path, text, 0o666))
}
