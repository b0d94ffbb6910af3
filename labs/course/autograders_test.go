package course_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"debug/elf"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"faultlab/labs/course"
)

// fake stands for lab: it keeps its arguments, and fails as lab does when the grader cannot grade.
const fake = "#!/bin/sh\necho \"$@\" > args\nexit 253\n"

// arguments are those that fake was called with.
func arguments(t *testing.T, dir string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "args"))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(text))
}

func tools(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skip("this autograder was NOT tried: ", err)
		}
	}
}

// failsWith says that a command ended with that status.
func failsWith(err error, status int) bool {
	exit := (*exec.ExitError)(nil)
	return errors.As(err, &exit) && exit.ExitCode() == status
}

func TestClassroom50AutograderRunsLabGrade(t *testing.T) {
	tools(t, "python3")
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	z.Write([]byte(fake))
	z.Close()
	for title, lab := range map[string][]byte{"as it is": []byte(fake), "packed": packed.Bytes()} {
		t.Run(title, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Write(lab) }))
			defer server.Close()
			script := strings.Replace(string(courseFiles()["autograders/classroom50/autograder.py"]), `LAB = ""`, `LAB = "`+server.URL+`"`, 1)
			dir, student := t.TempDir(), t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "autograder.py"), []byte(script), 0o666); err != nil {
				t.Fatal(err)
			}
			c := exec.Command("python3", filepath.Join(dir, "autograder.py"))
			c.Dir = student
			if out, err := c.CombinedOutput(); !failsWith(err, 253) {
				t.Fatalf("%v, and not the status of lab\n%s", err, out)
			}
			args := arguments(t, student)
			for _, want := range []string{"grade", filepath.Join(dir, "assignment.yaml"), "--public", student, "classroom50=result.json"} {
				if !slices.Contains(args, want) {
					t.Errorf("%q lacks %s", args, want)
				}
			}
		})
	}
	t.Run("nobody said where lab is", func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "autograder.py")
		if err := os.WriteFile(path, courseFiles()["autograders/classroom50/autograder.py"], 0o666); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.Command("python3", path).CombinedOutput(); !failsWith(err, 1) || !strings.Contains(string(out), "LAB is empty") {
			t.Errorf("%v\n%s", err, out)
		}
	})
}

func TestGradescopeAutograderRunsLabGrade(t *testing.T) {
	tools(t, "bash", "python3")
	dir := filepath.Join(t.TempDir(), "my course")
	if err := course.New(dir); err != nil {
		t.Fatal(err)
	}
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o777); err != nil {
			t.Fatal(err)
		}
		return path
	}
	key := write("key", "as long as a key has to be\n")
	header := func(class elf.Class, system elf.OSABI, machine elf.Machine) string {
		ident := [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(class), byte(elf.ELFDATA2LSB), 1, byte(system)}
		return string(ident[:]) + string([]byte{byte(elf.ET_EXEC), 0, byte(machine), byte(machine >> 8)})
	}
	lab := write("lab", header(elf.ELFCLASS64, elf.ELFOSABI_NONE, elf.EM_X86_64))
	pack := exec.Command("autograders/gradescope/pack", "go/7-replicated-store", key, lab)
	pack.Dir = dir
	if out, err := pack.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	z, err := zip.OpenReader(filepath.Join(dir, "autograder.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	for _, name := range []string{"setup.sh", "run_autograder", "lab", "key", "assignment/assignment.yaml", "assignment/one-node-down.yaml"} {
		if !slices.ContainsFunc(z.File, func(f *zip.File) bool { return f.Name == name }) {
			t.Errorf("autograder.zip lacks %s", name)
		}
	}
	for name, c := range map[string]struct{ binary, why string }{
		"macOS":   {"\xcf\xfa\xed\xfe", "is not for Linux"},
		"empty":   {"", "is not for Linux"},
		"FreeBSD": {header(elf.ELFCLASS64, elf.ELFOSABI_FREEBSD, elf.EM_X86_64), "is not for Linux"},
		"arm64":   {header(elf.ELFCLASS64, elf.ELFOSABI_NONE, elf.EM_AARCH64), "is for another architecture"},
		"386":     {header(elf.ELFCLASS32, elf.ELFOSABI_NONE, elf.EM_386), "is for another architecture"},
	} {
		pack = exec.Command("autograders/gradescope/pack", "go/1-echo", key, write("lab", c.binary))
		pack.Dir = dir
		if out, err := pack.CombinedOutput(); !failsWith(err, 2) || !strings.Contains(string(out), c.why) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}

	there := t.TempDir() // as /autograder is
	if err := os.Mkdir(filepath.Join(there, "source"), 0o777); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"source/lab": fake, "run_autograder": string(courseFiles()["autograders/gradescope/run_autograder"])} {
		if err := os.WriteFile(filepath.Join(there, name), []byte(text), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command(filepath.Join(there, "run_autograder")).CombinedOutput(); !failsWith(err, 253) {
		t.Fatalf("%v, and not the status of lab\n%s", err, out)
	}
	args := strings.Join(arguments(t, there), " ")
	if want := "grade source/assignment/assignment.yaml --submission submission --student submission_metadata.json --key source/key --format gradescope=results/results.json"; args != want {
		t.Errorf("lab %s\nand not\nlab %s", args, want)
	}
}

func TestGitHubWorkflowIsValidAndRunsLabGrade(t *testing.T) {
	var w struct {
		On   []string
		Jobs map[string]struct {
			RunsOn string `yaml:"runs-on"`
			Steps  []struct{ Uses, Run string }
		}
	}
	if err := yaml.Unmarshal(courseFiles()["autograders/github/grade.yml"], &w); err != nil {
		t.Fatal(err)
	}
	graded := false
	for _, job := range w.Jobs {
		for _, s := range job.Steps {
			if (s.Uses == "") == (s.Run == "") || job.RunsOn == "" {
				t.Errorf("%+v is no step", s)
			}
			graded = graded || strings.HasPrefix(s.Run, "lab grade assignment.yaml --public")
		}
	}
	if !graded || len(w.On) == 0 {
		t.Errorf("%+v grades nothing", w)
	}
}
