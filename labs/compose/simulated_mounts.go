package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/nodes/cluster/gosim"
)

// This file translates the volumes, tmpfs mounts, configs and secrets of a simulated service.

// mountsOf returns the files and folders that a service starts with, parents first.
func (s *System) mountsOf(service types.ServiceConfig) (mounts []gosim.Mount, err error) {
	project := s.file.Project
	add := func(key string, m gosim.Mount, problem error) {
		m.KeepPrivate = !isPrivate(s.file.Paths[0])
		mounts = append(mounts, m)
		if problem != nil && err == nil {
			err = s.file.Errorf(s.file.Field(service.Name, key), "%w", problem)
		}
	}
	for _, v := range service.Volumes {
		m, err := volumeMount(v)
		m.Volume = sharedVolume(v, service.Volumes)
		add("volumes", m, err)
	}
	for _, entry := range service.Tmpfs {
		m, _, err := tmpfsMount(entry)
		add("tmpfs", m, err)
	}
	for _, ref := range service.Configs {
		from := types.FileObjectConfig(project.Configs[ref.Source])
		m, err := fileMount(types.FileReferenceConfig(ref), from, "/", project.Environment)
		add("configs", m, err)
	}
	for _, ref := range service.Secrets {
		from := types.FileObjectConfig(project.Secrets[ref.Source])
		m, err := fileMount(types.FileReferenceConfig(ref), from, "/run/secrets", project.Environment)
		add("secrets", m, err)
	}
	slices.SortStableFunc(mounts, func(a, b gosim.Mount) int { return strings.Compare(a.Target, b.Target) })
	return mounts, err
}

// isPrivate reports whether only the owner may use a file. If that is true of the compose file, the umask has made the
// whole project private, and the mode of a file does not show whether it is a secret.
func isPrivate(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode()&0o077 == 0
}

// volumeMount translates an entry of a service's key volumes.
func volumeMount(v types.ServiceVolumeConfig) (m gosim.Mount, err error) {
	m = gosim.Mount{Target: path.Clean(v.Target), ReadOnly: v.ReadOnly}
	switch v.Type {
	case types.VolumeTypeBind:
		m.Source, err = boundSource(v)
		m.EmptySource = m.Source == ""
	case types.VolumeTypeTmpfs:
		m.Volatile = true
		if v.Tmpfs != nil && v.Tmpfs.Mode != 0 {
			m.Mode = new(uint32(v.Tmpfs.Mode))
		}
	default:
		m.NoCopy = v.Volume != nil && v.Volume.NoCopy
	}
	return m, err
}

// boundSource returns the file or folder that a bind mount copies, or "" for an empty folder.
func boundSource(v types.ServiceVolumeConfig) (string, error) {
	switch info, err := os.Stat(v.Source); {
	case errors.Is(err, fs.ErrNotExist) && v.Bind != nil && bool(v.Bind.CreateHostPath):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("cannot mount %s: %w", v.Source, errors.Unwrap(err))
	case !info.IsDir() && !info.Mode().IsRegular():
		return "", fmt.Errorf("the simulator cannot copy the device %s: remove the mount", v.Source)
	}
	return v.Source, nil
}

// sharedVolume returns the gosim.Mount.Volume of one of a service's volumes. That is the first target of its source, if
// the source has several targets and is not a bind mount that stays unchanged.
func sharedVolume(v types.ServiceVolumeConfig, all []types.ServiceVolumeConfig) string {
	same := slices.DeleteFunc(slices.Clone(all), func(other types.ServiceVolumeConfig) bool {
		return v.Source == "" || other.Type != v.Type || path.Clean(other.Source) != path.Clean(v.Source)
	})
	written := slices.ContainsFunc(same, func(other types.ServiceVolumeConfig) bool { return !other.ReadOnly })
	if len(same) < 2 || v.Type == types.VolumeTypeTmpfs || v.Type == types.VolumeTypeBind && !written {
		return ""
	}
	return same[0].Target
}

// tmpfsMount translates an entry of a service's key tmpfs. It also returns the options that are not applied.
func tmpfsMount(entry string) (m gosim.Mount, ignored []string, err error) {
	target, options, _ := strings.Cut(entry, ":")
	m = gosim.Mount{Target: path.Join("/", target), Volatile: true}
	for option := range strings.SplitSeq(options, ",") {
		switch name, value, _ := strings.Cut(option, "="); name {
		case "mode":
			m.Mode = new(uint32)
			*m.Mode, err = parseNumber(name, value, 8)
		case "uid":
			m.UID, err = parseNumber(name, value, 10)
		case "gid":
			m.GID, err = parseNumber(name, value, 10)
		case "ro", "rw":
			m.ReadOnly = name == "ro"
		case "exec", "noexec":
			m.Executable = name == "exec"
		case "", "defaults", "nosuid", "nodev", "noatime", "relatime": // as on every simulated mount
		default:
			ignored = append(ignored, "tmpfs."+name)
		}
		if err != nil {
			return m, nil, err
		}
	}
	return m, ignored, nil
}

// fileMount translates a config or a secret. A relative target is below folder. As in Docker Compose, a file keeps its
// own mode.
func fileMount(ref types.FileReferenceConfig, from types.FileObjectConfig, folder string,
	variables types.Mapping) (gosim.Mount, error) {
	m := gosim.Mount{Target: path.Clean(cmp.Or(ref.Target, ref.Source)), Source: from.File, ReadOnly: true}
	if !path.IsAbs(m.Target) {
		m.Target = path.Join(folder, m.Target)
	}
	if from.File != "" {
		return m, nil
	}
	m.Content = append([]byte{}, cmp.Or(from.Content, variables[from.Environment])...)
	if ref.Mode != nil {
		m.Mode = new(uint32(*ref.Mode) & 0o777)
	}
	var badUID, badGID error
	m.UID, badUID = parseNumber("uid", cmp.Or(ref.UID, "0"), 10)
	m.GID, badGID = parseNumber("gid", cmp.Or(ref.GID, "0"), 10)
	return m, cmp.Or(badUID, badGID)
}

func parseNumber(name, text string, base int) (uint32, error) {
	n, err := strconv.ParseUint(text, base, 32)
	if err != nil {
		return 0, fmt.Errorf("%s must be a number in base %d, not %q", name, base, text)
	}
	return uint32(n), nil
}
