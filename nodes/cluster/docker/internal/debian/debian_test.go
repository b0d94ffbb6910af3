//go:build unix

package debian

import (
	"archive/tar"
	"bytes"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A machine is a root folder with a package database.
type machine struct {
	*testing.T
	root   string
	status string
}

func (m *machine) must(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

func (m *machine) write(name, text string, mode fs.FileMode) {
	m.Helper()
	m.mkdir(filepath.Dir(name))
	m.must(os.WriteFile(filepath.Join(m.root, name), []byte(text), mode))
	m.must(os.Chmod(filepath.Join(m.root, name), mode))
}

func (m *machine) mkdir(name string) {
	m.Helper()
	if _, err := os.Stat(filepath.Join(m.root, name)); err != nil {
		m.mkdir(filepath.Dir(name))
		m.must(os.Mkdir(filepath.Join(m.root, name), 0o755))
		m.must(os.Chmod(filepath.Join(m.root, name), 0o755))
	}
}

func (m *machine) link(name, target string) {
	m.Helper()
	m.mkdir(filepath.Dir(name))
	m.must(os.Symlink(target, filepath.Join(m.root, name)))
}

// install records a package. The content of each file is the package's name. A path that ends in a slash is a directory.
func (m *machine) install(name, fields string, paths ...string) {
	m.Helper()
	list := "/.\n"
	for _, path := range paths {
		if strings.HasSuffix(path, "/") {
			m.mkdir(filepath.Clean(path))
		} else {
			m.write(path, name, 0o644)
		}
		list += strings.TrimSuffix(path, "/") + "\n"
	}
	m.write("/var/lib/dpkg/info/"+name+".list", list, 0o644)
	m.status += "Package: " + name + "\nStatus: install ok installed\nArchitecture: all\n" + fields + "\n\n"
	m.write("/var/lib/dpkg/status", m.status, 0o644)
}

// newMachine returns a machine with the package db, its dependencies, and some unrelated packages.
func newMachine(t *testing.T) *machine {
	m := &machine{T: t, root: t.TempDir()}
	m.mkdir("/usr/bin")
	m.link("/bin", "usr/bin")
	m.write("/etc/passwd", "root:x:0:0::/root:/bin/sh\ndb:SECRET:101:104::/var/lib/db:/bin/sh\nSECRET:x:1000:1000::/:\n", 0o644)
	m.write("/etc/group", "root:x:0:\ndb:x:104:SECRET,db\nSECRET:x:1000:\n", 0o644)
	m.install("shell", "Essential: yes", "/bin/sh")
	m.install("jre-old", "Provides: jre (= 8)", "/usr/lib/old/java")
	m.install("jre-new", "", "/usr/lib/new/", "/usr/lib/new/java", "/usr/lib/new/lib.py")
	m.install("libdb", "Depends: db", "/usr/lib/libdb.so")
	m.install("editor", "", "/usr/bin/editor", "/usr/lib/new/editor-plugin")
	shipped := fmt.Sprintf("%x", md5.Sum([]byte("db")))
	m.install("db", "Pre-Depends: libdb:any (>= 1)\nDepends: absent | jre-new,\n jre-new | editor\nRecommends: editor\n"+
		"Conffiles:\n /etc/db/shipped.conf "+shipped+"\n /etc/db/edited.conf "+shipped,
		"/usr/bin/db", "/etc/db/", "/etc/db/shipped.conf", "/etc/db/edited.conf", "/usr/lib/db/", "/var/lib/db/",
		"/usr/share/doc/db/manual", "/usr/share/doc/db/copyright")
	return m
}

// files returns the archive of some packages: a file's content, "-> TARGET" for a link, or a directory's mode and owner.
func (m *machine) files(names ...string) map[string]string {
	m.Helper()
	tree, err := Collect(m.root, names)
	m.must(err)
	var archive bytes.Buffer
	m.must(tree.WriteTar(&archive))
	files := map[string]string{}
	for reader := tar.NewReader(&archive); ; {
		h, err := reader.Next()
		if err == io.EOF {
			return files
		}
		m.must(err)
		text, err := io.ReadAll(reader)
		m.must(err)
		switch files["/"+h.Name] = string(text); h.Typeflag {
		case tar.TypeDir:
			files["/"+h.Name] = fmt.Sprintf("dir %o %d:%d", h.Mode, h.Uid, h.Gid)
		case tar.TypeSymlink:
			files["/"+h.Name] = "-> " + h.Linkname
		case tar.TypeLink:
			files["/"+h.Name] = "= /" + h.Linkname
		}
	}
}

// expect checks the start of each file's description. An empty string means that the file must be absent.
func expect(t *testing.T, files, want map[string]string) {
	t.Helper()
	for name, prefix := range want {
		if got, present := files[name]; present != (prefix != "") || !strings.HasPrefix(got, prefix) {
			t.Errorf("%s is %q (present: %v), want %q", name, got, present, prefix)
		}
	}
}

func TestATreeHasThePackageItsDependenciesAndTheEssentialPackages(t *testing.T) {
	m := newMachine(t)
	expect(t, m.files("db"), map[string]string{
		"/usr/bin/db": "db", "/usr/lib/libdb.so": "libdb", "/usr/lib/new/java": "jre-new",
		"/bin": "-> usr/bin", "/usr/bin/sh": "shell", "/bin/sh": "", "/tmp": "dir 1777",
		"/usr/bin/editor": "", "/usr/lib/new/editor-plugin": "", "/usr/lib/old/java": "",
		"/usr/share/doc/db/copyright": "db", "/usr/share/doc/db/manual": "",
	})
	expect(t, m.files("jre"), map[string]string{"/usr/lib/old/java": "jre-old", "/usr/bin/db": ""})
}

func TestATreeHasNoDataOrSecretsOfTheMachine(t *testing.T) {
	m := newMachine(t)
	m.write("/var/lib/dpkg/info/db.postinst", "/etc/shadow /etc/hostname /etc/db /etc/db/password /etc/db/keys/key "+
		"/var/lib/db /var/lib/db/table /var/log/db/log", 0o755)
	for _, name := range []string{
		"/etc/shadow", "/etc/hostname", "/etc/db/local.conf", "/etc/db/keys/key", "/var/lib/db/table", "/var/log/db/log",
		"/usr/lib/db/.env",
	} {
		m.write(name, "SECRET", 0o644)
	}
	m.must(os.Chmod(filepath.Join(m.root, "/etc/db/keys"), 0o700))
	m.write("/etc/db/password", "SECRET", 0o600)
	m.write("/etc/db/edited.conf", "SECRET", 0o640)
	m.write("/etc/db/shipped.conf", "db", 0o640)

	files := m.files("db")
	for name, text := range files {
		if strings.Contains(text, "SECRET") {
			t.Errorf("%s has a secret: %q", name, text)
		}
	}
	expect(t, files, map[string]string{
		"/etc/db/shipped.conf": "db", "/var/lib/db": "dir",
		"/etc/passwd": "root:*:0:0::/root:/bin/sh\ndb:*:101:104:", "/etc/group": "root:*:0:\ndb:*:104:db\n",
	})
	tree, err := Collect(m.root, []string{"db"})
	m.must(err)
	if len(tree.Omitted) != 1 || !strings.Contains(tree.Omitted[0], "/etc/db/edited.conf") {
		t.Errorf("reported as omitted: %q", tree.Omitted)
	}
}

func TestATreeHasTheFilesThatTheInstallationGenerated(t *testing.T) {
	m := newMachine(t)
	m.install("db-units", "", "/usr/lib/tmpfiles.d/db.conf")
	m.write("/usr/lib/tmpfiles.d/db.conf", "# comment\n\nd /var/run/db 2750 db db -\nr /run/removed\n", 0o644)
	m.write("/var/lib/dpkg/info/db.postinst", "dir=/etc/db\necho >$dir/made.conf >/etc/default/db\nmkdir /var/log/db", 0o755)
	m.mkdir("/var/log/db")
	for _, name := range []string{
		"/etc/db/made.conf", "/etc/default/db", "/usr/lib/db/classes.jsa",
		"/usr/lib/new/__pycache__/lib.cpython-311.pyc", "/usr/lib/new/__pycache__/other.cpython-311.pyc",
	} {
		m.write(name, "made", 0o644)
	}
	expect(t, m.files("db", "db-units"), map[string]string{
		"/etc/db/made.conf": "made", "/etc/default/db": "made", "/usr/lib/db/classes.jsa": "made",
		"/usr/lib/new/__pycache__/lib.cpython-311.pyc": "made", "/usr/lib/new/__pycache__/other.cpython-311.pyc": "",
		"/var/log/db": "dir", "/run/db": "dir 2750 101:104", "/run/removed": "",
	})
}

func TestAnAlternativeLeadsToAChoiceInTheTree(t *testing.T) {
	m := newMachine(t)
	m.write("/var/lib/dpkg/alternatives/java", "manual\n/usr/bin/java\njavalib\n/usr/lib/javalib\n\n"+
		"/usr/lib/new/java\n17\n/usr/lib/new/lib.py\n/usr/lib/old/java\n8\n\n\n", 0o644)
	m.link("/etc/alternatives/java", "/usr/lib/old/java")
	expect(t, m.files("db"), map[string]string{
		"/usr/bin/java": "-> /etc/alternatives/java", "/etc/alternatives/java": "-> /usr/lib/new/java",
		"/usr/lib/javalib": "-> /etc/alternatives/javalib", "/etc/alternatives/javalib": "-> /usr/lib/new/lib.py",
	})
	expect(t, m.files("db", "jre-old"), map[string]string{
		"/etc/alternatives/java": "-> /usr/lib/old/java", "/usr/lib/javalib": "",
	})
	expect(t, m.files("editor"), map[string]string{"/usr/bin/java": ""})
}

func TestADiversionAppliesOnlyWithThePackageThatMadeIt(t *testing.T) {
	m := newMachine(t)
	m.install("wrapper", "", "/usr/bin/db")
	m.write("/usr/bin/db.real", "db", 0o755)
	m.write("/var/lib/dpkg/diversions", "/usr/bin/db\n/usr/bin/db.real\nwrapper\n", 0o644)
	expect(t, m.files("db"), map[string]string{"/usr/bin/db": "db", "/usr/bin/db.real": ""})
	expect(t, m.files("db", "wrapper"), map[string]string{"/usr/bin/db": "wrapper", "/usr/bin/db.real": "db"})
}

func TestHardLinksAreStoredOnce(t *testing.T) {
	m := newMachine(t)
	m.must(os.Link(filepath.Join(m.root, "/usr/bin/db"), filepath.Join(m.root, "/usr/lib/db/db")))
	expect(t, m.files("db"), map[string]string{"/usr/bin/db": "db", "/usr/lib/db/db": "= /usr/bin/db"})
}

func TestTheDigestChangesOnlyWithTheTree(t *testing.T) {
	m := newMachine(t)
	digest := func() string {
		tree, err := Collect(m.root, []string{"db"})
		m.must(err)
		return tree.Digest()
	}
	before := digest()
	m.write("/var/lib/db/table", "data", 0o644)
	m.install("unrelated", "", "/usr/bin/unrelated")
	if digest() != before {
		t.Error("files outside the tree changed the digest")
	}
	m.write("/usr/lib/libdb.so", "a new version", 0o644)
	if digest() == before {
		t.Error("a new library did not change the digest")
	}
}

func TestMissingPackagesAreNamed(t *testing.T) {
	m := newMachine(t)
	m.write("/var/lib/dpkg/status", m.status+"Package: removed\nStatus: deinstall ok config-files\nArchitecture: all\n", 0o644)
	_, err := Collect(m.root, []string{"absent", "db", "removed"})
	if missing, ok := errors.AsType[*NotInstalledError](err); !ok || !slices.Equal(missing.Names, []string{"absent", "removed"}) {
		t.Errorf("got %v", err)
	}
	if _, err := Collect(t.TempDir(), []string{"db"}); !errors.Is(err, ErrNoDatabase) {
		t.Errorf("without a database: %v", err)
	}
}
