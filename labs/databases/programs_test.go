package databases

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// install creates an executable file below root and returns its path.
func install(t *testing.T, root, name string) string {
	path := filepath.Join(root, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, nil, 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAProgramIsFoundInPathOrElseInTheNewestFolder(t *testing.T) {
	root := t.TempDir()
	t.Setenv("PATH", root+"/bin")
	if _, err := findProgram("mydb", root+"/*/bin"); err == nil || !strings.Contains(err.Error(), "mydb") {
		t.Errorf("error %v; want one that names the program", err)
	}
	for _, name := range []string{"9/bin/mydb", "15/bin/mydb", "16/bin/mydb", "bin/mydb"} {
		want := install(t, root, name)
		if got, err := findProgram("mydb", root+"/*/bin"); got != want {
			t.Errorf("found %q, %v; want %q", got, err, want)
		}
	}
}

func TestRabbitmqIsFoundBesideItsCommands(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	erlexec := install(t, root, "otp/lib/erlang/erts-14.2/bin/erlexec")
	install(t, root, "mq/plugins/rabbit-4.0.1/ebin/rabbit.app")
	sbin := filepath.Dir(install(t, root, "mq/sbin/rabbitmq-server"))
	if err := os.Symlink(install(t, root, "otp/lib/erlang/bin/erl"), sbin+"/erl"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", sbin)
	if emulator, home, err := findRabbit(); emulator != filepath.Dir(erlexec) || home != root+"/mq" {
		t.Errorf("found %q and %q, %v", emulator, home, err)
	}
}
