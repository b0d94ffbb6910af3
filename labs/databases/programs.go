package databases

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// programFolders are the folders outside PATH in which images keep servers.
var programFolders = []string{
	"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/", "/usr/local/*/bin", "/opt/*/bin", "/opt/*/*/bin",
}

// findProgram returns the path of a program. It searches PATH, then the given folders, then programFolders.
func findProgram(name string, folders ...string) (string, error) {
	if path, err := exec.LookPath(name); err == nil {
		return path, nil
	}
	for _, folder := range slices.Concat(folders, programFolders) {
		if path, err := exec.LookPath(newest(filepath.Join(folder, name))); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("the program %s is neither in PATH nor in a usual folder", name)
}

// newest returns the highest version among the matches of the first pattern that has any, or "".
func newest(patterns ...string) string {
	for _, pattern := range patterns {
		if found, _ := filepath.Glob(pattern); len(found) > 0 {
			return slices.MaxFunc(found, func(a, b string) int { // 9 is lower than 10
				return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
			})
		}
	}
	return ""
}

// installedIn returns the folder that holds a program, with symbolic links resolved, or "".
func installedIn(name string, folders ...string) string {
	path, err := findProgram(name, folders...)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil {
		return ""
	}
	return filepath.Dir(path)
}

// command returns the command that runs a server's program.
func command(name string, args ...string) (*exec.Cmd, error) {
	path, err := findProgram(name)
	if err != nil {
		return nil, err
	}
	return exec.Command(path, args...), nil
}

// checkProgram returns an error unless the program exists and runs.
func checkProgram(ctx context.Context, name string) error {
	path, err := findProgram(name)
	if err != nil {
		return err
	}
	return runQuietly(exec.CommandContext(ctx, path, "--version"))
}

// runQuietly runs a command. If the command fails, the error has the end of its standard error, on one line.
func runQuietly(c *exec.Cmd) error {
	const maxWords = 80
	var stderr strings.Builder
	c.Stderr = &stderr
	if err := c.Run(); err != nil {
		words := strings.Fields(stderr.String())
		return fmt.Errorf("%s: %w: %s", filepath.Base(c.Path), err, strings.Join(words[max(0, len(words)-maxWords):], " "))
	}
	return nil
}

// unsetEnv removes the matching variables from the environment of the adapter, and so from that of its server.
func unsetEnv(match func(name string) bool) {
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); match(name) {
			os.Unsetenv(name)
		}
	}
}
