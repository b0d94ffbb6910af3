package gosim

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/nodes/cluster/gosim/internal/overlay"
)

func TestPointFlagsKeepTheCompilerFlagsOfTheUser(t *testing.T) {
	goroot := t.TempDir()
	if err := os.MkdirAll(filepath.Join(goroot, "src", "net"), 0o777); err != nil {
		t.Fatal(err)
	}
	for given, want := range map[string]string{
		"":                "all=OFF; std=",
		"-N -l":           "all=OFF; -N -l OFF; std=",
		"-d=checkptr=0":   "all=OFF; -d=checkptr=0 OFF; std=",
		"all=-N -l":       "all=OFF; all=-N -l OFF; std=; std=-N -l",
		"./...=-m":        "all=OFF; ./...=-m OFF; std=",
		"kv/server=-m":    "all=OFF; kv/server=-m OFF; std=",
		"net/...=-l":      "all=OFF; net/...=-l OFF; std=; net/...=-l",
		"net=-l; all=-N ": "all=OFF; net=-l OFF; all=-N OFF; std=; net=-l; std=-N",
	} {
		flags := buildFlags{{"tags", "loud"}}
		for value := range strings.SplitSeq(given, "; ") {
			if value != "" {
				flags = append(flags, buildFlag{"gcflags", value})
			}
		}
		var values []string
		for _, flag := range flags.pointFlags(goroot) {
			values = append(values, flag.value)
		}
		want = strings.ReplaceAll(want, "OFF", overlay.ProgramFlags) + "; sync/atomic=" + overlay.AtomicFlags
		if got := strings.Join(values, "; "); got != want {
			t.Errorf("for %q, the flags are\n%s, want\n%s", given, got, want)
		}
	}
}
