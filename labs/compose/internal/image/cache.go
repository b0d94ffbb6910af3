package image

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

const (
	forever = time.Duration(math.MaxInt64)

	keepUnused     = 30 * 24 * time.Hour // a file of the cache
	keepUnfinished = 24 * time.Hour      // the scratch folder of a process that was killed

	scratchPrefix = "unfinished-"
	namePrefix    = "name-"
)

// A cache is a folder of configurations and uncompressed layers, which are named by their digests. A file is added by a
// rename and never changed, so several processes may use the folder.
type cache struct {
	dir     string
	scratch string // inside dir, or equal to it if the user has no cache
	limit   size
}

// A source is an image that is not in the cache yet.
type source struct {
	config []byte
	layers []func() (io.ReadCloser, error) // each opens an uncompressed layer
}

// openCache opens the user's cache. Without one, it returns a cache that lasts until close. The caller calls close.
func openCache(limit size) (*cache, error) {
	if dir, err := os.UserCacheDir(); err == nil {
		dir = filepath.Join(dir, "lab", "images")
		_ = os.MkdirAll(dir, 0o700) // MkdirTemp notices a failure
		if scratch, err := os.MkdirTemp(dir, scratchPrefix); err == nil {
			return &cache{dir: dir, scratch: scratch, limit: limit}, nil
		}
	}
	dir, err := os.MkdirTemp("", "lab-images-")
	return &cache{dir: dir, scratch: dir, limit: limit}, err
}

// close removes the temporary files. Layers that are mapped stay readable.
func (c *cache) close() { _ = os.RemoveAll(c.scratch) }

// remember returns the digest of the image with this key. It calls get and stores the result, unless the whole image was
// stored less than maxAge ago.
func (c *cache) remember(ctx context.Context, key string, maxAge time.Duration,
	get func() (source, error)) (v1.Hash, error) {
	name := filepath.Join(c.dir, fmt.Sprintf("%s%x", namePrefix, sha256.Sum256([]byte(key))))
	if info, err := os.Stat(name); err == nil && time.Since(info.ModTime()) < maxAge {
		text, _ := os.ReadFile(name) // an unreadable file is no digest
		if digest, err := v1.NewHash(string(text)); err == nil {
			if _, _, err := c.open(digest); err == nil {
				return digest, nil
			}
		}
	}
	image, err := get()
	if err != nil {
		return v1.Hash{}, err
	}
	digest, err := c.store(ctx, image)
	if err != nil {
		return digest, err
	}
	file, err := c.spool(strings.NewReader(digest.String()))
	if err != nil {
		return digest, err
	}
	defer c.trim()
	return digest, os.Rename(file, name)
}

// store adds the layers and the configuration of an image. It adds no file unless it has read the whole image.
func (c *cache) store(ctx context.Context, image source) (digest v1.Hash, err error) {
	config, err := v1.ParseConfigFile(bytes.NewReader(image.config))
	if err != nil {
		return digest, err
	}
	if len(image.layers) != len(config.RootFS.DiffIDs) {
		return digest, errors.New("the manifest and the configuration of the image list different layers")
	}
	total, staged := &meter{limit: c.limit}, map[v1.Hash]string{}
	for i, layer := range config.RootFS.DiffIDs {
		cached, _ := c.use(layer) // Stat notices a missing file
		info, err := os.Stat(cmp.Or(staged[layer], cached))
		if err == nil {
			total.used.bytes += info.Size()
		} else {
			staged[layer], err = c.unpack(ctx, layer, image.layers[i], total)
		}
		if err := cmp.Or(err, total.check(0)); err != nil {
			return digest, fmt.Errorf("layer %d: %w", i+1, err)
		}
	}
	digest, _, _ = v1.SHA256(bytes.NewReader(image.config)) // reading from memory cannot fail
	if staged[digest], err = c.spool(bytes.NewReader(image.config)); err != nil {
		return digest, err
	}
	for _, file := range staged {
		if err := cmp.Or(syncFile(file), ctx.Err()); err != nil {
			return digest, err
		}
	}
	for name, file := range staged {
		if err := os.Rename(file, filepath.Join(c.dir, name.Hex)); err != nil {
			return digest, err
		}
	}
	return digest, nil
}

// unpack copies a layer to a new temporary file, verifies its digest, and returns the file's path.
func (c *cache) unpack(ctx context.Context, digest v1.Hash, open func() (io.ReadCloser, error),
	total *meter) (string, error) {
	input, err := open()
	if err != nil {
		return "", err
	}
	defer input.Close()
	file, err := os.CreateTemp(c.scratch, "")
	if err != nil {
		return "", err
	}
	hash, output := sha256.New(), bufio.NewWriterSize(file, 1<<20)
	copied := io.TeeReader(interruptibleReader{ctx, input}, io.MultiWriter(hash, output))
	err = total.scan(copied, func(*tar.Header, io.Reader) error { return nil })
	if err := cmp.Or(err, output.Flush(), file.Close()); err != nil {
		return "", err
	}
	if actual := fmt.Sprintf("sha256:%x", hash.Sum(nil)); actual != digest.String() {
		return "", fmt.Errorf("the data is damaged: its digest is %s instead of %s", actual, digest)
	}
	return file.Name(), nil
}

// use returns the file of a digest, and protects it from trim.
func (c *cache) use(digest v1.Hash) (string, error) {
	file := filepath.Join(c.dir, digest.Hex)
	return file, os.Chtimes(file, time.Time{}, time.Now())
}

// open returns the configuration and the layer files of a stored image.
func (c *cache) open(digest v1.Hash) (config *v1.ConfigFile, layers []string, err error) {
	file, err := c.use(digest)
	if err != nil {
		return nil, nil, err
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, nil, err
	}
	if config, err = v1.ParseConfigFile(bytes.NewReader(text)); err != nil {
		return nil, nil, err
	}
	for _, layer := range config.RootFS.DiffIDs {
		if file, err = c.use(layer); err != nil {
			return nil, nil, err
		}
		layers = append(layers, file)
	}
	return config, layers, nil
}

// trim removes the files that no run has used for a long time. It keeps the names, whose time is that of the pull.
func (c *cache) trim() {
	entries, _ := os.ReadDir(c.dir)
	for _, entry := range entries {
		limit := keepUnused
		if strings.HasPrefix(entry.Name(), scratchPrefix) {
			limit = keepUnfinished
		} else if strings.HasPrefix(entry.Name(), namePrefix) {
			continue
		}
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > limit {
			_ = os.RemoveAll(filepath.Join(c.dir, entry.Name()))
		}
	}
}

// spool copies data to a new temporary file, and returns its path.
func (c *cache) spool(data io.Reader) (string, error) {
	file, err := os.CreateTemp(c.scratch, "")
	if err != nil {
		return "", err
	}
	_, err = io.Copy(file, data)
	return file.Name(), errors.Join(err, file.Close())
}

func syncFile(name string) error {
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}
