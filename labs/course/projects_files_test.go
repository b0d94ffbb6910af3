package course_test

import (
	"bytes"
	"go/ast"
	"go/format"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/course"
	"faultlab/labs/designs"
	"faultlab/labs/grade"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var consensusModes = []string{course.ConsensusLibrary, course.ConsensusService, course.ConsensusNone}

var runtimes = grade.Runtimes{
	Simulate: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
}

func TestEveryStageHasStartersSolutionsAndMutants(t *testing.T) {
	count := map[string]int{}
	for _, s := range projectStages(t, course.ConsensusLibrary) {
		count[s.design]++
		want := []string{filepath.Join(s.folder("go"), "main.go"), filepath.Join(s.folder("python"), "main.py"), filepath.Join(s.solution("go"), "main.go")}
		if s.number() <= "3" {
			want = append(want, filepath.Join(s.solution("python"), "main.py"))
		}
		for _, file := range want {
			if _, err := os.Stat(file); err != nil {
				t.Error(err)
			}
		}
		if len(s.wrongSolutions()) == 0 {
			t.Errorf("%s/%s has no wrong solution", s.design, s.name)
		}
	}
	for _, design := range append(designs.Labs(), designs.Projects()...) {
		if count[design.Name] != len(design.Internal.Stages) {
			t.Errorf("%s has %d stages, and the course has %d", design.Name, len(design.Internal.Stages), count[design.Name])
		}
	}
}

func TestStageAssignmentsFitTheirLabs(t *testing.T) {
	link := regexp.MustCompile(`\]\(([^):#]+\.\w+)[#)]`)
	for _, mode := range consensusModes {
		for _, s := range projectStages(t, mode) {
			for _, language := range []string{"go", "python"} {
				name := path.Join(mode, language, s.design, s.name)
				g := s.grader(t, language)
				if g.Most() != 100 {
					t.Errorf("%s has %d points, want 100", name, g.Most())
				}
				if mode == course.ConsensusLibrary {
					for _, w := range g.Warnings(g.Lab, runtimes) {
						t.Errorf("%s gives points that cannot be earned: %+v", name, w)
					}
				}
				services := g.Restricted(g.Lab).System.Services
				if s.design == "raft" && services["monitor"] == nil {
					t.Errorf("%s: nodes cannot reach the monitor", name)
				}
				offered, replicated := services["consensus"] != nil, s.design != "raft" && len(g.Lab.System.Services) > 0
				if want := mode == course.ConsensusService && replicated; offered != want {
					t.Errorf("%s: consensus service offered = %v, want %v", name, offered, want)
				}
				for _, page := range []string{"README.md", "guide.md", "protocol.md"} {
					text, err := os.ReadFile(filepath.Join(s.folder(language), page))
					if err != nil || len(text) < 500 || bytes.Contains(text, []byte("<no value>")) {
						t.Errorf("%s/%s is missing or incomplete: %v", name, page, err)
					}
					for _, m := range link.FindAllSubmatch(text, -1) {
						if _, err := os.Stat(filepath.Join(s.folder(language), string(m[1]))); err != nil {
							t.Errorf("%s/%s has a broken link: %v", name, page, err)
						}
					}
				}
			}
		}
	}
}

// exportData opens the compiled form of a package. The default importer cannot find it in a test built with -trimpath.
func exportData(pkg string) (io.ReadCloser, error) {
	file, err := exec.Command("go", "list", "-export", "-f", "{{.Export}}", pkg).Output()
	if err != nil {
		return nil, err
	}
	return os.Open(strings.TrimSpace(string(file)))
}

// go vet ignores _files, so this test is what notices a Go file there that no longer compiles.
func TestGoProgramsOfTheCourseAreWellTypedAndFormatted(t *testing.T) {
	set := token.NewFileSet()
	// A student may keep the go.mod of an earlier course.
	config := types.Config{Importer: importer.ForCompiler(set, "gc", exportData), GoVersion: "go1.24"}
	for _, mode := range consensusModes {
		files, err := course.Options{Consensus: mode}.Files()
		if err != nil {
			t.Fatal(err)
		}
		programs := map[string][]*ast.File{}
		for _, name := range slices.Sorted(maps.Keys(files)) {
			if path.Ext(name) != ".go" || mode != course.ConsensusLibrary && !strings.HasPrefix(name, "go/") {
				continue
			}
			tree, err := parser.ParseFile(set, name, files[name], parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			programs[path.Dir(name)] = append(programs[path.Dir(name)], tree)
			if formatted, _ := format.Source(files[name]); !bytes.Equal(formatted, files[name]) {
				t.Errorf("%s is not formatted by gofmt", name)
			}
		}
		for dir, trees := range programs {
			if _, err := config.Check(dir, set, trees, nil); err != nil {
				t.Errorf("consensus %s: %v", mode, err)
			}
		}
	}
}

func TestStudentsGetNoRaftUnlessTheTeacherSuppliesIt(t *testing.T) {
	const file = "/consensus.go"
	library := courseFiles()
	for _, mode := range consensusModes[1:] {
		files, err := course.Options{Consensus: mode}.Files()
		if err != nil {
			t.Fatal(err)
		}
		compared := 0
		for name, text := range files {
			if strings.HasPrefix(name, "go/raft/") {
				if !bytes.Equal(text, library[name]) || bytes.Contains(text, []byte("raft_append")) {
					t.Errorf("consensus %s: %s depends on the mode, or implements Raft", mode, name)
				}
			} else if strings.HasPrefix(name, "go/") && strings.HasSuffix(name, file) {
				if compared++; bytes.Equal(text, library[name]) {
					t.Errorf("consensus %s: %s is the Raft library", mode, name)
				}
			}
		}
		if compared == 0 {
			t.Errorf("consensus %s: no starter has %s", mode, file)
		}
	}
	if _, err := (course.Options{Consensus: "paxos"}).Files(); err == nil {
		t.Error("an unknown way to supply consensus is accepted")
	}
}

// The case of multi-master keeps the path from a course to a grade working in every CI run.
func TestProjectsLastStagesEarnFullPointsWithOneSeed(t *testing.T) {
	turns := 0
	for _, s := range projectStages(t, course.ConsensusLibrary) {
		if s.number() != "5" && s.name != "4-snapshots" {
			continue
		}
		turns++
		t.Run(s.design, func(t *testing.T) {
			if s.design != "multi-master" && os.Getenv("LAB_PROJECTS") == "" {
				t.Skip("make test-projects runs this test")
			}
			rotation.SkipUnlessDue(t, turns, 4)
			t.Parallel()
			g := s.grader(t, "go")
			g.Key = nil
			for i := range g.Tasks {
				g.Tasks[i].Seeds = &grade.Seeds{Public: g.Seeds.Public[:1]}
			}
			wantFullPoints(t, g, goProgram(t, s.solution("go")))
		})
	}
}

func TestPythonProgramsOfTheCourseAreWellTyped(t *testing.T) {
	if os.Getenv("LAB_MYPY") == "" {
		t.Skip("make lint-python runs this test")
	}
	config, err := filepath.Abs("../examples/mypy.ini")
	if err != nil {
		t.Fatal(err)
	}
	cache := t.TempDir()
	for _, mode := range consensusModes {
		stages := projectStages(t, mode)
		programs := []string{filepath.Join(stages[1].folder("python"), "consensus.py")}
		if mode == course.ConsensusLibrary {
			for _, pattern := range []string{"python/*/main.py", "python/*/*/main.py", "solutions/*/python/*/main.py", "autograders/*/*.py"} {
				found, _ := filepath.Glob(filepath.Join(stages[0].root, pattern))
				programs = append(programs, found...)
			}
		}
		for _, program := range programs {
			mypy := exec.Command("mypy", "--config-file", config, "--cache-dir", cache, filepath.Base(program))
			mypy.Dir = filepath.Dir(program)
			if out, err := mypy.CombinedOutput(); err != nil {
				t.Errorf("%s: %v\n%s", program, err, out)
			}
		}
	}
}

// The grader must arrive at the whole reference solution from the files that the handout asks for.
func TestTheKitCompletesWhatAStudentHandsIn(t *testing.T) {
	for _, s := range projectStages(t, course.ConsensusLibrary) {
		for language, ext := range map[string]string{"go": ".go", "python": ".py"} {
			solution, _ := os.ReadDir(s.solution(language))
			if len(solution) == 0 {
				continue
			}
			root := t.TempDir()
			contents := func(dir, name string) []byte {
				text, _ := os.ReadFile(filepath.Join(dir, name))
				return text
			}
			for _, file := range solution {
				text := contents(s.solution(language), file.Name())
				unchanged := bytes.Equal(text, contents(s.folder(language), file.Name()))
				if s.design == "raft" && file.Name() == "main"+ext {
					text = []byte("an edit, which must not count")
				} else if unchanged {
					continue
				}
				if err := os.WriteFile(filepath.Join(root, file.Name()), text, 0o666); err != nil {
					t.Fatal(err)
				}
			}
			b, why := s.grader(t, language).Choose(root)
			if b == nil {
				t.Fatalf("%s: %s", s.solution(language), why)
			}
			if _, err := b.Assemble(root); err != nil {
				t.Fatal(err)
			}
			for _, file := range solution {
				if !bytes.Equal(contents(root, file.Name()), contents(s.solution(language), file.Name())) {
					t.Errorf("%s: the grader has another %s", s.solution(language), file.Name())
				}
			}
		}
	}
}
