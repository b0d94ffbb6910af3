package regression

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"faultlab/cmd/internal/usage"
	"faultlab/internal/yamlfile"
)

// Find returns the files that paths name. A folder stands for all .yaml and .yml files below it, except compose
// files.
func Find(paths []string) (files []string, err error) {
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return nil, usage.Errorf("cannot read the regression %s: %w", path, usage.Cause(err))
		}
		if !info.IsDir() {
			files = append(files, path)
			continue
		}
		before := len(files)
		// With the final separator, the walk follows a link to a folder.
		err = filepath.WalkDir(path+string(filepath.Separator), func(name string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() && IsYAML(name) && !isComposeFile(name) {
				files = append(files, name)
			}
			return err
		})
		if err != nil {
			return nil, usage.Errorf("cannot read %s: %w", path, usage.Cause(err))
		}
		if len(files) == before {
			return nil, usage.Errorf("%s has no regression files (*.yaml); create one with lab shrink --save %s",
				path, filepath.Join(path, "NAME"))
		}
	}
	return files, nil
}

// IsYAML reports whether a file has an extension with which [Find] finds it in a folder.
func IsYAML(name string) bool {
	return slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(filepath.Ext(name)))
}

// isComposeFile reports whether a YAML file in a folder of regressions is a compose file, and therefore no regression.
func isComposeFile(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	var top map[string]yaml.Node
	if text, err := yamlfile.Read(path, file); err != nil || yaml.Unmarshal(text, &top) != nil {
		return false
	}
	has := func(key string) bool { _, ok := top[key]; return ok }
	return !has("lab") && (has("services") || has("x-lab"))
}
