package store

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func touch(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		os.MkdirAll(filepath.Dir(name), 0o777)
		if err := os.WriteFile(name, nil, 0o666); err != nil {
			t.Fatal(err)
		}
	}
}

func TestDefaultStoreAvoidsSourceCode(t *testing.T) {
	for files, want := range map[string]string{
		"":                              "store",
		"store/junit.xml":               "store",
		"store/queue/covered.json":      "store",
		"store/queue/RUN/nodes/n1/a.py": "store",
		"store/store.go store/latest":   "store",
		"store":                         "lab-store",
		"store/store.go":                "lab-store",
		"store/latest/api.go":           "lab-store",
		"store/memory/__init__.py":      "lab-store",
		"store/a.go store/latest lab-store/latest": "lab-store",
	} {
		t.Chdir(t.TempDir())
		touch(t, strings.Fields(files)...)
		if got := Default(); got != want {
			t.Errorf("with %q, the store is %s, want %s", files, got, want)
		}
	}
}

func TestGitIgnoresRunsButNotTheUsersFiles(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	t.Chdir(t.TempDir())
	s := Store{Dir: "store", Started: time.Now()}
	if err := s.Open("queue"); err != nil {
		t.Fatal(err)
	}
	run := s.path("queue", "7")
	touch(t, run+"/run.json", "store/queue/"+coveredFile, "store/.nats/meta", "store/store.go", "store/queue/queue.go", "store/queue/latest")
	if err := s.SetLatest(run); err != nil {
		t.Fatal(err)
	}
	var out []byte
	for _, args := range []string{"init -q", "ls-files --others --exclude-per-directory=.gitignore"} {
		var err error
		if out, err = exec.Command("git", strings.Fields(args)...).Output(); err != nil {
			t.Fatal(err)
		}
	}
	if want := "store/queue/latest\nstore/queue/queue.go\nstore/store.go\n"; string(out) != want {
		t.Errorf("git would add:\n%swant:\n%s", out, want)
	}
}

func TestOpenWritesNoGitignoreInTheWorkingDirectory(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	if err := (Store{Dir: dir}).Open("queue"); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(".gitignore"); err == nil {
		t.Error("the working directory has a .gitignore")
	}
}

func TestOpenKeepsTheUsersGitignore(t *testing.T) {
	t.Chdir(t.TempDir())
	touch(t, "store/.gitignore")
	if err := (Store{Dir: "store"}).Open("queue"); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile("store/.gitignore"); err != nil || len(text) > 0 {
		t.Errorf("the file has %q: %v", text, err)
	}
}
