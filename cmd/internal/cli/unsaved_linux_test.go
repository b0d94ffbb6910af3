package cli

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// limited runs lab in a process whose shell has executed limits first.
func limited(t *testing.T, limits, args string) (status int, output string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	c := exec.Command("sh", "-c", limits+`; exec "$0" `+args, self)
	c.Env = append(os.Environ(), nodeArgs+"=typed")
	text, err := c.CombinedOutput()
	if c.ProcessState == nil {
		t.Fatal(err)
	}
	return c.ProcessState.ExitCode(), string(text)
}

const failingRun = "run register --bug ack-before-sync --nemesis power-loss:all --seed 3 --time 1m"

func TestFullStoreHidesNoFailure(t *testing.T) {
	t.Chdir(t.TempDir())
	if status, output := limited(t, ":", failingRun+" --store saved"); status != Failed {
		t.Fatal(status, output)
	}
	for _, c := range []struct {
		args   string
		status int
		want   string
	}{
		{failingRun + " --format json=result.json", Failed, "repeat it:"},
		{failingRun + " --seeds 2", Failed, "repeat it:"},
		{"replay saved/latest", Failed, "repeat it:"},
		{"shrink saved/latest --attempts 1", Failed, "repeat it:"},
		{"run register --nemesis none --time 10s", Usage, "verdict:    pass"},
	} {
		status, output := limited(t, "ulimit -f 1", c.args)
		if status != c.status || !strings.Contains(output, c.want) || !strings.Contains(output, "cannot write to the store") {
			t.Errorf("%s: exit status %d\n%s", c.args, status, output)
		}
	}
	if left, _ := filepath.Glob("store/register/*"); len(left) > 0 {
		t.Errorf("the store has %v", left)
	}
	if entries, _ := os.ReadDir("."); len(entries) != 2 {
		t.Errorf("the working directory has %v", entries)
	}
}

func TestSavedFilesRespectTheUmask(t *testing.T) {
	t.Chdir(t.TempDir())
	if status, output := limited(t, "umask 077", failingRun+" --seeds 2 --format json=result.json"); status != Failed {
		t.Fatal(status, output)
	}
	err := filepath.Walk(".", func(path string, info fs.FileInfo, err error) error {
		if err == nil && path != "." && info.Mode()&fs.ModeSymlink == 0 && info.Mode()&0o077 != 0 {
			t.Errorf("%s has mode %v", path, info.Mode())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
