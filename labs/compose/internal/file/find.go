package file

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/consts"
)

// This file chooses the files to read. The options of package cli cannot do that, because they resolve COMPOSE_FILE against
// the working directory, and search its parents.

// Find returns the paths of the compose file and of the override file with standard names in a folder. A path is "" if the
// folder has no such file.
func Find(dir string) (base, override string) {
	return firstFile(dir, cli.DefaultFileNames), firstFile(dir, cli.DefaultOverrideFileNames)
}

func firstFile(dir string, names []string) string {
	for _, name := range names {
		if path := filepath.Join(dir, name); isFile(path) {
			return path
		}
	}
	return ""
}

// dotEnv returns the path of a folder's .env, or "". It may be a named pipe, which [ReadText] refuses.
func dotEnv(dir string) string {
	path := filepath.Join(dir, ".env")
	if info, err := os.Stat(path); err != nil || info.IsDir() {
		return ""
	}
	return path
}

// findFiles returns the absolute paths of the compose files that the arguments of [Load] stand for.
func (l *loading) findFiles(given []string) (paths []string, err error) {
	if len(given) == 0 {
		given = []string{"."}
	}
	for _, name := range given {
		path, err := filepath.Abs(name)
		if err != nil {
			return nil, fmt.Errorf("find %s: %w", name, err)
		}
		info, err := os.Stat(path)
		isFolder, dir := err == nil && info.IsDir(), filepath.Dir(path)
		if isFolder {
			dir, path = path, firstFile(path, cli.DefaultFileNames)
		}
		if len(given) == 1 && (isFolder || slices.Contains(cli.DefaultFileNames, filepath.Base(path))) {
			if listed, err := l.listedFiles(dir); isFolder && err != nil || listed != nil && (isFolder || listed[0] == path) {
				return listed, err
			}
			if _, override := Find(dir); override != "" && path != "" {
				l.warn(position{path: override}, "this file overrides %s", filepath.Base(path))
				return []string{path, override}, nil
			}
		}
		if path == "" {
			return nil, fmt.Errorf("%s: the folder has no compose.yaml or docker-compose.yml", name)
		}
		paths = append(paths, path)
	}
	return paths, nil
}

// listedFiles returns the files that COMPOSE_FILE selects for docker compose in a folder, or nil. After an error, it
// may return the first files.
func (l *loading) listedFiles(dir string) (paths []string, err error) {
	defer silenceLogrus()()
	trial := newLoading(l.options) // the warnings about .env come later
	trial.dir = dir
	variables, err := trial.environment()
	if err != nil || variables[consts.ComposeFilePath] == "" {
		return nil, trial.withoutSecrets(err)
	}
	separator := cmp.Or(variables[consts.ComposePathSeparator], string(os.PathListSeparator))
	for name := range strings.SplitSeq(variables[consts.ComposeFilePath], separator) {
		if paths = append(paths, absolute(dir, name)); !isFile(paths[len(paths)-1]) {
			return paths, fmt.Errorf("%s lists %q, which is not a file", consts.ComposeFilePath, name)
		}
	}
	if filepath.Dir(paths[0]) != dir && dotEnv(dir) != "" {
		return nil, fmt.Errorf("%s: lab reads only the .env beside the first file of %s; move it there, or name the files",
			dotEnv(dir), consts.ComposeFilePath)
	}
	return paths, nil
}
