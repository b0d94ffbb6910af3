package compose

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"faultlab/labs/examples"
)

// An override inherits the consistency of compose.yaml, which its own workload may lack.
func TestEachOverrideOfAnExampleHasAValidWorkload(t *testing.T) {
	setsWorkload := regexp.MustCompile(`(?m)^  workload: [^a]`) // the workload antithesis needs an image
	tested := 0
	for _, example := range examples.Names() {
		t.Chdir(t.TempDir())
		if _, err := Init(".", InitOptions{Example: example}); err != nil {
			t.Fatal(err)
		}
		for name := range examples.Files(example) {
			text, _ := os.ReadFile(name)
			if name == "compose.yaml" || strings.Contains(name, "/") || !strings.HasSuffix(name, ".yaml") || !setsWorkload.Match(text) {
				continue
			}
			tested++
			var o Options
			f, _, err := loadFile(t.Context(), []string{"compose.yaml", name}, &o)
			if err == nil {
				err = (&System{file: f, options: o}).describe(nil, "")
			}
			if err != nil {
				t.Errorf("%s/%s: %v", example, name, err)
			}
		}
	}
	if tested == 0 {
		t.Error("no override sets a workload")
	}
}
