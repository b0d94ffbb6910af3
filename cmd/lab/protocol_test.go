package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/labs/designs"
)

// With -rewrite, the files are written instead.
func TestManualsProtocolFilesMatchProgramOutput(t *testing.T) {
	for _, lab := range designs.Labs() {
		folder := strings.ReplaceAll(strings.TrimPrefix(lab.Name, "private-"), "-", "")
		for file, flag := range map[string]string{"protocol.md": "--schema=false", "protocol.schema.json": "--schema"} {
			want, err := exec.Command(program(t), "protocol", lab.Name, flag).Output()
			if err != nil {
				t.Fatal(err)
			}
			path := filepath.Join("labs", "designs", folder, file)
			if *rewrite {
				if err := os.WriteFile(filepath.Join(root, path), want, 0o666); err != nil {
					t.Fatal(err)
				}
			}
			if read(t, path) != string(want) {
				t.Errorf("%s is out of date: make docs writes it", path)
			}
		}
	}
}
