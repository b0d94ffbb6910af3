//go:build linux

package image

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	media "github.com/google/go-containerregistry/pkg/v1/types"
)

// blobs are the files of an archive that a test builds, by name.
type blobs map[string][]byte

func tarOf(files blobs) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(files[name]))})
		w.Write(files[name])
	}
	w.Close()
	return out.Bytes()
}

func gzipped(data []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	w.Write(data)
	w.Close()
	return out.Bytes()
}

// zstdFrame returns data as one uncompressed block of a Zstandard frame.
func zstdFrame(data []byte) []byte {
	block := len(data)<<3 | 1
	return append([]byte{0x28, 0xb5, 0x2f, 0xfd, 0, 0x38, byte(block), byte(block >> 8), byte(block >> 16)}, data...)
}

func hashOf(data []byte) v1.Hash {
	return v1.Hash{Algorithm: "sha256", Hex: fmt.Sprintf("%x", sha256.Sum256(data))}
}

func jsonOf(value any) []byte {
	text, _ := json.Marshal(value)
	return text
}

func (b blobs) add(kind media.MediaType, data []byte) v1.Descriptor {
	d := v1.Descriptor{MediaType: kind, Digest: hashOf(data), Size: int64(len(data))}
	b[blobName(d)] = data
	return d
}

// image adds an image whose command is its tag. It has one layer for each function that packs a layer.
func (b blobs) image(tag, platform string, packings ...func([]byte) []byte) v1.Descriptor {
	p, _ := v1.ParsePlatform(platform)
	config := v1.ConfigFile{OS: p.OS, Architecture: p.Architecture, Config: v1.Config{Cmd: []string{tag}}}
	var manifest v1.Manifest
	for i, pack := range packings {
		layer := tarOf(blobs{fmt.Sprint(tag, i): make([]byte, 10_000)})
		config.RootFS.DiffIDs = append(config.RootFS.DiffIDs, hashOf(layer))
		manifest.Layers = append(manifest.Layers, b.add(media.OCILayer, pack(layer)))
	}
	manifest.Config = b.add(media.OCIConfigJSON, jsonOf(config))
	d := b.add(media.OCIManifestSchema1, jsonOf(manifest))
	d.Platform, d.Annotations = p, map[string]string{"org.opencontainers.image.ref.name": tag}
	return d
}

func (b blobs) index(entries ...v1.Descriptor) v1.Descriptor {
	return b.add(media.OCIImageIndex, jsonOf(v1.IndexManifest{Manifests: entries}))
}

func (b blobs) listInIndex(entries ...v1.Descriptor) {
	b["index.json"] = jsonOf(v1.IndexManifest{Manifests: entries})
}

func (b blobs) listForDocker(images ...v1.Descriptor) {
	var all []map[string]any
	for _, image := range images {
		var manifest v1.Manifest
		json.Unmarshal(b[blobName(image)], &manifest)
		var layers []string
		for _, layer := range manifest.Layers {
			layers = append(layers, blobName(layer))
		}
		tags := slices.Collect(maps.Values(image.Annotations))
		all = append(all, map[string]any{"Config": blobName(manifest.Config), "Layers": layers, "RepoTags": tags})
	}
	b["manifest.json"] = jsonOf(all)
}

// saved writes an archive, and returns a service with that image.
func saved(t *testing.T, data []byte) types.ServiceConfig {
	file := filepath.Join(t.TempDir(), "image.tar")
	must(t, os.WriteFile(file, data, 0o666))
	return named("oci-archive:"+file, "")
}

const ours, s390x = "linux/" + runtime.GOARCH, "linux/s390x"

func TestArchiveGivesItsImageForThisMachine(t *testing.T) {
	plain := slices.Clone[[]byte]
	for name, c := range map[string]struct {
		platform string
		fill     func(blobs)
	}{
		"plain layer first": {"", func(b blobs) { b.listForDocker(b.image("want", ours, plain, gzipped, zstdFrame)) }},
		"plain layer last":  {"", func(b blobs) { b.listInIndex(b.image("want", ours, zstdFrame, gzipped, plain)) }},
		"listed three times": {"", func(b blobs) {
			image := b.image("want", ours, plain)
			b.listInIndex(image, b.index(image))
			b.listForDocker(image)
		}},
		"manifest.json names another platform": {"", func(b blobs) {
			other := b.image("other", s390x)
			b.listInIndex(b.index(other, b.image("want", ours)))
			b.listForDocker(other)
		}},
		"two platforms in manifest.json": {"", func(b blobs) {
			b.listForDocker(b.image("other", s390x), b.image("want", ours))
		}},
		"one index for each platform": {"", func(b blobs) {
			b.listInIndex(b.index(b.image("other", s390x)), b.index(b.image("want", ours)))
		}},
		"attestation and absent platform": {"", func(b blobs) {
			absent := blobs{}.image("absent", s390x)
			b.listInIndex(b.index(absent, b.image("attestation", "unknown/unknown"), b.image("want", ours)))
		}},
		"baseline variant": {"", func(b blobs) {
			other, want := b.image("other", ours+"/v9"), b.image("want", ours)
			other.Annotations = want.Annotations
			b.listInIndex(other, want)
		}},
		"named variant": {ours + "/v9", func(b blobs) {
			b.listInIndex(b.image("other", ours), b.image("want", ours+"/v9"))
		}},
	} {
		b := blobs{}
		c.fill(b)
		service := saved(t, tarOf(b))
		service.Platform = c.platform
		if got, err := load(t, isolate(t), service); err != nil || got.Config.Cmd[0] != "want" {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

func TestAmbiguousArchiveIsRefusedWithItsChoices(t *testing.T) {
	for _, list := range []func(blobs, ...v1.Descriptor){blobs.listInIndex, blobs.listForDocker} {
		b := blobs{}
		list(b, b.image("db:old", ours), b.image("other", s390x), b.image("db:new", ours))
		for _, text := range []string{"has 2 images", `"db:old" (ID `, `"db:new" (ID `} {
			expectError(t, isolate(t), saved(t, tarOf(b)), text)
		}
	}
}

func expectEmptyCache(t *testing.T) {
	t.Helper()
	if left, _ := filepath.Glob(filepath.Join(os.Getenv("XDG_CACHE_HOME"), "lab", "images", "*")); len(left) > 0 {
		t.Errorf("the cache has %v", left)
	}
}

func TestImageBeyondTheLimitIsRefusedAndLeavesNoFiles(t *testing.T) {
	padded := func(layer []byte) []byte { return gzipped(append(layer, make([]byte, 1<<20)...)) }
	many := slices.Repeat([]func([]byte) []byte{gzipped}, 20)
	for name, c := range map[string]struct {
		limit    size
		packings []func([]byte) []byte
		extra    int // bytes of a further file in the archive
		want     string
	}{
		"layers together": {size{100_000, 100}, many, 0, "unpacks to more than"},
		"padding":         {size{100_000, 100}, append(many[:1:1], padded), 0, "layer 2: it unpacks to more than"},
		"files":           {size{1 << 20, 5}, many, 0, "more than 5 files"},
		"archive":         {size{100_000, 100}, nil, 1 << 20, "unpacks to more than"},
	} {
		b := blobs{"extra": make([]byte, c.extra)}
		b.listInIndex(b.image("large", ours, c.packings...))
		loader := NewLoader(&types.Project{WorkingDir: isolate(t)}, nil)
		loader.limit = c.limit
		_, err := loader.Load(t.Context(), saved(t, gzipped(tarOf(b))))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v", name, err)
		}
		expectEmptyCache(t)
	}
}

func TestHugeFileIsRefusedByItsHeader(t *testing.T) {
	var header bytes.Buffer
	must(t, tar.NewWriter(&header).WriteHeader(&tar.Header{Name: "huge", Size: maxBytes}))
	b := blobs{}
	b.listInIndex(b.image("large", ours, func([]byte) []byte { return header.Bytes() }))
	expectError(t, isolate(t), saved(t, tarOf(b)), "more than 8192 MiB")
}

// An endlessReader returns zeros, and cancels a context at its 100th call.
type endlessReader struct {
	cancel func()
	calls  int
}

func (r *endlessReader) Read(into []byte) (int, error) {
	if r.calls++; r.calls == 100 {
		r.cancel()
	}
	clear(into)
	return len(into), nil
}

func TestInterruptStopsUnpackingAndLeavesNoFiles(t *testing.T) {
	first := tarOf(blobs{"file": nil})
	config := jsonOf(v1.ConfigFile{RootFS: v1.RootFS{DiffIDs: []v1.Hash{hashOf(first), hashOf(nil)}}})
	opener := func(r io.Reader) func() (io.ReadCloser, error) {
		return func() (io.ReadCloser, error) { return io.NopCloser(r), nil }
	}
	for _, inArchive := range []bool{true, false} {
		isolate(t)
		c, err := openCache(size{64 << 20, maxFiles})
		must(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		zeros := &endlessReader{cancel: cancel}
		_, err = c.remember(ctx, "key", forever, func() (source, error) {
			if inArchive {
				return readArchive(ctx, c, zeros, "")
			}
			return source{config, []func() (io.ReadCloser, error){opener(bytes.NewReader(first)), opener(zeros)}}, nil
		})
		if c.close(); !errors.Is(err, context.Canceled) || zeros.calls != 100 {
			t.Errorf("got %v after %d reads", err, zeros.calls)
		}
		expectEmptyCache(t)
	}
}
