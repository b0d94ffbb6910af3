package cmd

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
)

// version is what packages are named by. Its first number rises only when something that worked no longer does.
const version = "1.0.0"

// The Makefile gives both. source names the same program as it is without its commit, so that a run can be repeated to the
// byte by all builds of one source, whatever else was committed meanwhile.
var commit, source string

// build returns the identity of this program: of its source, or else of its file.
func build() (string, error) {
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
	if of == "" && ok && info.Main.Path == "faultlab" { // or else it is the commit of a module with labs of its own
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

// versionID returns the version that grades record: 1.0.0+4f1c2ab90d3e, or 1.0.0 if the commit is not known.
func versionID() string { return strings.TrimSuffix(version+"+"+builtFrom(), "+") }

// versionText is one line: the version, the commit if it is known, the Go release and the system.
func versionText() string {
	of := cmp.Or(builtFrom(), "unknown")
	return fmt.Sprintf("lab %s, commit %s, %s %s/%s", version, of, runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

func (a *app) versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version, the commit and the Go release",
		Args:  atMost(0, "no argument"),
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintln(a.out, versionText())
			return err
		},
	}
}
