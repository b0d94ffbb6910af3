package examples_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"faultlab/labs/examples"
)

func TestEachExampleIsCompleteAndItsImagesCanBeReplaced(t *testing.T) {
	if len(examples.Names()) < 4 {
		t.Fatalf("the examples are %q", examples.Names())
	}
	image := regexp.MustCompile(`(?im)^\s*\w*image: (.*)`)
	for _, name := range examples.Names() {
		files := examples.Files(name)
		required := []string{"README.md", "compose.yaml"}
		if !slices.Contains(moduleExamples(), name) { // those run in the simulator, without an image
			required = append(required, "standin/build.sh")
		}
		for _, path := range required {
			if len(files[path]) == 0 {
				t.Errorf("%s has no %s", name, path)
			}
		}
		for _, match := range image.FindAllStringSubmatch(string(files["compose.yaml"]), -1) {
			variable, _, ok := strings.Cut(strings.TrimPrefix(match[1], "${"), ":-")
			if !ok || !strings.Contains(string(files["README.md"]), variable+"=") {
				t.Errorf("%s: the README does not say how to replace the image %s", name, match[1])
			}
		}
	}
}

func TestTheGoExampleHasItsModuleFiles(t *testing.T) {
	if files := examples.Files("etcd"); files["go.mod"] == nil || files["go.sum"] == nil {
		t.Error("go.mod or go.sum is missing")
	}
}

func TestAnUnknownExampleHasNoFiles(t *testing.T) {
	for _, name := range []string{"", ".", "absent", "etcd/standin"} {
		if files := examples.Files(name); files != nil {
			t.Errorf("%q has %d files", name, len(files))
		}
	}
}
