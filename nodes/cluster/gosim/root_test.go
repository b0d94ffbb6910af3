//go:build linux && (amd64 || arm64)

package gosim

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestHostRootShowsOnlyInstalledAndGivenFiles(t *testing.T) {
	given, other := t.TempDir(), t.TempDir()
	err := errors.Join(os.WriteFile(filepath.Join(given, "file"), []byte("given\n"), 0o600),
		os.WriteFile(filepath.Join(other, "file"), []byte("secret\n"), 0o644), os.Symlink(other, filepath.Join(given, "link")))
	if err != nil {
		t.Fatal(err)
	}
	const script = `for f; do if [ -e "$f" ]; then echo "has $f"; fi; done; echo changed > "$1"`
	s := ordinary("n1", "sh", "-c", script, "sh", given+"/file", given+"/link/file", other+"/file", "/etc/shadow",
		"/etc/ssl/private", "/root/.profile")
	s.Root = hostRootWith(given)
	c := start(t, 1, s)
	c.runToExit("n1")
	if got, want := strings.TrimSpace(c.output("n1")), "has "+given+"/file"; !strings.HasSuffix(got, want) || strings.Contains(got, "\n") {
		t.Errorf("the output is %q, want only %q", got, want)
	}
	if text, _ := os.ReadFile(filepath.Join(given, "file")); string(text) != "given\n" {
		t.Errorf("the real file now has %q", text)
	}
}
