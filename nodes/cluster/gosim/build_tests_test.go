//go:build linux && (amd64 || arm64)

package gosim

import (
	"regexp"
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
func check(t *testing.T) { t.Fail() }
func TestSub(t *testing.T) { t.Run("a", func(t *testing.T) { check(t) }) }
`)
	output, status := outputOfTests(t, dir)
	output = regexp.MustCompile(`\t\S*/`).ReplaceAllString(output, " ") // the folder of each call
	if status != 1 {
		t.Fatalf("status %d:\n%s", status, output)
	}
	for line, want := range map[string]bool{
		FailureMark + "TestLog m_test.go:3":               false,
		FailureMark + "TestError m_test.go:4":             true,
		FailureMark + "TestFatal m_test.go:5":             true,
		FailureMark + "TestSub/a m_test.go:6 m_test.go:7": true,
		FailureMark + "TestSub m_test.go:6 m_test.go:7":   false,
		MissingMark + "git":                               true,
	} {
		if strings.Contains(output, line+"\n") != want {
			t.Errorf("the presence of %q is not %t:\n%s", line, want, output)
		}
	}
}

// outputOfTests builds the tests of the package in dir, runs them once, and returns their output and exit status.
func outputOfTests(t *testing.T, dir string, flags ...string) (output string, status int) {
	t.Helper()
	packages, err := BuildTests(t.Context(), TestBuildOptions{
		Dir: dir, Args: flags, Folder: t.TempDir(), Selects: func(string) bool { return true },
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := packages[0].Err; err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	exit, err := packages[0].Run(t.Context(), TestRun{Seed: 1, Limit: time.Minute, Output: func(data []byte) { out.Write(data) }})
	if err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}
	return out.String(), exit.Status
}

// With such points, a worker would often finish before its peers have started.
func TestAtomicsOfTheStandardLibraryAreNoPointsInATestBinary(t *testing.T) {
	output, status := outputOfTests(t, module(t, `
-- m_test.go --
package m
import ("sync"; "testing"; "time")
func cost(f func()) time.Duration {
	least := time.Hour
	for range 100 {
		start := time.Now()
		f()
		least = min(least, time.Since(start))
	}
	return least
}
func TestAdd(t *testing.T) {
	var all sync.WaitGroup
	if add, nothing := cost(func() { all.Add(1) }), cost(func() {}); add != nothing { t.Error(add, nothing) }
}
`))
	if status != 0 {
		t.Errorf("status %d:\n%s", status, output)
	}
}

func TestCompilerFlagsReachAPackageThatOnlyTestsImport(t *testing.T) {
	dir := module(t, `
-- helper/helper.go --
package helper
import (_ "example.com/m"; "unsafe")
func Misalign() **int { return (**int)(unsafe.Add(unsafe.Pointer(new([2]*int)), 1)) }
-- m.go --
package m
-- inner_test.go --
package m
-- m_test.go --
package m_test
import ("example.com/m/helper"; "testing")
func TestMisalign(t *testing.T) { t.Log(helper.Misalign()) }
`)
	for pattern, checked := range map[string]bool{"work": true, "./...": true, "./helper": true, ".": false} {
		output, _ := outputOfTests(t, dir, "-gcflags="+pattern+"=-d=checkptr -l")
		if strings.Contains(output, "checkptr: misaligned") != checked {
			t.Errorf("with the pattern %s, the check of pointers is not %t:\n%s", pattern, checked, output)
		}
	}
}
