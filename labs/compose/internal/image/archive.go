package image

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/moby/go-archive/compression"
)

// This file reads the archives that docker save, podman save, buildx and skopeo write.

func archivePath(dir, name string) string {
	_, path, _ := strings.Cut(name, ":")
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// readArchive returns the image in an archive of either format, which may be compressed. The image is valid until the cache
// is closed.
func readArchive(ctx context.Context, c *cache, input io.Reader) (v1.Image, error) {
	plain, err := compression.DecompressStream(input)
	if err != nil {
		return nil, err
	}
	defer plain.Close()
	defer context.AfterFunc(ctx, func() { _ = plain.Close() })()
	file, err := c.spool(plain)
	if err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return os.Open(file) }
	if manifest, err := tarball.LoadManifest(open); err == nil {
		if len(manifest) != 1 {
			return nil, fmt.Errorf("the archive has %d images; save only one", len(manifest))
		}
		return tarball.Image(open, nil)
	}
	dir := file + ".layout"
	if err := extractLayout(file, dir); err != nil {
		return nil, fmt.Errorf("it is not an archive of an image: %w", err)
	}
	index, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		return nil, errors.New("it is not an archive of an image: it has neither manifest.json nor index.json")
	}
	return selectImage(index, 0)
}

// extractLayout copies the regular files of an OCI archive to a new folder.
func extractLayout(file, dir string) error {
	input, err := os.Open(file)
	if err != nil {
		return err
	}
	defer input.Close()
	for archive := tar.NewReader(input); ; {
		header, err := archive.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if header.Typeflag == tar.TypeReg && filepath.IsLocal(header.Name) {
			if err := writeFile(filepath.Join(dir, header.Name), archive); err != nil {
				return err
			}
		}
	}
}

// selectImage returns the first image of an index that can run on this machine. depth counts the indexes above it.
func selectImage(index v1.ImageIndex, depth int) (v1.Image, error) {
	const maxDepth = 8 // the digests of indexes are not verified, so an index can list itself
	if depth > maxDepth {
		return nil, fmt.Errorf("the archive has more than %d nested indexes", maxDepth)
	}
	manifest, err := index.IndexManifest()
	if err != nil {
		return nil, err
	}
	for _, entry := range manifest.Manifests {
		switch {
		case entry.Platform != nil && !entry.Platform.Satisfies(platform()):
		case entry.MediaType.IsImage():
			return index.Image(entry.Digest)
		case entry.MediaType.IsIndex():
			inner, err := index.ImageIndex(entry.Digest)
			if err != nil {
				return nil, err
			}
			return selectImage(inner, depth+1)
		}
	}
	return nil, fmt.Errorf("the archive has no image for %s", platform())
}

func platform() v1.Platform { return v1.Platform{OS: "linux", Architecture: runtime.GOARCH} }
