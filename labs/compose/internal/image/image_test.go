//go:build linux

package image

import (
	"errors"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"faultlab/labs/compose/internal/image/imagetest"
	"faultlab/nodes/cluster/docker"
)

// isolate gives the test an empty cache, no Docker engine and no logins. It returns a folder for the project.
func isolate(t *testing.T) string {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "absent"))
	return t.TempDir()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func sample(t *testing.T, command string) v1.Image {
	return imagetest.New(t, v1.Config{Cmd: []string{command}}, map[string]string{"/server": "contents of " + command}, nil)
}

func named(image, pullPolicy string) (s types.ServiceConfig) {
	s.Image, s.PullPolicy = image, pullPolicy
	return s
}

func built(build *types.BuildConfig) (s types.ServiceConfig) {
	s.Build = build
	return s
}

func load(t *testing.T, dir string, service types.ServiceConfig) (*Image, error) {
	service.Name = "db"
	return NewLoader(&types.Project{WorkingDir: dir}, nil).Load(t.Context(), service)
}

func expectImage(t *testing.T, dir string, service types.ServiceConfig, want v1.Image) {
	t.Helper()
	got, err := load(t, dir, service)
	must(t, err)
	digest, _ := want.ConfigName()
	config, _ := want.ConfigFile()
	if got.Digest != digest.String() || got.Config.Cmd[0] != config.Config.Cmd[0] {
		t.Errorf("%s: got %s %q, want %s %q", service.Image, got.Digest, got.Config.Cmd, digest, config.Config.Cmd)
	}
}

func expectError(t *testing.T, dir string, service types.ServiceConfig, text string) {
	t.Helper()
	_, err := load(t, dir, service)
	if _, is := errors.AsType[*docker.StartError](err); !is || !strings.Contains(err.Error(), text) {
		t.Errorf("%s: got %v, want a StartError with %q", service.Image, err, text)
	}
}

func save(t *testing.T, file string, image v1.Image) {
	must(t, tarball.WriteToFile(file, name.MustParseReference("server:1"), image))
}

func TestArchivesOfBothFormatsGiveTheSameImage(t *testing.T) {
	dir, image := isolate(t), sample(t, "serve")
	save(t, filepath.Join(dir, "saved.tar"), image)
	folder, err := layout.Write(t.TempDir(), empty.Index)
	must(t, err)
	must(t, folder.AppendImage(sample(t, "other"), layout.WithPlatform(v1.Platform{OS: "linux", Architecture: "s390x"})))
	must(t, folder.AppendImage(image, layout.WithPlatform(platform())))
	must(t, exec.Command("tar", "-czf", filepath.Join(dir, "oci.tgz"), "-C", string(folder), ".").Run())
	for _, name := range []string{"docker-archive:saved.tar", "oci-archive:./oci.tgz"} {
		expectImage(t, dir, named(name, ""), image)
	}

	image = sample(t, "a newer version")
	save(t, filepath.Join(dir, "saved.tar"), image)
	expectImage(t, dir, named("docker-archive:saved.tar", ""), image)
	t.Setenv("XDG_CACHE_HOME", filepath.Join(dir, "saved.tar")) // no folder can be made there
	expectImage(t, dir, named("docker-archive:saved.tar", ""), image)
}

func TestRebuiltArchiveWithTheSameSizeAndTimeIsReadAgain(t *testing.T) {
	dir := isolate(t)
	file := filepath.Join(dir, "server.tar")
	for _, version := range []string{"v1", "v2"} {
		save(t, file, sample(t, version))
		must(t, os.Chtimes(file, time.Time{}, time.Unix(1, 0)))
		expectImage(t, dir, named("docker-archive:server.tar", ""), sample(t, version))
	}
}

func TestIndexThatListsItselfIsRefused(t *testing.T) {
	dir, folder, hex := isolate(t), t.TempDir(), strings.Repeat("0", 64)
	index := `{"manifests": [{"mediaType": "application/vnd.oci.image.index.v1+json", "digest": "sha256:` + hex + `"}]}`
	for _, name := range []string{"index.json", "blobs/sha256/" + hex} {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(folder, name)), 0o777))
		must(t, os.WriteFile(filepath.Join(folder, name), []byte(index), 0o666))
	}
	must(t, exec.Command("tar", "-cf", filepath.Join(dir, "loop.tar"), "-C", folder, ".").Run())
	expectError(t, dir, named("oci-archive:loop.tar", ""), "nested indexes")
}

func TestUnusableImagesAreRefusedWithTheCause(t *testing.T) {
	dir := isolate(t)
	must(t, os.WriteFile(filepath.Join(dir, "text"), []byte("hello"), 0o666))
	config, _ := sample(t, "serve").ConfigFile()
	config.Architecture = "s390x"
	foreign, err := mutate.ConfigFile(sample(t, "serve"), config)
	must(t, err)
	save(t, filepath.Join(dir, "foreign"), foreign)
	save(t, filepath.Join(dir, "damaged"), sample(t, "intact"))
	data, _ := os.ReadFile(filepath.Join(dir, "damaged"))
	data = []byte(strings.Replace(string(data), "contents of intact", "contents of broken", 1))
	must(t, os.WriteFile(filepath.Join(dir, "damaged"), data, 0o666))
	for file, text := range map[string]string{
		"absent": "no such file", "text": "not an archive of an image", ".": "not a tar file",
		"foreign": "built for linux/s390x", "damaged": "the data is damaged",
	} {
		expectError(t, dir, named("oci-archive:"+file, ""), text)
	}
	expectError(t, dir, built(&types.BuildConfig{Context: dir}), "its build needs Docker")
}

func TestRegistryPullFollowsThePullPolicy(t *testing.T) {
	dir := isolate(t)
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	ref := strings.TrimPrefix(server.URL, "http://") + "/server:1"
	push := func(image v1.Image) {
		reference, err := name.ParseReference(ref)
		must(t, err)
		must(t, remote.Write(reference, image))
	}
	expectError(t, dir, named(ref, ""), "\ncheck the name")
	first, second := sample(t, "first"), sample(t, "second")
	push(first)
	expectError(t, dir, named(ref, "never"), "its pull_policy is never")
	expectImage(t, dir, named(ref, ""), first)
	push(second)
	expectImage(t, dir, named(ref, "daily"), first)
	expectImage(t, dir, named(ref, "always"), second)
	server.Close()
	expectImage(t, dir, named(ref, ""), second)
}

func TestCacheRemovesUnusedLayers(t *testing.T) {
	dir, old := isolate(t), sample(t, "old")
	save(t, filepath.Join(dir, "old"), old)
	save(t, filepath.Join(dir, "new"), sample(t, "new"))
	expectImage(t, dir, named("oci-archive:old", ""), old)
	config, _ := old.ConfigFile()
	layer := filepath.Join(os.Getenv("XDG_CACHE_HOME"), "lab", "images", config.RootFS.DiffIDs[0].Hex)
	must(t, os.Chtimes(layer, time.Time{}, time.Now().Add(-keepUnused-time.Hour)))
	expectImage(t, dir, named("oci-archive:new", ""), sample(t, "new"))
	if _, err := os.Stat(layer); err == nil {
		t.Error("the unused layer is still in the cache")
	}
	expectImage(t, dir, named("oci-archive:old", ""), old)
}

func TestComposeImageIsBuiltAndCopiedFromTheEngine(t *testing.T) {
	if os.Getenv("LAB_DOCKER") == "" {
		t.Skip("*** SKIPPED: set LAB_DOCKER=1 to use the Docker engine")
	}
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "server"), []byte("text"), 0o666))
	build := &types.BuildConfig{Context: dir, DockerfileInline: "FROM scratch\nCOPY server /\nCMD [\"/server\"]\n"}
	image, err := load(t, dir, built(build))
	must(t, err)
	defer exec.Command("docker", "image", "rm", "--force", image.Digest).Run()
	if image.Config.Cmd[0] != "/server" {
		t.Errorf("the configuration is %+v", image.Config)
	}
}
