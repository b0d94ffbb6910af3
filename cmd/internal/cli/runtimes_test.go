package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestOnlyARunOfBuiltInNodesSuggestsContainers(t *testing.T) {
	for _, program := range [][]string{nil, {"node.wasm"}} {
		p, err := resolveNodes(register.Lab(), labs.Options{On: "sim", Program: program})
		if err != nil || strings.Contains(p.about(), "--on docker") != (program == nil) {
			t.Errorf("with the program %q, the first line is %q: %v", program, p.about(), err)
		}
	}
}

func TestFingerprintOfProgramsAndImages(t *testing.T) {
	file := func(content string) string {
		path := filepath.Join(t.TempDir(), "file")
		put(t, path, content)
		return path
	}
	of := func(on, image string, program ...string) string {
		s, err := resolveNodes(register.Lab(), labs.Options{On: on, Image: image, Program: program})
		if err != nil {
			t.Fatal(err)
		}
		return s.Fingerprint()
	}
	for _, on := range []string{onSim, onProcess} {
		config := file("old")
		first := of(on, "", file("node"), "-a", config)
		if of(on, "", file("node"), "-a", config) != first {
			t.Errorf("%s: the folder changes the fingerprint", on)
		}
		if of(on, "", file("fixed"), "-a", config) == first || of(on, "", file("node"), "-b", config) == first {
			t.Errorf("%s: the fingerprint ignores the program or an argument", on)
		}
		put(t, config, "new")
		if covered := of(on, "", file("node"), "-a", config) != first; covered != (on == onProcess) {
			t.Errorf("%s: the fingerprint covers the file of an argument: %t", on, covered)
		}
	}
	if of(onDocker, "node:1") == of(onDocker, "node:2") || of(onSim, "") != "" {
		t.Error("two images share a fingerprint, or a design has one")
	}
}
