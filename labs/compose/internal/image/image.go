// Package image provides the container images of simulated services.
//
// An image comes from an archive, from the Docker engine, or, if no engine answers, from its registry. Its layers are
// cached by digest as tar files. No layer is unpacked on the host, so no privileges are needed.
package image

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	v1 "github.com/google/go-containerregistry/pkg/v1"

	"faultlab/labs/compose/internal/file"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// An Image is ready to run in the simulator.
type Image struct {
	Digest string // of the image's configuration, as "sha256:HEX"; it covers the layers
	Config v1.Config
	Root   *gosim.Root
}

// A Loader loads the images of one project. It is not safe for concurrent use.
type Loader struct {
	project  *types.Project
	progress func(step string)
	limit    size

	bySource map[string]*Image
	byDigest map[v1.Hash]*Image
}

// NewLoader returns a loader that reports slow steps to progress, which may be nil.
func NewLoader(project *types.Project, progress func(step string)) *Loader {
	if progress == nil {
		progress = func(string) {}
	}
	return &Loader{
		project: project, progress: progress, limit: size{maxBytes, maxFiles},
		bySource: map[string]*Image{}, byDigest: map[v1.Hash]*Image{},
	}
}

// Load returns the image of a service. The error is a *docker.StartError unless ctx is done.
func (l *Loader) Load(ctx context.Context, service types.ServiceConfig) (*Image, error) {
	key, _ := json.Marshal([]any{service.Image, service.Build, service.Platform, service.PullPolicy})
	if image := l.bySource[string(key)]; image != nil {
		return image, nil
	}
	image, err := l.load(ctx, service)
	if _, described := errors.AsType[*docker.StartError](err); ctx.Err() != nil {
		return nil, ctx.Err()
	} else if described {
		return nil, err
	} else if err != nil {
		return nil, &docker.StartError{Service: service.Name, Why: "has no usable image: " + plainLines(err.Error())}
	}
	l.bySource[string(key)] = image
	return image, nil
}

// plainLines removes terminal codes from a text that may come from an archive or a registry.
func plainLines(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = docker.PlainText([]byte(line))
	}
	return strings.Join(lines, "\n")
}

func (l *Loader) load(ctx context.Context, service types.ServiceConfig) (*Image, error) {
	c, err := openCache(l.limit)
	if err != nil {
		return nil, err
	}
	defer c.close()
	digest, err := l.fetch(ctx, c, service)
	if err != nil || l.byDigest[digest] != nil {
		return l.byDigest[digest], err
	}
	config, layers, err := c.open(digest)
	if err != nil {
		return nil, err
	}
	if config.OS != "linux" || config.Architecture != runtime.GOARCH {
		return nil, fmt.Errorf("%s is built for %s/%s, and the simulator needs linux/%s",
			service.Image, config.OS, config.Architecture, runtime.GOARCH)
	}
	root, err := gosim.ArchiveRoot(layers...)
	if err != nil {
		return nil, err
	}
	l.byDigest[digest] = &Image{Digest: digest.String(), Config: config.Config, Root: root}
	return l.byDigest[digest], nil
}

// fetch puts the image of a service into the cache, unless it is there, and returns its digest.
func (l *Loader) fetch(ctx context.Context, c *cache, service types.ServiceConfig) (v1.Hash, error) {
	if file.IsArchive(service.Image) {
		return l.fetchArchive(ctx, c, service.Image, variantOf(service.Platform))
	}
	digest, err := l.fetchFromEngine(ctx, c, service)
	noEngine, is := errors.AsType[*docker.Cannot](err)
	switch {
	case !is:
		return digest, err
	case service.Build != nil:
		return digest, fmt.Errorf("its build needs Docker, but %w", noEngine)
	}
	return l.fetchFromRegistry(ctx, c, service)
}

func (l *Loader) fetchFromEngine(ctx context.Context, c *cache, service types.ServiceConfig) (digest v1.Hash, err error) {
	err = docker.ExportImage(ctx, l.project, service, l.progress, func(id string, save func() (io.ReadCloser, error)) error {
		digest, err = c.remember(ctx, "engine "+id, forever, func() (source, error) {
			l.progress("copying the image of " + service.Name + " from Docker")
			archive, err := save()
			if err != nil {
				return source{}, err
			}
			defer archive.Close()
			return readArchive(ctx, c, archive, variantOf(service.Platform))
		})
		return err
	})
	return digest, err
}

func (l *Loader) fetchArchive(ctx context.Context, c *cache, name, variant string) (v1.Hash, error) {
	file, err := os.Open(archivePath(l.project.WorkingDir, name))
	if err != nil {
		return v1.Hash{}, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return v1.Hash{}, err
	}
	if !info.Mode().IsRegular() {
		return v1.Hash{}, fmt.Errorf("%s is not a tar file", file.Name())
	}
	if err := (&meter{limit: c.limit}).check(info.Size()); err != nil {
		return v1.Hash{}, fmt.Errorf("read %s: %w", file.Name(), err)
	}
	l.progress("reading " + name)
	// The size and the time do not identify an archive: tar pads its files, and reproducible builds fix their times.
	sum, _, err := v1.SHA256(interruptibleReader{ctx, io.NewSectionReader(file, 0, info.Size())})
	if err != nil {
		return v1.Hash{}, err
	}
	key := fmt.Sprintf("archive %s for %s/%s", sum, platform(), variant)
	digest, err := c.remember(ctx, key, forever, func() (source, error) { return readArchive(ctx, c, file, variant) })
	if err != nil {
		err = fmt.Errorf("read %s: %w", file.Name(), err)
	}
	return digest, err
}
