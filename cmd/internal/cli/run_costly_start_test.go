//go:build linux && (amd64 || arm64)

package cli

import (
	"archive/tar"
	"bytes"
	"debug/elf"
	"errors"
	"os"
	"runtime"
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

// costlyService makes 44,000 system calls in its first start.
const costlyService = `services:
  costly:
    image: docker-archive:busybox.tar
    command: /busybox sh -c '[ -e /data/f ] || /busybox dd if=/dev/zero of=/data/f bs=1 count=22000; /busybox sleep 1h'
    volumes: [/data]
    healthcheck: {test: [CMD, /busybox, "true"], interval: 1s}
`

// putBusyboxImage writes an image that has only /busybox.
func putBusyboxImage(t *testing.T, path string) {
	data, _ := os.ReadFile("/bin/busybox")
	if binary, err := elf.NewFile(bytes.NewReader(data)); err != nil || binary.Section(".interp") != nil {
		t.Skip("*** SKIPPED: the test needs Debian's busybox-static")
	}
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	badHeader := w.WriteHeader(&tar.Header{Name: "busybox", Mode: 0o755, Size: int64(len(data))})
	_, badData := w.Write(data)
	image, badConfig := mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: "linux", Architecture: runtime.GOARCH})
	if err := errors.Join(badHeader, badData, w.Close(), badConfig); err != nil {
		t.Fatal(err)
	}
	image, err := mutate.AppendLayers(image, static.NewLayer(layer.Bytes(), types.DockerUncompressedLayer))
	if err == nil {
		err = tarball.WriteToFile(path, name.MustParseReference("busybox:test"), image)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func testGoCostlyStart(t *testing.T) {
	const (
		lengthened = "start-up is costly, so each run has --time 2m instead of 1m"
		set        = "lab run compose.yaml --on sim --seed 2 --seeds 2 --rate 2 --set sync=no --nemesis timed"
	)
	putBusyboxImage(t, "busybox.tar")
	put(t, "compose.yaml", strings.Replace(goSetFile, "services:\n", costlyService, 1)+"  nemesis: [power-loss:db]\n")
	out := typeWith(t, t.Context(), nil, Failed, set)
	wantAll(t, out, lengthened)
	repeat := lineAfter(t, out, "repeat it:")
	wantAll(t, repeat, "--time 2m")
	history := contentOf(t, "store/latest/history.jsonl")
	wantAll(t, typeWith(t, t.Context(), nil, Failed, "lab replay --exact"), "the same bytes as the saved run")
	typeWith(t, t.Context(), nil, Failed, repeat)
	if contentOf(t, "store/latest/history.jsonl") != history {
		t.Errorf("%s gives another history", repeat)
	}
	typeWith(t, t.Context(), nil, Failed, "lab shrink --attempts 0 --budget 0 --save bug.yaml")
	put(t, "bug.yaml", contentOf(t, "bug.yaml")+"initialized_disks: true\n") // as earlier versions wrote it
	typeWith(t, t.Context(), nil, Failed, "lab regress bug.yaml")

	if out := typeWith(t, t.Context(), nil, Failed, set+" --time 1m"); strings.Contains(out, "start-up is costly") {
		t.Errorf("--time was replaced:\n%s", out)
	}
}
