package grade

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// folderOf writes files into a new folder.
func folderOf(t *testing.T, files map[string]string) string {
	t.Helper()
	dir, all := t.TempDir(), fstest.MapFS{}
	for name, text := range files {
		all[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(dir, all); err != nil {
		t.Fatal(err)
	}
	return dir
}

func assignmentWithBuild(t *testing.T, fields string) (*Assignment, error) {
	text := "format: 1\nname: a\nlab: echo\ntasks: [{nemesis: none, points: {E1: 1}}]\nbuild: [{program: [x], " + fields + "}]\n"
	dir := folderOf(t, map[string]string{"a.yaml": text, "key": "secret", "go.mod": "kit", "main.go": "the kit\n"})
	return Read(filepath.Join(dir, "a.yaml"))
}

func TestTheStudentsFilesAreLaidOverTheKit(t *testing.T) {
	type files = map[string]string
	for _, c := range []struct {
		name, fields    string
		submitted, want files
		ignored         string
	}{
		{
			"only the student's file", "files: [raft.go]",
			files{"raft.go": "own"}, files{"raft.go": "own", "main.go": "the kit\n"}, "",
		},
		{
			"an edited kit", "files: [raft.go]",
			files{"raft.go": "own", "main.go": "edited", "more.go": "", "notes.txt": "", "vendor/x.go": ""},
			files{"raft.go": "own", "main.go": "the kit\n"}, "main.go, more.go",
		},
		{
			"other line ends", "files: [raft.go]",
			files{"raft.go": "own", "main.go": "the kit\r\n"}, files{"raft.go": "own", "main.go": "the kit\n"}, "",
		},
		{"a folder in place of the kit", "files: [raft.go]", files{"main.go/x": ""}, files{"main.go": "the kit\n"}, ""},
		{
			"patterns and folders", "files: ['*.go', lib]",
			files{"main.go": "own", "lib/a/b": "own", "go.mod": "own"}, files{"main.go": "own", "lib/a/b": "own"}, "",
		},
		{"a byte order mark", "files: []", files{"main.go": "\ufeffown"}, files{"main.go": "own"}, ""},
		{"all files", "files: []", files{"main.go": "own", "a/b": "own"}, files{"main.go": "own", "a/b": "own"}, ""},
	} {
		a, err := assignmentWithBuild(t, "kit: [go.mod, main.go], "+c.fields)
		if err != nil {
			t.Fatal(err)
		}
		root, got := folderOf(t, c.submitted), files{}
		notice, err := a.Build[0].Assemble(root)
		if _, ignored, _ := strings.Cut(notice, "ignored its "); err != nil || ignored != c.ignored {
			t.Errorf("%s: notice %q, error %v", c.name, notice, err)
		}
		fs.WalkDir(os.DirFS(root), ".", func(name string, _ fs.DirEntry, _ error) error {
			if text, err := os.ReadFile(filepath.Join(root, name)); err == nil {
				got[name] = string(text)
			}
			return nil
		})
		c.want["go.mod"] = "kit"
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: the files are %q, want %q", c.name, got, c.want)
		}
	}
}

func TestInvalidFilesAndKitsAreRefused(t *testing.T) {
	for fields, want := range map[string]string{
		"modules: [a.org/b@latest]": "an exact version",
		"kit: [../key]":             "kit: ../key: use", "kit: [/etc/passwd]": "kit: /etc/passwd: use",
		"kit: [lost.go]": "lost.go is missing beside the assignment; as a student, restore it from the handout; as a teacher",
		"kit: [.]":       "not a regular file", "files: ['[']": "files: [: use", "files: [./main.go]": "files: ./main.go: use",
	} {
		if _, err := assignmentWithBuild(t, fields); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
}

func TestALoneFolderStaysIfTheBuildListsIt(t *testing.T) {
	a, err := assignmentWithBuild(t, "when: src/raft.go, files: [src]")
	if err != nil {
		t.Fatal(err)
	}
	submitted := folderOf(t, map[string]string{"ada/src/raft.go": "own"})
	root, _, err := a.Unpack(Submission{Paths: []string{submitted}}, t.TempDir())
	if _, why := a.Choose(root); why != "" || err != nil {
		t.Errorf("%s; error %v", why, err)
	}
}

func TestAFolderWhoseNameIsNotUTF8DoesNotStopTheGrader(t *testing.T) {
	root := t.TempDir()
	if err := os.Mkdir(filepath.Join(root, "\xdcbung"), 0o777); err != nil {
		t.Skip("the file system refuses the name: ", err)
	}
	if _, err := (&Build{Files: List{"main.go"}}).Assemble(root); err != nil {
		t.Error(err)
	}
}
