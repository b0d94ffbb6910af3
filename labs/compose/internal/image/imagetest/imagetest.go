// Package imagetest makes small images for tests, without Docker.
package imagetest

import (
	"archive/tar"
	"bytes"
	"debug/elf"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// Busybox writes an archive of an image, and returns its name for the key image of a service. The image has the commands
// of busybox in /bin, the users root and nobody, and these executable files, by path. Busybox skips the test unless a
// static busybox is installed.
func Busybox(t testing.TB, config v1.Config, files map[string]string) string {
	t.Helper()
	const program = "/bin/busybox"
	data, _ := os.ReadFile(program)
	binary, err := elf.NewFile(bytes.NewReader(data))
	if err != nil || binary.Section(".interp") != nil {
		t.Skip("*** SKIPPED: the test needs Debian's busybox-static")
	}
	commands, err := exec.Command(program, "--list").Output()
	must(t, err)
	all := map[string]string{
		program:       string(data),
		"/etc/passwd": "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n",
		"/etc/group":  "root:x:0:\nnogroup:x:65534:\n",
	}
	maps.Copy(all, files)
	links := map[string]string{}
	for command := range strings.FieldsSeq(string(commands)) {
		links["/bin/"+command] = "busybox"
	}
	file := filepath.Join(t.TempDir(), "image.tar")
	must(t, tarball.WriteToFile(file, name.MustParseReference("busybox:test"), New(t, config, all, links)))
	return "docker-archive:" + file
}

// New returns an image with one layer of executable files and symbolic links. A file replaces a link of the same path.
func New(t testing.TB, config v1.Config, files, links map[string]string) v1.Image {
	t.Helper()
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	must(t, w.WriteHeader(&tar.Header{Name: "tmp", Typeflag: tar.TypeDir, Mode: 0o1777}))
	for _, path := range slices.Sorted(maps.Keys(links)) {
		if _, replaced := files[path]; !replaced { // Docker refuses a layer that has a path twice
			must(t, w.WriteHeader(&tar.Header{Name: path, Typeflag: tar.TypeSymlink, Linkname: links[path]}))
		}
	}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		must(t, w.WriteHeader(&tar.Header{Name: path, Mode: 0o755, Size: int64(len(files[path]))}))
		_, err := w.Write([]byte(files[path]))
		must(t, err)
	}
	must(t, w.Close())
	image, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{
		OS: "linux", Architecture: runtime.GOARCH, Config: config, RootFS: v1.RootFS{Type: "layers"},
	})
	must(t, err)
	image, err = mutate.AppendLayers(image, static.NewLayer(layer.Bytes(), types.DockerUncompressedLayer))
	must(t, err)
	return image
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
