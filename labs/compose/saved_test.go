package compose

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/labs"
)

const savedSet = `{"name":"compose-a","files":["/gone/compose.yaml"],"services":["a","b"],
	"settings":{"workload":"set","roles":{"r":["a"]},"quorums":[["a","b"]],"faults":{"f":[{"on":["a"],"exec":["..."]}]}},
	"config":{"nodes":["a"],"defined":["add","read"],"timeout_ns":1000000000,"recover_within_ns":1000000000}}`

func TestRestoreRefusesCorruptDescription(t *testing.T) {
	if lab, err := restore([]byte(savedSet)); err != nil || lab.Name != "compose-a" {
		t.Fatalf("lab %q: %v", lab.Name, err)
	}
	for _, change := range [][2]string{
		{`"compose-a"`, `"etcd"`}, {`"compose-a"`, `"compose-../a"`}, {`["a","b"],`, `["a","../b"],`}, {`["a","b"],`, `[],`},
		{`["/gone/compose.yaml"]`, `[]`}, {`"nodes":["a"]`, `"nodes":["z"]`}, {`"nodes":["a"]`, `"nodes":[]`},
		{`"set"`, `"sat"`}, {`"set"`, `"/etc/model.star"`}, {`["add","read"]`, `["add"]`}, {`{"name"`, `[{"name"`},
	} {
		if _, err := restore([]byte(strings.Replace(savedSet, change[0], change[1], 1))); err == nil {
			t.Errorf("%s in place of %s was accepted", change[1], change[0])
		}
	}
}

func TestLabNameIsASafeFolderName(t *testing.T) {
	for project, want := range map[string]string{
		"etcd": "compose-etcd", "../My App": "compose-my-app", "": "compose-project", "日本": "compose-project",
		strings.Repeat("x", 300): "compose-" + strings.Repeat("x", maxName),
	} {
		d := description{Name: labName(project), Services: []string{"a"}}
		if err := d.checkNames(); d.Name != want || err != nil {
			t.Errorf("%q: got %q, want %q: %v", project, d.Name, want, err)
		}
	}
}

func TestAwaitedJobIsNotInTopology(t *testing.T) {
	path := filepath.Join(t.TempDir(), "compose.yaml")
	text := `services:
  migrate: {image: 127.0.0.1:1/x}
  db: {image: 127.0.0.1:1/x, depends_on: {migrate: {condition: service_completed_successfully}}}
`
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	s, err := Load(t.Context(), []string{path}, Options{Manual: true})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	lab, err := labs.Find([]labs.Lab{Saved()}, s.Lab().Name, s.Lab().Internal.Description)
	if err != nil {
		t.Fatal(err)
	}
	if topology, err := lab.Topology(0); err != nil || len(topology.Members) != 1 || topology.Members[0].ID != "db" {
		t.Errorf("got %v, %v", topology, err)
	}
}
