package grade

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestDifferentSubmissionsAreNeverMerged(t *testing.T) {
	for _, c := range []struct {
		files, students string // separated by |
		warned          bool
	}{
		{"Ann_1_assignsubmission_file/a|Ann_2_assignsubmission_file/a", "Ann (1)|Ann (2)", true},
		{"Ann.zip|Ann_2_assignsubmission_file_a.go|Ann_2_assignsubmission_file_b.go", "Ann (Ann.zip)|Ann (2)", true},
		{"Ada/a|ada/a", "Ada|ada", true},
		{"ada/a|ada.tar.gz|ada.zip", "ada|ada (ada.tar.gz)|ada (ada.zip)", true},
		{"Zoe\u0308/a|Zoë/a", "Zoe\u0308|Zoë (2)", true},
		{"a  b/a|a b/a", "a  b|a b (2)", true},
		{"M\xf6ller/a|M\xfcller/a", "M\xf6ller|M\xfcller (2)", true},
		{"hw_1_2_ada.zip|hw_1_2_bob.zip", "hw_1_2_ada|hw_1_2_bob", false},
		{"hw_1_7_attempt_2026-01-02-10.zip|hw_1_8_attempt_2026-01-02-10.zip", "hw_1_7_attempt_2026-01-02-10|hw_1_8_attempt_2026-01-02-10", false},
		{"lee_1_10_a.go|lee_2_11_a.go", "lee_1|lee_2", false},
		{"cs_101_1_ada.zip|cs_101_2_bob.zip", "cs_101", true},
		{"Ann_1_assignsubmission_file/a|Ann_1_assignsubmission_onlinetext/b", "Ann", false},
	} {
		t.Run(c.students, func(t *testing.T) {
			dir, files := t.TempDir(), strings.Split(c.files, "|")
			for _, name := range files {
				if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o777); err != nil {
					t.Skip("this file system rejects the name: ", err)
				}
				put(t, filepath.Join(dir, name), "x")
			}
			if entries, _ := os.ReadDir(dir); len(entries) < len(files) {
				t.Skip("this file system takes the names for one")
			}
			all, err := Submissions(dir)
			if err != nil {
				t.Fatal(err)
			}
			var students []string
			for _, s := range all {
				students = append(students, s.Student)
				for _, name := range files {
					entry, _, _ := strings.Cut(name, "/")
					if strings.Contains(s.Warning, filepath.Join(dir, entry)) != c.warned {
						t.Errorf("%s has the warning %q", s.Student, s.Warning)
					}
				}
			}
			if !slices.Equal(students, strings.Split(c.students, "|")) {
				t.Errorf("got %q", students)
			}
		})
	}
}

func TestNoFileOfASubmissionOverwritesAnother(t *testing.T) {
	dir := t.TempDir()
	first := put(t, filepath.Join(dir, "ada_1_10_main.go"), "one")
	same := put(t, filepath.Join(dir, "ada_1_11_main.go"), "one")
	other := put(t, filepath.Join(dir, "ada_1_12_main.go"), "one more")
	if _, why, err := (Submission{Paths: []string{first, same}}).Unpack(t.TempDir()); why != "" || err != nil {
		t.Errorf("the same file twice: %q, %v", why, err)
	}
	_, _, err := Submission{Paths: []string{first, other}}.Unpack(t.TempDir())
	if err == nil || !strings.Contains(err.Error(), first) || !strings.Contains(err.Error(), other) {
		t.Errorf("different files: %v", err)
	}
	twice := zipped(t, filepath.Join(dir, "a.zip"), "./main.go", "main.go")
	if _, why, err := (Submission{Paths: []string{twice}}).Unpack(t.TempDir()); why != "" || err != nil {
		t.Errorf("an archive that was appended to: %q, %v", why, err)
	}
}

func TestADateInANameIsNoIDOfCanvas(t *testing.T) {
	for name, want := range map[string]int{"bob_hw_2027_01_09": 0, "bob_2027_11_20.zip": 0, "bob_43_504_hw_2027_11_20.zip": 1} {
		if got := canvasReadings(name); len(got) != want {
			t.Errorf("%s has the readings %+v, want %d", name, got, want)
		}
	}
}
