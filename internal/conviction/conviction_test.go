package conviction

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestFindSearchesOnlyIfTheStoredRunPasses(t *testing.T) {
	const before = "lost-write\t7\nstale-read\t3\n"
	for _, test := range []struct {
		name, bug string
		failing   string // the only run that shows the bug
		renew     string
		searches  int
		after     string
	}{
		{"stored run fails", "lost-write", "7", "1", 0, before},
		{"seeds moved", "lost-write", "9", "", 1, before},
		{"seeds moved, renewed", "lost-write", "9", "1", 1, "lost-write\t9\nstale-read\t3\n"},
		{"new bug, renewed", "split-brain", "2", "1", 1, "lost-write\t7\nsplit-brain\t2\nstale-read\t3\n"},
		{"no run fails", "lost-write", "", "1", 1, before},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Setenv(renewVariable, test.renew)
			t.Chdir(t.TempDir())
			const path = "convictions.txt"
			if err := os.WriteFile(path, []byte(before), 0o644); err != nil {
				t.Fatal(err)
			}
			searches := 0
			repeat := func(run string) bool { return run == test.failing }
			found := Find(t, path, test.bug, repeat, func() (string, bool) {
				searches++
				return test.failing, test.failing != ""
			})
			if found != (test.failing != "") || searches != test.searches {
				t.Errorf("found is %v after %d searches, want %d searches", found, searches, test.searches)
			}
			if after, _ := os.ReadFile(path); string(after) != test.after {
				t.Errorf("the file has %q, want %q", after, test.after)
			}
		})
	}
}

func TestOnlyRenewalCreatesTheFolder(t *testing.T) {
	for renew, want := range map[string]string{"": "", "1": "lost-write\t7\n"} {
		t.Setenv(renewVariable, renew)
		t.Chdir(t.TempDir())
		const folder = "testdata"
		path := filepath.Join(folder, "convictions.txt")
		Find(t, path, "lost-write", func(string) bool { return false }, func() (string, bool) { return "7", true })
		_, err := os.Stat(folder)
		if got, _ := os.ReadFile(path); string(got) != want || (err == nil) != (want != "") {
			t.Errorf("with %s=%q, the file has %q, want %q; the folder: %v", renewVariable, renew, got, want, err)
		}
	}
}

func TestCheckoutRemembersItsSearches(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	root := t.TempDir()
	t.Chdir(root)
	for _, args := range [][]string{
		{"init", "main"},
		{"-C", "main", "-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "--allow-empty", "-m", "Start"},
		{"-C", "main", "worktree", "add", "../linked"},
	} {
		if out, err := exec.Command("git", args...).CombinedOutput(); err != nil {
			t.Fatalf("git %v: %v: %s", args, err, out)
		}
	}
	for folder, want := range map[string]int{"main": 1, "linked": 1, ".": 2} {
		t.Chdir(filepath.Join(root, folder))
		searches := 0
		for _, step := range []struct{ renew, stored string }{{"", ""}, {"1", "kit/lost-write\t7\n"}} {
			t.Setenv(renewVariable, step.renew)
			Find(t, "convictions.txt", "kit/lost-write", func(run string) bool { return run == "7" }, func() (string, bool) {
				searches++
				return "7", true
			})
			if got, _ := os.ReadFile("convictions.txt"); string(got) != step.stored {
				t.Errorf("in %s with %s=%q, the file has %q, want %q", folder, renewVariable, step.renew, got, step.stored)
			}
		}
		if searches != want {
			t.Errorf("in %s: %d searches, want %d", folder, searches, want)
		}
	}
}
