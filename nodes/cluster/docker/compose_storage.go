package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
)

// This file decides where the volumes, bind mounts, configs and secrets of a project are stored during a run.

// A storage is a volume, or the copy of a file or folder, that exists only for one run.
type storage struct {
	number int
	source *mount.Mount // the user's data that it starts as a copy of; nil if there is none
	file   *inlineFile  // its content, if it is a config or secret without a file
	volume bool         // if it is empty, the engine fills it from the image
	users  []*service

	owner  *service // whose sidecar stores it
	shared bool     // it is not on the owner's disk, so no fault affects it
}

// path returns the path of the volume or file copy, relative to the root folder of the sidecar that stores it.
func (st *storage) path() string {
	if st.shared {
		return path.Join(sharedFolder, strconv.Itoa(st.number))
	}
	return path.Join(diskFolder, strconv.Itoa(st.number))
}

// An attachment is one mount of a service.
type attachment struct {
	mount   mount.Mount // without type and source if storage is set
	storage *storage
}

func (s *service) sharesVolume() bool {
	return slices.ContainsFunc(s.attachments, func(a attachment) bool {
		return a.storage != nil && a.storage.volume && len(a.storage.users) > 1
	})
}

// validates reports whether s is a validator of the volume st: a service that only reads the volume while other
// services use it too.
func (s *service) validates(st *storage) bool {
	writes := func(a attachment) bool { return a.storage == st && !a.mount.ReadOnly }
	return s.validator && len(st.users) > 1 && !slices.ContainsFunc(s.attachments, writes)
}

// withContainerPaths rewrites a line in which the sidecar reports on a file, "power loss: 3/log: ...", so that it has the
// path that the service uses.
func (s *service) withContainerPaths(line string) string {
	fault, file, _ := strings.Cut(line, ": ")
	for _, a := range s.attachments {
		if a.storage == nil {
			continue
		}
		rest, is := strings.CutPrefix(file, strconv.Itoa(a.storage.number))
		if is && (strings.HasPrefix(rest, "/") || strings.HasPrefix(rest, ":")) {
			return fault + ": " + path.Clean(a.mount.Target) + rest
		}
	}
	return line
}

// A storagePlan collects the volumes and file copies that a compose project needs.
type storagePlan struct {
	project  *types.Project
	written  map[string]bool // the keys of the volumes and paths that some service mounts writable
	byKey    map[string]*storage
	storages []*storage
}

// planStorage determines the mounts of all services, and returns the volumes and file copies that back these mounts.
func (c *Compose) planStorage(ctx context.Context) ([]*storage, error) {
	for _, s := range c.services {
		for _, v := range s.config.Volumes {
			named := c.project.Volumes[v.Source]
			if v.Type != types.VolumeTypeVolume || !bool(named.External) {
				continue
			}
			name := cmp.Or(named.Name, v.Source)
			if _, err := c.engine.api.VolumeInspect(ctx, name, client.VolumeInspectOptions{}); errdefs.IsNotFound(err) {
				return nil, s.startError("needs the external volume %s, which does not exist: "+
					"run docker volume create %[1]s", name)
			} else if err != nil {
				return nil, fmt.Errorf("docker: look for volume %s: %w", name, err)
			}
		}
	}
	return assignStorage(c.project, c.services)
}

func assignStorage(project *types.Project, services []*service) ([]*storage, error) {
	p := &storagePlan{project: project, written: map[string]bool{}, byKey: map[string]*storage{}}
	for _, s := range services {
		for _, v := range s.config.Volumes {
			p.written[storageKey(s, v)] = p.written[storageKey(s, v)] || !v.ReadOnly
		}
	}
	for _, s := range services {
		if err := p.attachAll(s); err != nil {
			return nil, s.startError("cannot mount %v", err)
		}
	}
	for _, st := range p.storages {
		// A one-shot job ends before any fault is injected, so a volume that a job shares with one server counts as
		// that server's disk.
		servers := slices.DeleteFunc(slices.Clone(st.users), func(s *service) bool { return s.job || s.validates(st) })
		if st.owner, st.shared = st.users[0], len(servers) != 1 || st.file != nil; !st.shared {
			st.owner = servers[0]
		}
	}
	for _, s := range services {
		for _, a := range s.attachments {
			if a.storage != nil && a.storage.owner == s && !a.storage.shared {
				s.volumes = append(s.volumes, a.mount.Target)
			}
		}
	}
	return p.storages, nil
}

// storageKey returns a key that is the same for all mounts of the same data.
func storageKey(s *service, v types.ServiceVolumeConfig) string {
	if v.Source == "" {
		return "anonymous " + string(s.id) + " " + v.Target
	}
	return v.Type + " " + filepath.Clean(v.Source)
}

// attachAll determines all mounts of one service.
func (p *storagePlan) attachAll(s *service) error {
	for _, v := range s.config.Volumes {
		if err := p.attach(s, v); err != nil {
			return fmt.Errorf("%s: %w", cmp.Or(v.Source, v.Target), err)
		}
	}
	for _, ref := range s.config.Configs {
		err := p.attachFile(s, types.FileReferenceConfig(ref), types.FileObjectConfig(p.project.Configs[ref.Source]), "/")
		if err != nil {
			return fmt.Errorf("config %s: %w", ref.Source, err)
		}
	}
	for _, ref := range s.config.Secrets {
		secret := types.FileObjectConfig(p.project.Secrets[ref.Source])
		if err := p.attachFile(s, types.FileReferenceConfig(ref), secret, "/run/secrets"); err != nil {
			return fmt.Errorf("secret %s: %w", ref.Source, err)
		}
	}
	taken := map[string]bool{}
	for _, a := range s.attachments {
		taken[path.Clean(a.mount.Target)] = true
	}
	for _, entry := range s.config.Tmpfs {
		target, _, _ := strings.Cut(entry, ":")
		taken[path.Clean(target)] = true
	}
	for _, target := range s.imageVolumes {
		if target = path.Join("/", target); taken[target] {
			continue
		}
		taken[target] = true
		if err := p.attach(s, types.ServiceVolumeConfig{Type: types.VolumeTypeVolume, Target: target}); err != nil {
			return err
		}
	}
	return nil
}

// attach adds the mount for one entry of a service's "volumes" list.
func (p *storagePlan) attach(s *service, v types.ServiceVolumeConfig) error {
	key := storageKey(s, v)
	target := mount.Mount{Target: v.Target, ReadOnly: v.ReadOnly}
	var source *mount.Mount // the user's data
	switch v.Type {
	case types.VolumeTypeTmpfs:
		options := valueOf(v.Tmpfs)
		target.Type = mount.TypeTmpfs
		target.TmpfsOptions = &mount.TmpfsOptions{SizeBytes: int64(options.Size), Mode: fs.FileMode(options.Mode)}
		s.attachments = append(s.attachments, attachment{mount: target})
		return nil
	case types.VolumeTypeVolume:
		target.VolumeOptions = &mount.VolumeOptions{NoCopy: valueOf(v.Volume).NoCopy}
		if named := p.project.Volumes[v.Source]; named.External {
			source = &mount.Mount{
				Type: mount.TypeVolume, Source: cmp.Or(named.Name, v.Source), ReadOnly: true,
				VolumeOptions: &mount.VolumeOptions{NoCopy: true}, // or the engine would fill the user's empty volume
			}
		}
	case types.VolumeTypeBind:
		info, err := os.Stat(v.Source)
		switch {
		case errors.Is(err, fs.ErrNotExist) && v.Bind != nil && bool(v.Bind.CreateHostPath):
			// Docker would create an empty folder on this machine. The run gets an empty folder of its own.
		case errors.Is(err, fs.ErrNotExist):
			return errors.New("it does not exist")
		case err == nil && !holdsData(v.Source, info):
			target.Type, target.Source = mount.TypeBind, v.Source
			s.attachments = append(s.attachments, attachment{mount: target})
			return nil
		default: // the engine may read a path that this user may not
			source = &mount.Mount{Type: mount.TypeBind, Source: v.Source, ReadOnly: true}
		}
	default:
		return fmt.Errorf("mounts of type %s are not supported", v.Type)
	}
	if source != nil && !p.written[key] {
		source.Target = v.Target
		s.attachments = append(s.attachments, attachment{mount: *source})
		return nil
	}
	p.use(s, key, target, storage{source: source, volume: v.Type == types.VolumeTypeVolume})
	return nil
}

// holdsData reports whether a path is a file or folder that can be copied: not a socket, a device or a kernel interface.
func holdsData(source string, info fs.FileInfo) bool {
	for _, folder := range []string{"/dev/", "/proc/", "/sys/"} {
		if strings.HasPrefix(source+"/", folder) && !strings.HasPrefix(source, "/dev/shm/") {
			return false
		}
	}
	return info.IsDir() || info.Mode().IsRegular()
}

// attachFile adds a config or a secret. A relative target is below folder.
func (p *storagePlan) attachFile(s *service, ref types.FileReferenceConfig, from types.FileObjectConfig,
	folder string) error {
	target := mount.Mount{Target: cmp.Or(ref.Target, ref.Source), ReadOnly: true}
	if !path.IsAbs(target.Target) {
		target.Target = path.Join(folder, target.Target)
	}
	if from.File != "" {
		if _, err := os.Stat(from.File); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s does not exist", from.File)
		}
		target.Type, target.Source = mount.TypeBind, from.File
		s.attachments = append(s.attachments, attachment{mount: target})
		return nil
	}
	file := &inlineFile{Content: []byte(from.Content), Mode: 0o444}
	if from.Environment != "" && from.Content == "" {
		value, set := p.project.Environment[from.Environment]
		if !set {
			return fmt.Errorf("the variable %s is not set", from.Environment)
		}
		file.Content = []byte(value)
	}
	if ref.Mode != nil {
		file.Mode = fs.FileMode(*ref.Mode).Perm()
	}
	var badUID, badGID error
	file.UID, badUID = strconv.Atoi(cmp.Or(ref.UID, "0"))
	file.GID, badGID = strconv.Atoi(cmp.Or(ref.GID, "0"))
	if badUID != nil || badGID != nil {
		return errors.New("uid and gid must be numbers")
	}
	p.use(s, "file "+string(s.id)+" "+target.Target, target, storage{file: file})
	return nil
}

// use mounts the volume or file copy with the given key in a service. If the key is new, the parameter "first"
// describes the [storage] to create.
func (p *storagePlan) use(s *service, key string, target mount.Mount, first storage) {
	st := p.byKey[key]
	if st == nil {
		st, first.number = &first, len(p.storages)
		p.byKey[key], p.storages = st, append(p.storages, st)
	}
	if !slices.Contains(st.users, s) {
		st.users = append(st.users, s)
	}
	s.attachments = append(s.attachments, attachment{mount: target, storage: st})
}

// mountOf returns the Docker mount for an attachment. All sidecars must be running.
func (c *Compose) mountOf(a attachment) mount.Mount {
	m, st := a.mount, a.storage
	switch {
	case st == nil:
	case st.volume:
		m.Type, m.Source = mount.TypeVolume, c.volumeName(st)
	default:
		m.Type, m.Source = mount.TypeBind, path.Join(st.owner.root, st.path())
	}
	return m
}

func (c *Compose) volumeName(st *storage) string {
	return fmt.Sprintf("%s-volume-%s-%d", c.run, st.owner.id, st.number)
}

// fillStorage makes the sidecar of s create the volumes and file copies that it owns.
func (c *Compose) fillStorage(ctx context.Context, s *service, owned []*storage) error {
	var fill []content
	for _, st := range owned {
		fill = append(fill, content{Path: st.path(), Source: valueOf(st.source).Source, File: st.file, Open: s.node != ""})
		if !st.volume {
			continue
		}
		// A volume that is bound to a folder gets the image's files and their owners, like any other volume.
		creating, cancel := uninterrupted(ctx)
		_, err := c.engine.api.VolumeCreate(creating, client.VolumeCreateOptions{
			Name: c.volumeName(st), Labels: labels(c.run, s.id),
			DriverOpts: map[string]string{"type": "none", "o": "bind", "device": path.Join(s.root, st.path())},
		})
		cancel()
		if err != nil {
			return fmt.Errorf("docker: create a volume for %s: %w", s.id, err)
		}
	}
	if err := s.sidecar.extra(ctx, sidecarRequest{Fill: fill}, nil); err != nil {
		return s.startError("cannot get its volumes: %v", err)
	}
	return nil
}
