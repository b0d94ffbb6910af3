package docker

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func TestEnginesWithoutARouteToTheirContainersAreIsolated(t *testing.T) {
	t.Setenv("WSL_DISTRO_NAME", "")
	own := fmt.Sprintf("%d:%d", os.Getuid(), os.Getgid())
	for _, c := range []struct {
		goos, system, security string
		want                   Installation
	}{
		{"linux", "Debian GNU/Linux 12", "name=seccomp,profile=default", Installation{User: own}},
		{"linux", "Debian GNU/Linux 12", "name=rootless", Installation{Isolated: true, User: "0:0"}},
		{"linux", "Docker Desktop", "", Installation{Isolated: true, User: "0:0"}},
		{"windows", "Docker Desktop", "", Installation{Isolated: true, User: "0:0"}},
		{"darwin", "Ubuntu 24.04 LTS", "", Installation{Isolated: true, User: own}},
		{"darwin", "OrbStack", "", Installation{User: own}},
	} {
		if got := classifyEngine(c.goos, c.system, []string{c.security}); got != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestWindowsPathsSurviveTheContainer(t *testing.T) {
	for host, inside := range map[string]string{`C:\Users\Zoë Li\p`: "/c/Users/Zoë Li/p", `D:\`: "/d/", `..\a`: "../a"} {
		if got, back := fromWindows(host), toWindows(inside); got != inside || back != host {
			t.Errorf("%s became %s, and %s became %s", host, got, inside, back)
		}
	}
}

func TestWorkspaceMountsEachFolderOnceWithTheLeastAccess(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil || runtime.GOOS == "windows" {
		t.Skip("it needs symbolic links")
	}
	for _, name := range []string{"repo/app/sub", "repo/lib", "repo-2", "real"} {
		if err := os.MkdirAll(filepath.Join(root, name), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("real", root+"/link"); err != nil {
		t.Fatal(err)
	}
	mounts, err := workspaceMounts([]Folder{
		{Path: root + "/repo/app"}, {Path: root + "/repo/app", Writable: true}, {Path: root + "/repo/app/sub", Writable: true},
		{Path: root + "/repo/lib"}, {Path: root + "/repo"}, {Path: root + "/repo-2"}, {Path: root + "/absent"},
		{Path: root + "/link"},
	})
	var got []string
	for _, m := range mounts {
		got = append(got, strings.ReplaceAll(fmt.Sprint(m.Source, " ", m.Target, " ", m.ReadOnly), root+"/", ""))
	}
	want := []string{"real link true", "real real true", "repo repo true", "repo-2 repo-2 true", "repo/app repo/app false"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	if _, err := workspaceMounts([]Folder{{Path: "/"}}); err == nil {
		t.Error("the root folder was mounted")
	}
}

func TestWorkspaceInheritsOnlyPortableVariables(t *testing.T) {
	w := Workspace{Dir: "/p", Env: map[string]string{"GOCACHE": "/cache"}}
	env := w.environment([]string{"Path=C:", "LD_PRELOAD=x", "GOCACHE=/host", "REPLICAS=a=3", "=C:=C:", "TMPDIR=/var"})
	env = slices.DeleteFunc(env, func(entry string) bool { return strings.HasPrefix(entry, "HOME=") })
	if want := []string{"GOCACHE=/cache", "PWD=/p", "REPLICAS=a=3", "TMPDIR=" + workspaceTemp}; !slices.Equal(env, want) {
		t.Errorf("got %q, want %q", env, want)
	}
}

func TestToolsSelectTheirDebianPackages(t *testing.T) {
	got, err := debianPackages([]string{"rustc", "javac", "python3", "java", "cargo"})
	if want := []string{"cargo", "default-jdk-headless"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	if _, err := debianPackages([]string{"python3", "ghc"}); err == nil || !strings.Contains(err.Error(), ContainerImageEnv) {
		t.Errorf("an unknown tool gave %v", err)
	}
}
