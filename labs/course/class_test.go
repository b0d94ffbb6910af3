//go:build unix

package course_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"faultlab/internal/rotation"
	"faultlab/labs/course"
	"faultlab/labs/grade"
)

// TestAClassIsGradedInAnHour is for a quiet machine, since it measures: LAB_CLASS says how many submissions of the hardest
// assignment there are. They are its solution and its wrong programs in turn, each compiled by itself, since what students
// hand in differs. They are graded two at a time, with public and secret seeds, as lab grade --all does it.
func TestAClassIsGradedInAnHour(t *testing.T) {
	students, _ := strconv.Atoi(os.Getenv("LAB_CLASS"))
	if students < 1 {
		t.Skip("LAB_CLASS=200 grades so many submissions")
	}
	const name = "7-replicated-store"
	dir := t.TempDir()
	for d := dir; d != os.TempDir(); d = filepath.Dir(d) { // the cell that builds what students hand in starts lab from here
		if err := os.Chmod(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	lab := filepath.Join(dir, "lab")
	if out, err := exec.Command("go", "build", "-o", lab, "../../cmd/lab").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if err := course.New(filepath.Join(dir, "course")); err != nil {
		t.Fatal(err)
	}
	kinds := []string{""}
	for _, m := range mistakes[name] {
		kinds = append(kinds, m.name)
	}
	for i := range students {
		folder := filepath.Join(dir, "class", fmt.Sprintf("student %03d", i))
		if err := os.MkdirAll(folder, 0o755); err != nil {
			t.Fatal(err)
		}
		for file, text := range with(name, kinds[i%len(kinds)], i) {
			if err := os.WriteFile(filepath.Join(folder, file), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	key := filepath.Join(dir, "key")
	if err := os.WriteFile(key, []byte("the same class each time, and nobody's real key"), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"grade", filepath.Join(dir, "course/go", name, "assignment.yaml"), "--all", filepath.Join(dir, "class"), "--key", key, "--jobs", "2", "--to", filepath.Join(dir, "grades")}
	if os.Geteuid() != 0 {
		args = append(args, "--trust")
	}
	grade := exec.Command(lab, args...)
	grade.Dir, grade.Stdout, grade.Stderr = dir, os.Stdout, os.Stderr
	began := time.Now()
	if err := grade.Run(); err != nil {
		t.Fatal(err)
	}
	took, u := time.Since(began), grade.ProcessState.SysUsage().(*syscall.Rusage)
	busy := time.Duration(u.Utime.Nano() + u.Stime.Nano())
	t.Logf("%d submissions: %.1f minutes, %.1f CPU-seconds each; 200 are %.0f CPU-minutes", students, took.Minutes(), busy.Seconds()/float64(students), busy.Minutes()*200/float64(students))
	if took > time.Hour*time.Duration(students)/200 {
		t.Errorf("200 would take %.0f minutes", took.Minutes()*200/float64(students))
	}
}

// with are the files of an assignment's solution that makes a mistake, "" for none. The number makes it another program.
func with(assignment, mistake string, number int) map[string]string {
	files := maps.Clone(below("solutions/" + assignment))
	for _, c := range changes[assignment] {
		for _, file := range []string{"main.go", "node.go"} {
			if strings.Contains(files[file], c.from) {
				files[file] = strings.Replace(files[file], c.from, c.to, 1)
				break
			}
		}
	}
	lines := slices.DeleteFunc(strings.Split(wrongGo, "\n"), func(l string) bool {
		return strings.HasPrefix(l, "func main()") || strings.HasPrefix(l, "func wrong(")
	})
	files["wrong.go"] = strings.Join(lines, "\n") + fmt.Sprintf("\nfunc wrong(mistake string) bool { return mistake == %q && len(os.Args) < %d }\n", mistake, 1000+number)
	return files
}

// TestPointsDoNotDependOnTheMachine grades four programs ten times each, on one processor and beside eight busy processes.
// It starts those processes unless the machine is that busy already. A rotation grades one of the programs twice.
func TestPointsDoNotDependOnTheMachine(t *testing.T) {
	if !thorough {
		t.Skip("make test-slow runs this test")
	}
	needSimulator(t)
	if _, err := everything(); err != nil { // while the machine is idle
		t.Fatal(err)
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	if text, _ := os.ReadFile("/proc/loadavg"); !busy(string(text)) {
		for range 8 {
			c := exec.Command("sh", "-c", "while :; do :; done")
			if err := c.Start(); err != nil {
				t.Fatal(err)
			}
			defer c.Wait()
			defer c.Process.Kill()
		}
	}
	programs := [][]string{
		{"solutions/5-log"}, {"solutions/5-log", "skips-one"}, {"solutions/6-store"}, {"solutions/6-store", "never-syncs"},
	}
	for turn, words := range programs {
		t.Run(strings.Join(words, " "), func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, len(programs))
			var first *grade.Grade
			for i := range rotation.Size(10, 2) {
				g := assignment(t, path.Base(words[0]))
				g.Seeds.Public = g.Seeds.Public[:1]
				got := earned(t, g, words...)
				if first == nil {
					t.Logf("%v points", got.Points)
					first = got
				}
				if !reflect.DeepEqual(got, first) {
					t.Errorf("grade %d has %v points, and not %v: %+v", i+1, got.Points, first.Points, got.Tasks)
				}
			}
		})
	}
}

// busy says of /proc/loadavg that eight or more wait for a processor.
func busy(load string) bool {
	last, _, _ := strings.Cut(load, " ")
	n, err := strconv.ParseFloat(last, 64)
	return err == nil && n >= 8
}
