//go:build linux

package ci

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// A sandbox is a repository with the real .ci/long. Its suites only record their rotation and seeds in the file ran. A suite
// fails if the file NAME.fails exists, and waits for a signal if NAME.hangs exists.
type sandbox struct {
	*testing.T
	dir string
}

const sandboxMakefile = `test-%:
	@: ./$*
	@echo "$* $$LAB_ROTATION$${LAB_ROTATION_SEEDS:+ seeds $$LAB_ROTATION_SEEDS}" >>ran
	@test ! -e $*.hangs || sh -c 'echo $$$$ >pid.new; mv pid.new pid; exec sleep 600'
	@test ! -e $*.fails || { echo '--- FAIL: TestOf$*'; exit 1; }
`

func newSandbox(t *testing.T) sandbox {
	t.Parallel()
	s := sandbox{t, t.TempDir()}
	definitions, _, found := strings.Cut(read(t, ".ci/setup.sh"), "\ncommand -v go")
	if !found {
		t.Fatal("cannot tell the definitions of .ci/setup.sh from its installations")
	}
	definitions = strings.ReplaceAll(definitions, " 19 ", " 0 ") // other tests would starve a sandbox with a low priority
	s.write(".ci/setup.sh", definitions+"\ninstall_packages() { :; }\ndocker() { test ! -e docker.fails; }\n")
	s.write(".ci/long", read(t, ".ci/long"))
	s.write("Makefile", sandboxMakefile)
	s.write(".gitignore", "ran\npid\n*.fails\n*.hangs\n")
	s.write("docs/reference/subjects.md", "Prose.\n\n| a | b |\n")
	s.write("docs/reference/track-record.md", "Prose.\n")
	s.write("docs/guide.md", "```sh docker\nlab\n```\n")
	output(t, s.dir, "git", "init")
	s.commit()
	return s
}

func (s sandbox) write(name, content string) {
	path := filepath.Join(s.dir, name)
	must(s.T, os.MkdirAll(filepath.Dir(path), 0o755))
	must(s.T, os.WriteFile(path, []byte(content), 0o644))
}

// commit commits all files, and returns the rotation of the commit.
func (s sandbox) commit() uint64 {
	output(s.T, s.dir, "git", "add", "--all")
	output(s.T, s.dir, "git", "-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false",
		"commit", "--allow-empty", "-m", "test")
	number, err := strconv.ParseUint(output(s.T, s.dir, "git", "rev-parse", "HEAD")[:6], 16, 32)
	must(s.T, err)
	return number
}

// expect runs .ci/long, and checks its exit status and the lines that its suites recorded. It returns the output.
func (s sandbox) expect(args string, status int, ran ...string) string {
	s.Helper()
	s.write("ran", "")
	c := command(s.T, s.dir, append([]string{"bash", ".ci/long"}, strings.Fields(args)...)...)
	out, _ := c.CombinedOutput()
	recorded, err := os.ReadFile(filepath.Join(s.dir, "ran"))
	must(s.T, err)
	got := strings.FieldsFunc(string(recorded), func(r rune) bool { return r == '\n' })
	slices.Sort(got)
	if c.ProcessState.ExitCode() != status || !slices.Equal(got, slices.Sorted(slices.Values(ran))) {
		s.Fatalf(".ci/long %s: status %d after %q, want %d after %q\n%s", args, c.ProcessState.ExitCode(), got, status, ran, out)
	}
	return string(out)
}

func TestExpensiveSuitesTakeTurns(t *testing.T) {
	s := newSandbox(t)
	groups := suiteGroups(t)
	for turn := range groups {
		number := 7*len(groups) + turn
		var due []string
		for _, name := range longSuites(t) {
			switch slices.IndexFunc(groups, func(group []string) bool { return slices.Contains(group, name) }) {
			case -1:
				due = append(due, fmt.Sprint(name, " ", number))
			case turn:
				due = append(due, name+" 7")
			}
		}
		s.expect(fmt.Sprint("--rotation ", number), 0, due...)
	}
	named := groups[1][0]
	s.expect(fmt.Sprint("--rotation ", 8*len(groups), " ", named), 0, named+" 8")
	s.expect("--full "+named, 0, named+" ")
}

func TestCommitChoosesTheRotation(t *testing.T) {
	s := newSandbox(t)
	s.expect("disks", 0, fmt.Sprint("disks ", s.commit()))
	s.expect("--rotation 7 disks", 0, "disks 7")
	s.expect("--full disks", 0, "disks ")
	for _, args := range []string{"disk", "--rotation", "--rotation 07", "--rotation -1", "--full --rotation 1"} {
		s.expect(args, 2)
	}
}

func TestSeedsAreChosenApartFromTheRotation(t *testing.T) {
	s := newSandbox(t)
	s.expect("--seeds 0 disks", 0, fmt.Sprint("disks ", s.commit(), " seeds 0"))
	s.expect("--rotation 7 disks", 0, "disks 7")
	s.expect("--rotation 7 --seeds 3 disks", 0, "disks 7 seeds 3")
	s.expect("--seeds 3 --rotation 7 disks", 0)
	s.write("disks.fails", "")
	out := s.expect("--rotation 7 --seeds 4 disks", 1, "disks 7 seeds 4")
	if !strings.HasSuffix(out, ".ci/long --rotation 7 --seeds 4 disks\n") {
		t.Errorf("the output does not end with the command that repeats the failure:\n%s", out)
	}
	for _, args := range []string{"--seeds", "--seeds disks", "--seeds 1 --seeds 2", "--seeds 1 --full"} {
		s.expect(args, 2)
	}
}

func TestFailurePrintsTheCommandThatRepeatsIt(t *testing.T) {
	s := newSandbox(t)
	number := s.commit()
	failing := fmt.Sprint("disks ", number)
	s.write("disks.fails", "")
	out := s.expect("disks cross", 1, failing, fmt.Sprint("cross ", number))
	if !strings.Contains(out, "--- FAIL: TestOfdisks") {
		t.Errorf("the output does not name the test:\n%s", out)
	}
	s.expect("disks cross", 1, failing)
	s.commit()
	s.expect(strings.TrimPrefix(out[strings.LastIndex(out, ".ci/long"):], ".ci/long"), 1, failing)
}

func TestPassIsDiscardedOnlyByAChangeThatCanAffectIt(t *testing.T) {
	s := newSandbox(t)
	s.expect("--rotation 1 disks subjects", 0, "disks 1", "subjects 0")
	for _, change := range []struct {
		file, content string
		ran           []string
	}{
		{"README.md", "Corrected.\n", nil},
		{"labs/designs/queue/README.md", "Corrected.\n", nil},
		{"docs/reference/subjects.md", "Corrected.\n\n| a | b |\n", nil},
		{"docs/reference/subjects.md", "Corrected.\n\n| a | c |\n", []string{"subjects 0"}},
		{"other/other_test.go", "package other\n", nil},
		{"labs/designs/queue/testdata/convictions.txt", "bug\t2\n", nil},
		{"cmd/mutants/harmless/queue.txt", "A mark.\n", nil},
		{"labs/testdata/same.txt", "A hash.\n", nil},
		{"disks/disks_test.go", "package disks\n", []string{"disks 1"}},
		{"other/other.go", "package other\n", []string{"disks 1", "subjects 0"}},
	} {
		s.write(change.file, change.content)
		s.expect("--rotation 1 disks subjects", 0, change.ran...)
	}
	s.expect("--rotation 1 --again disks", 0, "disks 1")

	s.expect("--rotation 1 arm64", 0, "arm64 0")
	s.write("labs/testdata/same.txt", "Another hash.\n")
	s.expect("--rotation 1 arm64", 0, "arm64 0")

	s.expect("disks", 0, fmt.Sprint("disks ", s.commit()))
	s.write("README.md", "Corrected in another commit.\n")
	s.commit()
	s.expect("disks", 0)
}

func TestSuiteThatNeedsDockerFailsWithoutItIfNamed(t *testing.T) {
	s := newSandbox(t)
	s.write("docker.fails", "")
	if out := s.expect("docker", 1); !strings.Contains(out, "SKIPPED") {
		t.Errorf("the output does not say that the suite was skipped:\n%s", out)
	}
}

func TestInterruptEndsRunningSuitesAndStartsNoOthers(t *testing.T) {
	t.Run("normal priority", func(t *testing.T) { newSandbox(t).interrupt("paths", "slow") })
	t.Run("low priority", func(t *testing.T) { newSandbox(t).interrupt("disks") })
}

// interrupt sends SIGTERM to .ci/long during the first of the suites.
func (s sandbox) interrupt(suites ...string) {
	s.write(suites[0]+".hangs", "")
	// A script that starts .ci/long in the background makes it ignore SIGINT.
	c := command(s.T, s.dir, append([]string{"env", "--ignore-signal=INT", "bash", ".ci/long", "--rotation", "1"}, suites...)...)
	must(s.T, c.Start())
	var pid int
	for deadline := time.Now().Add(5 * time.Minute); pid == 0 && time.Now().Before(deadline); {
		time.Sleep(20 * time.Millisecond)
		text, _ := os.ReadFile(filepath.Join(s.dir, "pid"))
		pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
	}
	must(s.T, c.Process.Signal(syscall.SIGTERM))
	_ = c.Wait()
	ran, _ := os.ReadFile(filepath.Join(s.dir, "ran"))
	if c.ProcessState.ExitCode() != 130 || string(ran) != suites[0]+" 1\n" {
		s.Errorf("the status is %d after %q, want 130 after the first suite", c.ProcessState.ExitCode(), ran)
	}
	if stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)); err == nil && !strings.Contains(string(stat), ") Z") {
		s.Errorf("the suite still runs: %s", stat)
	}
}

func TestStopJobsInterruptsAJobWithItsOwnSession(t *testing.T) {
	s := newSandbox(t)
	const script = `. .ci/setup.sh
start idle bash -c 'trap "touch interrupted; exit" INT; touch ready; for _ in {1..600}; do sleep 0.1; done'
until [ -e ready ]; do sleep 0.05; done
stop_jobs
test -e interrupted`
	if out, err := command(t, s.dir, "env", "--default-signal=INT", "bash", "-c", script).CombinedOutput(); err != nil {
		t.Errorf("the job was not interrupted: %v: %s", err, out)
	}
}

// suiteGroups returns the groups of suites that take turns in .ci/long.
func suiteGroups(t *testing.T) (groups [][]string) {
	line := regexp.MustCompile(`(?m)^groups=.*`).FindString(read(t, ".ci/long"))
	for _, group := range regexp.MustCompile(`"([^"]+)"`).FindAllStringSubmatch(line, -1) {
		groups = append(groups, strings.Fields(group[1]))
	}
	if len(groups) < 2 {
		t.Fatal("found no groups of suites in .ci/long")
	}
	return groups
}
