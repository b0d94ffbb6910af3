// Package examples has the compose projects that lab init --example copies. Each is one folder of this package.
package examples

import (
	"embed"
	"io/fs"
	"slices"
	"strings"
)

//go:embed etcd http-service postgres-replica redis-sentinel
var embedded embed.FS

// Names returns the names of the examples, sorted.
func Names() []string {
	var names []string
	folders, _ := embedded.ReadDir(".")
	for _, folder := range folders {
		names = append(names, folder.Name())
	}
	return names
}

// Files returns the files of an example by their paths, which have slashes. It returns nil for an unknown name.
func Files(name string) map[string][]byte {
	if !slices.Contains(Names(), name) {
		return nil
	}
	files := map[string][]byte{}
	fs.WalkDir(embedded, name, func(path string, entry fs.DirEntry, _ error) error {
		if !entry.IsDir() {
			// A folder with a go.mod cannot be embedded, so go.mod and go.sum are stored with a suffix.
			files[strings.TrimSuffix(strings.TrimPrefix(path, name+"/"), ".embed")], _ = embedded.ReadFile(path)
		}
		return nil
	})
	return files
}
