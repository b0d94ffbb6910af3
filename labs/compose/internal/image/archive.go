package image

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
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

// Limits on the parts of an archive that are read into memory.
const (
	maxDocument  = 8 << 20 // bytes of an index, a manifest or a configuration
	maxDocuments = 1000
	maxNesting   = 8 // of indexes, and of links; the digests of indexes are not verified, so an index can list itself
)

// An archive is an extracted tar file with images.
type archive struct {
	files     map[string]string // the path in the cache's scratch folder, by name
	links     map[string]string // the name of the target, by name
	documents int               // read so far
	images    []candidate
}

// readArchive returns the image for this machine from an archive of either format, which may be compressed. The
// image is valid until the cache is closed.
func readArchive(ctx context.Context, c *cache, input io.Reader, variant string) (source, error) {
	a, err := extract(ctx, c, input)
	if errors.Is(err, tar.ErrHeader) || errors.Is(err, io.ErrUnexpectedEOF) {
		return source{}, fmt.Errorf("it is not an archive of an image: %w", err)
	}
	if err != nil {
		return source{}, err
	}
	dockerErr := a.addDockerImages()
	indexErr := a.addIndex("index.json", "", 0)
	if len(a.images) > 0 && (dockerErr == nil || indexErr == nil) {
		return choose(a.images, variant)
	}
	switch {
	case a.find("manifest.json") != "" && dockerErr != nil:
		return source{}, dockerErr
	case a.find("index.json") != "" && indexErr != nil:
		return source{}, indexErr
	case dockerErr != nil && indexErr != nil:
		return source{}, errors.New("it is not an archive of an image: it has neither manifest.json nor index.json")
	}
	return source{}, errors.New("the archive contains no image")
}

// extract copies the regular files of a tar stream to the cache's scratch folder.
func extract(ctx context.Context, c *cache, input io.Reader) (*archive, error) {
	plain, err := compression.DecompressStream(input)
	if err != nil {
		return nil, err
	}
	defer plain.Close()
	a := &archive{files: map[string]string{}, links: map[string]string{}}
	total := &meter{limit: size{c.limit.bytes, maxArchiveFiles}}
	return a, total.scan(interruptibleReader{ctx, plain}, func(header *tar.Header, data io.Reader) (err error) {
		switch name := path.Join("/", header.Name); header.Typeflag {
		case tar.TypeReg, tar.TypeGNUSparse:
			a.files[name], err = c.spool(interruptibleReader{ctx, data})
		case tar.TypeSymlink: // docker save links equal layers
			a.links[name] = path.Join(path.Dir(name), header.Linkname)
		case tar.TypeLink:
			a.links[name] = path.Join("/", header.Linkname)
		}
		return err
	})
}

// find returns the path of an extracted file, or "" if the archive has no such file.
func (a *archive) find(name string) string {
	name = path.Join("/", name)
	for range maxNesting {
		name = cmp.Or(a.links[name], name)
	}
	return a.files[name]
}

func (a *archive) open(name string) (*os.File, error) {
	if a.find(name) == "" {
		return nil, &fs.PathError{Op: "find", Path: name, Err: fs.ErrNotExist}
	}
	return os.Open(a.find(name))
}

// decode reads a JSON document into a value, and returns its text.
func (a *archive) decode(name string, into any) ([]byte, error) {
	if a.documents++; a.documents > maxDocuments {
		return nil, fmt.Errorf("the archive has more than %d indexes, manifests and configurations", maxDocuments)
	}
	file, err := a.open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxDocument+1))
	if len(text) > maxDocument {
		return nil, fmt.Errorf("%s has more than %d MiB", name, maxDocument>>20)
	}
	if err := cmp.Or(err, json.Unmarshal(text, into)); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

// addDockerImages adds the images that manifest.json lists.
func (a *archive) addDockerImages() error {
	var manifest tarball.Manifest
	if _, err := a.decode("manifest.json", &manifest); err != nil {
		return err
	}
	for _, image := range manifest {
		if err := a.addImage(strings.Join(image.RepoTags, " "), nil, image.Config, image.Layers); err != nil {
			return err
		}
	}
	return nil
}

// addIndex adds the images of an OCI index. tag is the name that the index has in its parent.
func (a *archive) addIndex(name, tag string, depth int) error {
	if depth > maxNesting {
		return fmt.Errorf("the archive has more than %d nested indexes", maxNesting)
	}
	var index v1.IndexManifest
	_, err := a.decode(name, &index)
	for _, entry := range index.Manifests {
		notes := entry.Annotations
		tag := cmp.Or(notes["io.containerd.image.name"], notes["org.opencontainers.image.ref.name"], tag)
		switch {
		case err != nil:
		case a.find(blobName(entry)) == "": // docker save lists all platforms, but includes only those that were pulled
		case entry.MediaType.IsIndex():
			err = a.addIndex(blobName(entry), tag, depth+1)
		case entry.MediaType.IsImage():
			err = a.addManifest(entry, tag)
		}
	}
	return err
}

// addManifest adds the image of an OCI manifest, unless the manifest describes a signature or another artifact.
func (a *archive) addManifest(entry v1.Descriptor, tag string) error {
	var manifest v1.Manifest
	if _, err := a.decode(blobName(entry), &manifest); err != nil {
		return err
	}
	if kind := manifest.Config.MediaType; kind != "" && !kind.IsConfig() || a.find(blobName(manifest.Config)) == "" {
		return nil
	}
	var layers []string
	for _, layer := range manifest.Layers {
		layers = append(layers, blobName(layer))
	}
	return a.addImage(tag, entry.Platform, blobName(manifest.Config), layers)
}

func blobName(d v1.Descriptor) string { return path.Join("blobs", d.Digest.Algorithm, d.Digest.Hex) }

// addImage adds an image, unless the archive has already listed it. listed is its platform in an index, or nil.
func (a *archive) addImage(tag string, listed *v1.Platform, configName string, layers []string) error {
	var config v1.ConfigFile
	text, err := a.decode(configName, &config)
	if err != nil || config.OS == "" || config.OS == "unknown" { // buildx stores attestations as images for no system
		return err
	}
	image := candidate{config: text, tag: tag, platform: *config.Platform()}
	if listed != nil && listed.Architecture != "" {
		image.platform = *listed
		image.platform.Variant = cmp.Or(listed.Variant, config.Variant)
	}
	for i, other := range a.images {
		if bytes.Equal(other.config, text) {
			a.images[i].platform.Variant = cmp.Or(other.platform.Variant, image.platform.Variant)
			return nil
		}
	}
	for _, name := range layers {
		image.layers = append(image.layers, func() (io.ReadCloser, error) { return a.openLayer(name) })
	}
	a.images = append(a.images, image)
	return nil
}

// openLayer returns the uncompressed data of a layer. Its first bytes show how it is compressed.
func (a *archive) openLayer(name string) (io.ReadCloser, error) {
	file, err := a.open(name)
	if err != nil {
		return nil, err
	}
	plain, err := compression.DecompressStream(file)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return layerReader{plain, file}, nil
}

// A layerReader decompresses a file, and closes that file too.
type layerReader struct {
	io.ReadCloser
	file *os.File
}

func (r layerReader) Close() error { return errors.Join(r.ReadCloser.Close(), r.file.Close()) }
