//go:build linux && (amd64 || arm64)

package cli

import (
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

func testGoSecrets(t *testing.T) {
	t.Setenv("DB_PASSWORD", "hunter2")
	put(t, ".env", "TOKEN=open-sesame\n")
	put(t, "compose.yaml", `services:
  db:
    x-lab-go: bin/goset
    command: ["--db", "postgres://app:${DB_PASSWORD}@db/app"]
    volumes: ["${data:-/data}"]
    environment: {SYNC: "yes", NAME: "${TOKEN}"}
x-lab: {workload: set, client: [bin/goset, "${DB_PASSWORD}"], rate: 20, concurrency: 2, recover_within: 5s}
`)
	failed := typeWith(t, t.Context(), nil, Usage, passingGoRun+" --set data=/elsewhere")
	wantAll(t, failed, "postgres://app:${DB_PASSWORD}@db/app")
	passed := typeGo(t, Held, passingGoRun)
	wantAll(t, contentOf(t, lineAfter(t, passed, "run folder:"), "nodes/db/log"), "hello ${TOKEN}")
	texts := map[string]string{
		"the terminal": failed + passed + typeGo(t, Held, "lab replay --trace") + typeGo(t, Held, "lab explain"),
		"the events":   typeWith(t, t.Context(), nil, Held, "lab inspect events --all --limit 0 --to 4s"),
	}
	err := filepath.WalkDir("store", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			texts[path] = contentOf(t, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for place, text := range texts {
		if strings.Contains(text, "hunter2") || strings.Contains(text, "open-sesame") {
			t.Errorf("%s has a secret", place)
		}
	}
}
