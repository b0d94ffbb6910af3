package examples_test

import (
	"archive/zip"
	"bytes"
	"flag"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"faultlab/labs/examples"
)

var rewrite = flag.Bool("rewrite", false, "write modules.zip from the example folders")

// moduleExamples returns the examples that have a go.mod, and therefore reach lab init through modules.zip.
func moduleExamples() []string {
	return []string{
		"antithesis", "dragonboat", "etcd-releases", "go-libraries", "go-service", "hashicorp-raft", "nats-jetstream",
		"outbox",
	}
}

// sourceFiles returns the files of an example's folder, without the files that a run in that folder leaves.
func sourceFiles(t *testing.T, name string) map[string][]byte {
	t.Helper()
	files, folder := map[string][]byte{}, os.DirFS(name)
	err := fs.WalkDir(folder, ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case entry.IsDir() && (path == "store" || path == "bin"):
			err = fs.SkipDir
		case !entry.IsDir() && !strings.HasPrefix(entry.Name(), "."):
			files[path], err = fs.ReadFile(folder, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func writeArchive(t *testing.T) error {
	var data bytes.Buffer
	archive := zip.NewWriter(&data)
	for _, name := range moduleExamples() {
		files := sourceFiles(t, name)
		for _, path := range slices.Sorted(maps.Keys(files)) {
			file, err := archive.Create(name + "/" + path)
			if err != nil {
				return err
			}
			if _, err := file.Write(files[path]); err != nil {
				return err
			}
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return os.WriteFile("modules.zip", data.Bytes(), 0o644)
}

func TestTheArchiveMatchesTheExampleFolders(t *testing.T) {
	if *rewrite {
		if err := writeArchive(t); err != nil {
			t.Fatal(err)
		}
		return
	}
	for _, name := range moduleExamples() {
		if !maps.EqualFunc(examples.Files(name), sourceFiles(t, name), bytes.Equal) {
			t.Errorf("modules.zip has an old copy of %s: run go generate ./labs/examples", name)
		}
	}
}
