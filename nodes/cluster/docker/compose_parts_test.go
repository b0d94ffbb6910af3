package docker

import (
	"archive/tar"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/api/types/container"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/holder"
)

// WithoutFUSE returns options under which sidecars find no /dev/fuse.
func WithoutFUSE() ComposeOptions { return ComposeOptions{withoutFUSE: true} }

// WriteFiles creates files below a folder.
func WriteFiles(t testing.TB, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestOnlyAServersOwnVolumesLosePowerAndUserDataIsNeverWritable(t *testing.T) {
	own, common, readOnly := t.TempDir(), t.TempDir(), t.TempDir()
	volume := func(source, target string) types.ServiceVolumeConfig {
		return types.ServiceVolumeConfig{Type: "volume", Source: source, Target: target}
	}
	bind := func(source, target string, readOnly bool) types.ServiceVolumeConfig {
		return types.ServiceVolumeConfig{Type: "bind", Source: source, Target: target, ReadOnly: readOnly}
	}
	a, b, job := newService("a"), newService("b"), newService("job")
	job.job = true
	a.imageVolumes = []string{"/data/", "/declared", "/memory"}
	a.config.Tmpfs = []string{"/memory:size=1m"}
	a.config.Volumes = []types.ServiceVolumeConfig{
		volume("prepared", "/data"), volume("both", "/both"), volume("theirs", "/theirs"),
		bind(own, "/own", false), bind(common, "/common", false), bind(readOnly, "/ro", true),
	}
	b.config.Volumes = []types.ServiceVolumeConfig{volume("both", "/both"), bind(common, "/common", true)}
	job.config.Volumes = []types.ServiceVolumeConfig{volume("prepared", "/data")}
	project := &types.Project{Volumes: types.Volumes{"theirs": {Name: "theirs", External: true}}}
	if _, err := assignStorage(project, []*service{job, a, b}); err != nil {
		t.Fatal(err)
	}
	if want := []string{"/data", "/theirs", "/own", "/declared"}; !slices.Equal(a.volumes, want) || len(b.volumes) > 0 {
		t.Errorf("a has the volumes %v and b has %v, want %v and none", a.volumes, b.volumes, want)
	}
	if got := a.withContainerPaths("power loss: 0/wal/1: it was lost"); got != "power loss: /data/wal/1: it was lost" {
		t.Errorf("the log has %q", got)
	}
	if a.attachments[4].storage != b.attachments[1].storage {
		t.Error("the reader of a folder does not see the writer's copy")
	}
	for _, mounted := range slices.Concat(a.attachments, b.attachments) {
		original := &mounted.mount
		if mounted.storage != nil {
			original = mounted.storage.source
		}
		if original != nil && !original.ReadOnly {
			t.Errorf("the user's data at %s is writable", mounted.mount.Target)
		}
	}
}

func TestACopyBeyondALimitIsRefusedByName(t *testing.T) {
	root := t.TempDir()
	WriteFiles(t, root, map[string]string{"data/0/a": "12345", "data/0/b": "67890"})
	all := []content{{Path: "data/0", Source: "./big"}}
	if err := checkCopySize(root, all, 10, 3); err != nil {
		t.Errorf("at the limits: %v", err)
	}
	for _, limits := range [][2]int64{{9, 3}, {10, 2}} {
		if err := checkCopySize(root, all, limits[0], limits[1]); err == nil || !strings.Contains(err.Error(), "./big") {
			t.Errorf("limits %v: %v", limits, err)
		}
	}
}

func TestTheFilesHealthCheckOverridesTheImagesFieldByField(t *testing.T) {
	image := &container.HealthConfig{Test: []string{"CMD-SHELL", "true"}, Interval: time.Minute, Retries: 7}
	got := NewHealthCheck(image, nil, &types.HealthCheckConfig{Interval: ptr(types.Duration(time.Second))})
	want := &HealthCheck{
		Args: []string{"/bin/sh", "-c", "true"}, interval: time.Second, startInterval: time.Second,
		Timeout: 30 * time.Second, retries: 7,
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for _, off := range []*types.HealthCheckConfig{{Disable: true}, {Test: []string{"NONE"}}} {
		if got := NewHealthCheck(image, nil, off); got != nil {
			t.Errorf("%+v leaves the check %+v", off, got)
		}
	}
}

func TestRestartPoliciesApplyAsInDocker(t *testing.T) {
	for _, c := range []struct {
		policy        string
		status, count int
		want          bool
	}{
		{"", 1, 0, false}, {"no", 1, 0, false}, {"always", 0, 99, true}, {"unless-stopped", 0, 0, true},
		{"on-failure", 0, 0, false}, {"on-failure", 1, 99, true},
		{"on-failure:2", 1, 1, true}, {"on-failure:2", 1, 2, false},
	} {
		if got := (ExitCount{restarts: c.count}).Restarts(c.policy, c.status); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestOutputBecomesPlainLinesHoweverItIsSplit(t *testing.T) {
	text := "\x1b[31mred\x1b[0m\r\n\a\xffx\ty\n" + strings.Repeat("z", 9000) + "\nlast"
	want := []string{"red", "?x\ty", strings.Repeat("z", 4*lineLength), "last"}
	for _, size := range []int{1, 7, len(text)} {
		var got []string
		w := textLines(func(line string) { got = append(got, line) })
		for part := range slices.Chunk([]byte(text), size) {
			w.Write(part)
		}
		if w.flush(); !slices.Equal(got, want) {
			t.Errorf("writes of %d bytes: %.40q", size, got)
		}
	}
}

func TestABuildContextOmitsIgnoredFilesButHasTheDockerfile(t *testing.T) {
	dir := t.TempDir()
	WriteFiles(t, dir, map[string]string{
		".dockerignore": "\ufeff*\r\n!keep\r\n", "keep": "", "secret": "", "Dockerfile": "FROM scratch",
	})
	files, err := buildContext(&types.BuildConfig{Context: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer files.Close()
	got := map[string]string{}
	for r := tar.NewReader(files); ; {
		h, err := r.Next()
		if err != nil {
			break
		}
		text, _ := io.ReadAll(r)
		got[h.Name] = string(text)
	}
	if _, kept := got["keep"]; !kept || len(got) != 3 || got[sentDockerfile] != "FROM scratch" {
		t.Errorf("the context has %q", got)
	}
}

func TestALinkFaultCoversEveryAddressOfAPeer(t *testing.T) {
	front, back := netip.MustParseAddr("10.0.1.2"), netip.MustParseAddr("10.0.2.2")
	peers := map[nodes.ID]peer{"a": {addresses: map[string]netip.Addr{"front": front, "back": back}}, "b": {}}
	sum := map[nodes.Link]nodes.Quality{{From: "a", To: "b"}: {Cut: true}, {From: "b", To: "a"}: {Delay: 1}}
	rules := packetRules(sum, peers, holder.Abilities{Delay: "netem"})["b"]
	if want := []holder.Link{{From: front, Cut: true}, {From: back, Cut: true}}; !slices.Equal(*rules.Links, want) {
		t.Errorf("incoming: %v", *rules.Links)
	}
	if want := []holder.Out{{To: front, Delay: 1}, {To: back, Delay: 1}}; !slices.Equal(*rules.Out, want) {
		t.Errorf("outgoing: %v", *rules.Out)
	}
}
