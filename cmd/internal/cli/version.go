package cli

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
)

// version is the release number, which package names contain and assignments can pin. docs/develop/contributing.md says
// when it rises.
const version = "1.6.0"

// commit and source are set by the Makefile. source identifies the source code independently of the commit, so that all
// builds of the same source reproduce a run byte for byte, whatever else was committed in between.
var commit, source string

// buildID returns an identifier of this build: the source identifier if it is known, or else the hash of the
// executable.
func buildID() (string, error) {
	if source != "" {
		return "source:" + source, nil
	}
	path, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find this executable: %w", err)
	}
	return hashFile(filepath.Clean(path))
}

// builtFrom returns the commit of this program, or "" if it is not known.
func builtFrom() string {
	of := commit
	info, ok := debug.ReadBuildInfo()
	if of == "" && ok && info.Main.Path == "faultlab" { // otherwise the commit is that of a module with its own labs
		set := map[string]string{}
		for _, s := range info.Settings {
			set[s.Key] = s.Value
		}
		of = set["vcs.revision"]
		of = of[:min(12, len(of))]
		if set["vcs.modified"] == "true" {
			of += "+changes"
		}
	}
	return of
}

// versionID returns the version that grades record: 1.6.0+4f1c2ab90d3e, or 1.6.0 if the commit is not known.
func versionID() string { return strings.TrimSuffix(version+"+"+builtFrom(), "+") }

// versionText returns one line with the version, the commit if it is known, the Go release and the platform.
func versionText() string {
	return fmt.Sprintf("%s, %s %s/%s", versionAndCommit(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

func versionAndCommit() string {
	return fmt.Sprintf("lab %s, commit %s", version, cmp.Or(builtFrom(), "unknown"))
}

func (a *app) versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version, the commit and the Go release",
		Args:  atMost(0, "no arguments"),
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintln(a.out, versionText())
			return err
		},
	}
}

func hashFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return "sha256:" + hex.EncodeToString(h.Sum(nil)), nil
}
