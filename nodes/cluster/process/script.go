package process

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/internal/text"
)

// shell runs scripts that have no #! line, as it does under Maelstrom.
const shell = "/bin/sh"

// otherLanguages are the extensions of scripts that must not be passed to /bin/sh. For these scripts, an error about
// the missing #! line is more useful.
var otherLanguages = []string{".py", ".rb", ".js", ".mjs", ".cjs", ".ts", ".pl", ".php", ".lua", ".clj", ".exs", ".go"}

// needsShell reports whether the file at path is a shell script without a #! line.
func needsShell(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	if slices.Contains(otherLanguages, strings.ToLower(filepath.Ext(path))) {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head, err := io.ReadAll(io.LimitReader(f, 512))
	if err != nil || len(head) == 0 || bytes.IndexByte(head, 0) >= 0 { // the header of a compiled program has a zero byte
		return false
	}
	return !bytes.HasPrefix(text.Decode(head), []byte("#!"))
}
