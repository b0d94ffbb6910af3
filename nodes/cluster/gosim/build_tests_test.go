//go:build linux && (amd64 || arm64)

package gosim

import (
	"strings"
	"testing"
	"time"
)

func TestATestBinaryMarksFailuresAndMissingPrograms(t *testing.T) {
	dir := module(t, `
-- m_test.go --
package m
import ("os/exec"; "testing")
func TestLog(t *testing.T) { t.Log("fine") }
func TestError(t *testing.T) { t.Error("wrong") }
func TestFatal(t *testing.T) { t.Fatal(exec.Command("git").Run()) }
`)
	packages, err := BuildTests(t.Context(), TestBuildOptions{
		BuildOptions: BuildOptions{Dir: dir}, Folder: t.TempDir(), Selects: func(string) bool { return true },
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := packages[0].Err; err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	run := TestRun{Seed: 1, Limit: time.Minute, Output: func(data []byte) { out.Write(data) }}
	exit, err := packages[0].Run(t.Context(), run)
	if err != nil || exit.Status != 1 {
		t.Fatalf("%v, %+v\n%s", err, exit, &out)
	}
	for line, want := range map[string]bool{
		FailureMark + "TestLog": false, FailureMark + "TestError": true, FailureMark + "TestFatal": true,
		MissingMark + "git": true,
	} {
		if strings.Contains(out.String(), line+"\n") != want {
			t.Errorf("the presence of %q is not %t:\n%s", line, want, &out)
		}
	}
}
