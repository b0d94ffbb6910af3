package installed

import (
	"runtime"
	"testing"
)

func TestProjectIsOutermostFolderThatIsNotStandard(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the paths are those of Unix")
	}
	for path, want := range map[string]string{
		"/usr/local/share/course/submissions/ada": "/usr/local/share/course",
		"/opt/course/lib/key":                     "/opt/course",
		"/usr/share/key":                          "/usr/share/key",
		"/usr/local/bin":                          "/usr/local/bin",
		"/home/ada/course/key":                    "/home/ada/course/key",
		"/usr2/course/key":                        "/usr2/course/key",
	} {
		if got := Project(path); got != want {
			t.Errorf("Project(%s) = %s, want %s", path, got, want)
		}
	}
}
