package compose

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/labs/compose/internal/file"
)

func TestConsistencyAppliesToTheWorkloadsOfAVariableThatOfferAChoice(t *testing.T) {
	for _, c := range []struct {
		workload, want string
		refused        bool
	}{
		{workload: "${LAB_TEST_WORKLOAD:-queue}", want: "exactly-once"},
		{workload: "${LAB_TEST_WORKLOAD:-lin-kv}"},
		{workload: "${LAB_TEST_WORKLOAD:-counter}", refused: true},
		{workload: "lin-kv", refused: true},
	} {
		path := filepath.Join(t.TempDir(), "compose.yaml")
		text := "services: {db: {image: db}}\nx-lab:\n  consistency: exactly-once\n  workload: " + c.workload
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		f, err := file.Load(t.Context(), []string{path}, file.Options{})
		if err != nil {
			t.Fatal(err)
		}
		s := &System{file: f, about: description{Settings: f.Settings}}
		s.about.Config.Consistency = f.Settings.Consistency
		err = s.chooseWorkload("")
		refused := err != nil && strings.Contains(err.Error(), "x-lab.consistency")
		if got := s.about.Config.Consistency; refused != c.refused || !refused && (err != nil || got != c.want) {
			t.Errorf("%s has the consistency %q and the error %v; want %+v", c.workload, got, err, c)
		}
	}
}
