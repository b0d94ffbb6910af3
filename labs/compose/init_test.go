package compose

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/workload"
	"faultlab/labs/examples"
)

// folderWith returns a new folder with these files.
func folderWith(t testing.TB, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// folderContent returns the text of each file below a folder.
func folderContent(dir string) map[string]string {
	files := map[string]string{}
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, _ error) error {
		if text, err := os.ReadFile(filepath.Join(dir, name)); err == nil {
			files[name] = string(text)
		}
		return nil
	})
	return files
}

// needPython puts the system's python3 first on PATH, since the shims of version managers are slow.
func needPython(t testing.TB) {
	t.Setenv("VIRTUAL_ENV", "")
	if _, err := os.Stat("/usr/bin/python3"); err == nil {
		t.Setenv("PATH", "/usr/bin:"+os.Getenv("PATH"))
	}
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("python3 is not installed")
	}
}

func TestInitWritesAClientThatDefinesEveryFunction(t *testing.T) {
	t.Setenv("IMAGE", "server")
	cases := []InitOptions{{Workload: "log", Client: "go"}, {Workload: "Txn_List_Append", Client: " Go "}}
	cases = append(cases, InitOptions{Workload: workload.Custom}, InitOptions{Workload: workload.Custom, Client: "go"})
	for _, w := range workload.All() {
		cases = append(cases, InitOptions{Workload: w.Name})
	}
	for _, o := range cases {
		t.Run(o.Workload+o.Client, func(t *testing.T) {
			if o.Client == "" {
				needPython(t)
			}
			dir := filepath.Join(t.TempDir(), "new", "my system")
			if _, err := Init(dir, o); err != nil {
				t.Fatal(err)
			}
			s, err := Load(t.Context(), []string{dir}, Options{})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			c := s.about.Config
			if max(len(c.Defined), len(c.Declared)) != len(stubs(s.workload)) {
				t.Errorf("the client defines %v and declares %v", c.Defined, c.Declared)
			}
			if again, err := Init(dir, o); err != nil || len(again.Written) > 0 || again.Settings != "" {
				t.Errorf("a second call: %+v, %v", again, err)
			}
		})
	}
}

func TestInitKeepsAnExistingComposeFile(t *testing.T) {
	const own = "\ufeffversion: '3.8'\r\nservices:\r\n  db: {image: server}\r\n"
	dir := folderWith(t, map[string]string{"docker-compose.yml": own})
	result, err := Init(dir, InitOptions{Workload: "set"})
	want := []string{"client.py", "docker-compose.override.yml", "lab.py"}
	if err != nil || !slices.Equal(result.Written, want) {
		t.Fatalf("%+v, %v", result, err)
	}
	files := folderContent(dir)
	if files["docker-compose.yml"] != own || !strings.Contains(files["docker-compose.override.yml"], `version: "3.8"`) {
		t.Errorf("files: %q", files)
	}
	f, err := file.Load(t.Context(), []string{filepath.Join(dir, result.Compose)}, file.Options{})
	if err != nil || f.Settings.Workload != "set" || len(f.Project.Services) != 1 {
		t.Errorf("%+v, %v", f, err)
	}

	for name, files := range map[string]map[string]string{
		"an override": {"compose.yaml": own, "compose.override.yml": "services: {}"},
		"x-lab":       {"compose.yaml": own + "x-lab: {timeout: 1s}"},
	} {
		result, err := Init(folderWith(t, files), InitOptions{Workload: "set"})
		if err != nil || len(result.Written) != 2 || !strings.Contains(result.Settings, "workload: set") {
			t.Errorf("with %s: %+v, %v", name, result, err)
		}
	}
}

func TestInitWritesNothingIfItCannotWriteEverything(t *testing.T) {
	for want, o := range map[string]InitOptions{
		"never overwrites":   {},
		"lab init never":     {Example: "http-service"},
		"unknown workload":   {Workload: "sett"},
		"python or go":       {Client: "rust"},
		"postgres-replica":   {Example: "oracle"},
		"omit --workload":    {Example: "etcd", Client: "go"},
		"missing.star":       {Workload: "missing.star"},
		"client/client.go: ": {Client: "go"},
	} {
		before := map[string]string{"client.py": "mine", "client": "a file"}
		dir := folderWith(t, before)
		if _, err := Init(dir, o); !strings.Contains(filepath.ToSlash(fmt.Sprint(err)), want) {
			t.Errorf("%+v: got %v, want %q", o, err, want)
		}
		if after := folderContent(dir); !maps.Equal(after, before) {
			t.Errorf("%+v: the folder now has %v", o, slices.Collect(maps.Keys(after)))
		}
	}

	dir := filepath.Join(t.TempDir(), "new")
	tooLong := "z/" + strings.Repeat("x", 300)
	if _, err := writeNew(dir, map[string][]byte{"a/b": nil, tooLong: nil}); err == nil {
		t.Error("a name of 300 bytes was written")
	}
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the folder was left behind: %v", err)
	}
}

func TestInitCopiesAnExampleWithItsHelper(t *testing.T) {
	for _, name := range examples.Names() {
		dir := t.TempDir()
		result, err := Init(dir, InitOptions{Example: name})
		if err != nil {
			t.Fatal(err)
		}
		files := folderContent(dir)
		clients := 0
		for file := range examples.Files(name) {
			if extension, is := strings.CutPrefix(path.Base(file), "client."); is {
				if clients++; files[path.Join(path.Dir(file), "lab."+extension)] == "" {
					t.Errorf("%s: there is no helper beside %s", name, file)
				}
			}
		}
		if len(files) != len(examples.Files(name))+clients || clients == 0 && name != "antithesis" || files[result.Compose] == "" {
			t.Errorf("%s: %v", name, result.Written)
		}
	}
}
