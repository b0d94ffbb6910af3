package grade

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func put(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	return path
}

func zipped(t *testing.T, path string, names ...string) string {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z := zip.NewWriter(f)
	for _, name := range names {
		w, err := z.Create(name)
		if err == nil {
			_, err = w.Write([]byte(name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestSubmissionsParsesStudentNamesFromFileNames(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{
		"Zoë Müller_1234_assignsubmission_file/node.zip", "Ann Lee_77_assignsubmission_file_node.zip", "lovelaceada_555_999_go.mod", "lovelaceada_LATE_555_1000_main.go",
		"grace hopper.tar.gz", "alan/main.go", ".DS_Store", "__MACOSX/x",
	} {
		put(t, filepath.Join(dir, name), "x")
	}
	all, err := Submissions(dir)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]int{}
	for _, s := range all {
		got[s.Student] = len(s.Paths)
	}
	if want := map[string]int{"Zoë Müller": 1, "Ann Lee": 1, "lovelaceada_555": 2, "grace hopper": 1, "alan": 1}; !reflect.DeepEqual(got, want) {
		t.Errorf("%v, and not %v", got, want)
	}
}

func TestUnpackKeepsFilesInsideSubmissionFolder(t *testing.T) {
	dir := t.TempDir()
	secret := put(t, filepath.Join(dir, "secret"), "the solution")
	put(t, filepath.Join(dir, "linked/main.go"), "x")
	if err := os.Symlink(secret, filepath.Join(dir, "linked/node.wasm")); err != nil {
		t.Skip("this machine has no links: ", err)
	}
	tgz := filepath.Join(dir, "a.tgz")
	f, err := os.Create(tgz)
	if err != nil {
		t.Fatal(err)
	}
	gz := gzip.NewWriter(f)
	w := tar.NewWriter(gz)
	w.WriteHeader(&tar.Header{Name: "ada/main.go", Typeflag: tar.TypeReg, Size: 1, Mode: 0o755})
	w.Write([]byte("x"))
	w.WriteHeader(&tar.Header{Name: "ada/node.wasm", Typeflag: tar.TypeSymlink, Linkname: secret})
	w.Close()
	gz.Close()
	f.Close()
	for _, tc := range []struct {
		path, files, why string
	}{
		{zipped(t, filepath.Join(dir, "a.zip"), "hw1/main.go", `hw1\sub\b.go`, "__MACOSX/hw1/._main.go"), "main.go sub/b.go", ""},
		{filepath.Dir(put(t, filepath.Join(dir, "moodle/.x"), "")), "", "the submission is empty"},
		{filepath.Join(dir, "linked"), "main.go", ""},
		{tgz, "main.go", ""},
		{zipped(t, filepath.Join(dir, "out.zip"), "../../out"), "", "out.zip could not be unpacked: the path ../../out leads outside the archive"},
		{put(t, filepath.Join(dir, "cut.zip"), "PK"), "", "cut.zip could not be unpacked: zip: not a valid zip file"},
		{put(t, filepath.Join(dir, "plan.yaml"), "format: 1"), "plan.yaml", ""},
	} {
		root, why, err := Submission{Paths: []string{tc.path}}.Unpack(t.TempDir())
		if err != nil {
			t.Errorf("%s: %v", tc.path, err)
			continue
		}
		var files []string
		if why == "" {
			filepath.WalkDir(root, func(path string, d os.DirEntry, err error) error {
				if name, _ := filepath.Rel(root, path); err == nil && !d.IsDir() {
					files = append(files, filepath.ToSlash(name))
				}
				return err
			})
		}
		if strings.Join(files, " ") != tc.files || why != tc.why {
			t.Errorf("%s: %v, %q; want %s, %q", tc.path, files, why, tc.files, tc.why)
		}
	}
}

func TestSubmissionBuildReturnsCommandOrFailureReason(t *testing.T) {
	dir := t.TempDir()
	put(t, filepath.Join(dir, "node.py"), "x")
	outside := put(t, filepath.Join(t.TempDir(), "solution.wasm"), "x")
	run := func(ctx context.Context, folder string, command, env []string) (string, error) {
		if command[1] == "sleeps" {
			<-ctx.Done()
			return "still busy", ctx.Err()
		}
		if command[1] == "fails" {
			return folder + "/main.go:1: no package", exec.Command("go", "no such command").Run()
		}
		return "", os.Symlink(outside, filepath.Join(folder, "node.wasm"))
	}
	for _, tc := range []struct{ build, why, err string }{
		{"{when: '*.py', program: [go, node.py]}", "", ""},
		{"{when: go.mod, program: [node.wasm]}", "cannot choose how to build the submission: it has no go.mod", ""},
		{"{run: [go, fails], program: [node.wasm]}", "the build failed: go fails:\nmain.go:1: no package", ""},
		{"{run: [go, sleeps], time: 20ms, program: [node.wasm]}", "the build did not finish within 20ms:\nstill busy", ""},
		{"{program: [node.wasm]}", "the node program node.wasm is missing", ""},
		{"{program: [nosuchinterpreter, node.py]}", "", "cannot run submissions: nosuchinterpreter is not installed on this machine"},
		{"{run: [go, links], program: [node.wasm]}", "the node program node.wasm is not a regular file inside the submission", ""},
	} {
		a, err := Parse("a.yaml", []byte("format: 1\nname: a\nlab: echo\nbuild: ["+tc.build+"]\ntasks: [{nemesis: none, points: {E1: 1}}]"))
		if err != nil {
			t.Fatal(err)
		}
		b, why := a.Choose(dir)
		var command []string
		if why == "" {
			command, why, err = b.Make(context.Background(), dir, nil, run)
		}
		output := ""
		if err != nil {
			output = err.Error()
		}
		if why != tc.why || output != tc.err {
			t.Errorf("%s: %q, %q", tc.build, why, output)
		}
		if why == "" && err == nil && (len(command) != 2 || command[1] != filepath.Join(dir, "node.py")) {
			t.Errorf("%s: %q", tc.build, command)
		}
	}
}

// Unpack unpacks a submission without the rules of an assignment.
func (s Submission) Unpack(to string) (root, why string, err error) { return s.unpack(&copier{}, to) }
