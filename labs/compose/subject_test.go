//go:build linux && (amd64 || arm64)

package compose

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fingerprintProject loads for both runtimes without Docker, because a plan starts no client in a container.
var fingerprintProject = map[string]string{
	"compose.yaml": "include: [services.yaml]\nx-lab: {workload: model.star, rate: 20, set: {mode: fast}, client: CLIENT}",
	"services.yaml": `services:
  a: {image: db, x-lab-go: bin/server, command: -first, environment: [A=low], volumes: ["./conf:/conf:ro"]}
  b: {image: db, x-lab-go: bin/server, restart: always, depends_on: [a], stop_grace_period: 3s, expose: [80]}
  tools: {image: db, x-lab-go: bin/server}`,
	"model.star": `# original
init = set()
def generate(rand):
    return rand.choice([{"f": "read"}, {"f": "add", "value": rand.unique()}])
def step(state, op, result):
    if op["f"] == "add":
        return state | set([str(op["value"])])
    if result != UNKNOWN and set(result) != state:
        fail("the set is", state)
    return state
`,
	"conf/db.conf":   "mounted",
	"client.py":      "script",
	"client/main.go": "source",
	"notes.txt":      "unrelated",
}

// fingerprintAfter loads fingerprintProject from a new folder, with one word replaced in its files.
func fingerprintAfter(t *testing.T, o Options, client, old, changed string) string {
	t.Helper()
	files := map[string]string{}
	for name, text := range fingerprintProject {
		files[name] = strings.Replace(strings.Replace(text, "CLIENT", client, 1), old, changed, 1)
	}
	dir := withBinaries(t, files)
	if err := os.Rename(dir, dir+"[copy]"); err != nil { // a folder's name is not a pattern
		t.Fatal(err)
	}
	s, err := Load(t.Context(), []string{dir + "[copy]"}, o)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	return s.Fingerprint()
}

func TestFingerprintDependsOnContentOnly(t *testing.T) {
	inImage := filepath.Join(t.TempDir(), "python") // the file at this path on the host is unrelated
	for _, c := range []struct {
		options Options
		client  string
		edits   string
	}{
		{Options{Simulated: true}, "bin/client", "bin/server>bin/client mounted>edited"},
		{
			Options{PlanOnly: true}, "{service: tools, command: [" + inImage + ", client.py, client]}, spare: [tools]",
			"script>edited source>edited",
		},
	} {
		first := fingerprintAfter(t, c.options, c.client, "", "")
		if err := os.WriteFile(inImage, []byte(first), 0o666); err != nil {
			t.Fatal(err)
		}
		if fingerprintAfter(t, c.options, c.client, "unrelated", "edited") != first {
			t.Errorf("simulated %t: another folder or an unrelated file changes the fingerprint", c.options.Simulated)
		}
		const common = "-first>-second low>high 20>30 fast>safe original>edited always>on-failure [a]>[tools] 3s>4s 80]>81] "
		for edit := range strings.FieldsSeq(common + c.edits) {
			if old, changed, _ := strings.Cut(edit, ">"); fingerprintAfter(t, c.options, c.client, old, changed) == first {
				t.Errorf("simulated %t: the fingerprint ignores the edit %s", c.options.Simulated, edit)
			}
		}
	}
}
