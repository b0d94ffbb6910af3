//go:build linux

package rootfs

import (
	"errors"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// namesBelow returns the paths of the files and links at and below an entry.
func namesBelow(prefix string, e *Entry) (names []string) {
	name := path.Join(prefix, e.Name)
	if e.Mode&TypeMask != Directory {
		return []string{name}
	}
	for _, child := range e.Children() {
		names = append(names, namesBelow(name, child)...)
	}
	return names
}

func TestHostRootHasOnlySelectedFiles(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	in := func(name string) string { return filepath.Join(dir, name) }
	for _, name := range strings.Fields("usr/tool usr/private usr/closed/a usr/course/key usr/course/jdk/java home/b") {
		err = errors.Join(err, os.MkdirAll(filepath.Dir(in(name)), 0o755), os.WriteFile(in(name), nil, 0o644))
	}
	for _, name := range strings.Fields("usr usr/tool usr/closed/a usr/course usr/course/key usr/course/jdk usr/course/jdk/java") {
		err = errors.Join(err, os.Chmod(in(name), 0o755)) // whatever the umask is
	}
	err = errors.Join(err, os.Chmod(in("usr/private"), 0o640), os.Chmod(in("usr/closed"), 0o751),
		syscall.Mkfifo(in("usr/fifo"), 0o666), os.Symlink(in("home"), in("usr/out")), os.Symlink("usr", in("link")),
		os.Link(in("usr/course/key"), in("usr/same")), os.Symlink("loop", in("loop")))
	if err != nil {
		t.Fatal(err)
	}
	usr := []string{in("usr")}
	for name, c := range map[string]struct {
		host Host
		want string
	}{
		"public": {Host{Public: usr}, "usr/course/jdk/java usr/course/key usr/out usr/same usr/tool"},
		"given": {
			Host{Given: usr}, "usr/closed/a usr/course/jdk/java usr/course/key usr/out usr/private usr/same usr/tool",
		},
		"hidden file": {Host{Public: usr, Hidden: []string{in("link/course/key")}}, "usr/course/jdk/java usr/out usr/tool"},
		"given inside a hidden folder": {
			Host{Public: usr, Hidden: []string{in("usr/course")}, Given: []string{in("usr/course/jdk")}},
			"usr/course/jdk/java usr/out usr/same usr/tool",
		},
		"public only": {
			Host{Given: []string{in("usr/private")}, Moved: map[string]string{in("x"): in("usr")}, PublicOnly: true},
			"x/course/jdk/java x/course/key x/out x/same x/tool",
		},
		"path through a link": {Host{Given: []string{in("link/tool"), in("loop"), in("missing")}}, "link loop usr/tool"},
		"moved and in memory": {
			Host{Moved: map[string]string{in("x"): in("home")}, Files: map[string]File{in("y/z"): {}}}, "x/b y/z",
		},
	} {
		got := strings.ReplaceAll(strings.Join(namesBelow("", c.host.Open()), " "), dir+"/", "")
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
