package docker

import (
	"archive/tar"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"faultlab/nodes"
)

// This file lists files in the images and containers of services.

// A Listing has the modes of the files two levels below a folder, by service and by path, as in "folder/file".
type Listing map[string]map[string]fs.FileMode

// ListFiles lists the folder dir of each service, as its image and its bind mounts provide it. It builds images, and starts no
// service. If pull is false, it returns the services whose image is not on the engine as unseen. Errors are as for
// [StartCompose].
func ListFiles(ctx context.Context, project *types.Project, dir string, pull bool,
	progress func(string)) (found Listing, unseen []string, err error) {
	var services []*service
	for _, name := range slices.Sorted(maps.Keys(project.Services)) {
		s := newService(nodes.ID(name))
		s.config = project.Services[name]
		services = append(services, s)
	}
	found = Listing{}
	c, err := launchCompose(ctx, nodes.Spec{}, services, func(ctx context.Context, c *Compose) error {
		c.project, c.options.Progress = project, progress
		known := map[string]map[string]fs.FileMode{} // by source of the files
		for _, s := range services {
			source := c.imageSource(s).config
			if !pull && source.Build == nil {
				if _, err := c.engine.api.ImageInspect(ctx, source.Image); err != nil {
					unseen = append(unseen, string(s.id))
					continue
				}
			}
			mounts := mountsNear(s.config, dir)
			key, _ := json.Marshal([]any{source.Image, source.Build, source.Platform, mounts})
			if known[string(key)] == nil {
				files, err := c.listFiles(ctx, s, dir, mounts)
				if err != nil {
					return err
				}
				known[string(key)] = files
			}
			found[string(s.id)] = known[string(key)]
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	return found, unseen, c.Close()
}

// mountsNear returns the bind mounts of a service that lie above or below dir, all read-only.
func mountsNear(config types.ServiceConfig, dir string) (mounts []mount.Mount) {
	for _, v := range config.Volumes {
		target := strings.TrimSuffix(path.Clean(v.Target), "/") + "/"
		near := strings.HasPrefix(dir+"/", target) || strings.HasPrefix(target, dir+"/")
		if _, err := os.Stat(v.Source); v.Type == types.VolumeTypeBind && near && err == nil {
			mounts = append(mounts, mount.Mount{Type: mount.TypeBind, Source: v.Source, Target: v.Target, ReadOnly: true})
		}
	}
	return mounts
}

// listFiles lists dir in a container that is created from the image of a service, and never started.
func (c *Compose) listFiles(ctx context.Context, s *service, dir string, mounts []mount.Mount) (map[string]fs.FileMode, error) {
	if err := c.obtainImage(ctx, []*service{s}); err != nil {
		return nil, err
	}
	id, err := c.createProbe(ctx, s, &container.Config{Image: s.image, Entrypoint: []string{"/unused"}},
		&container.HostConfig{Mounts: mounts})
	if err != nil {
		return nil, s.startError("cannot be created: %s", engineMessage(err))
	}
	defer c.engine.discard(ctx, id) // Close repeats a removal that fails
	return c.listContainer(ctx, s, id, dir)
}

// List is like [ListFiles] for the containers of a cluster that has started. It omits one-shot services.
func (c *Compose) List(ctx context.Context, dir string) (found Listing, err error) {
	found = Listing{}
	for _, s := range c.services {
		if !s.job && !c.Finished(s.id) {
			if found[string(s.id)], err = c.listContainer(ctx, s, c.containerOf(s), dir); err != nil {
				return nil, err
			}
		}
	}
	return found, nil
}

// Having returns the services whose container has the given file.
func (c *Compose) Having(ctx context.Context, file string) (ids []nodes.ID) {
	for _, s := range c.services {
		if _, err := c.engine.api.ContainerStatPath(ctx, c.containerOf(s), client.ContainerStatPathOptions{Path: file}); err == nil {
			ids = append(ids, s.id)
		}
	}
	return ids
}

func (c *Compose) containerOf(s *service) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return s.container
}

func (c *Compose) listContainer(ctx context.Context, s *service, id, dir string) (map[string]fs.FileMode, error) {
	all, err := c.engine.list(ctx, id, dir)
	files := map[string]fs.FileMode{}
	for name, mode := range all {
		if depth := strings.Count(name, "/"); depth == 1 {
			files[name] = mode
		} else if depth == 0 && mode&fs.ModeSymlink != 0 {
			linked, failure := c.engine.list(ctx, id, path.Join(dir, name))
			for inner, mode := range linked {
				if !strings.Contains(inner, "/") {
					files[path.Join(name, inner)] = mode
				}
			}
			err = errors.Join(err, failure)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("docker: list %s of %s: %w", dir, s.id, err)
	}
	return files, nil
}

// list returns the modes of all files below a folder of a container, by relative path. It follows a link to that folder.
func (e *engine) list(ctx context.Context, id, dir string) (map[string]fs.FileMode, error) {
	seen, err := e.api.ContainerStatPath(ctx, id, client.ContainerStatPathOptions{Path: dir})
	if err == nil && seen.Stat.LinkTarget != "" {
		dir = seen.Stat.LinkTarget
	}
	copied, err := e.api.CopyFromContainer(ctx, id, client.CopyFromContainerOptions{SourcePath: dir})
	if errdefs.IsNotFound(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer copied.Content.Close()
	files := map[string]fs.FileMode{}
	for archive := tar.NewReader(copied.Content); ; {
		header, err := archive.Next()
		if err == io.EOF {
			return files, nil
		} else if err != nil {
			return nil, err
		}
		if _, name, below := strings.Cut(path.Clean(header.Name), "/"); below {
			files[name] = header.FileInfo().Mode()
		}
	}
}
