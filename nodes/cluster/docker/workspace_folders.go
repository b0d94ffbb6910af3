package docker

import (
	"cmp"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/mount"
)

// A Folder is a folder or a file of this machine that a [Workspace] has. It is left out if it does not exist.
type Folder struct {
	Path     string // absolute
	Target   string // in the container; "" for ContainerPath(Path)
	Writable bool
}

// ContainerPath returns the path that a file of this machine has in a [Workspace]. It differs only on Windows, where
// C:\Users becomes /c/Users.
func ContainerPath(path string) string {
	if runtime.GOOS != "windows" {
		return path
	}
	return fromWindows(path)
}

// HostPath is the inverse of [ContainerPath].
func HostPath(path string) string {
	if runtime.GOOS != "windows" {
		return path
	}
	return toWindows(path)
}

var (
	windowsDrive   = regexp.MustCompile(`^[A-Za-z]:/`)
	containerDrive = regexp.MustCompile(`^/[a-z](/|$)`)
)

func fromWindows(path string) string {
	path = strings.ReplaceAll(path, `\`, "/")
	if windowsDrive.MatchString(path) {
		return "/" + strings.ToLower(path[:1]) + path[2:]
	}
	return path
}

func toWindows(path string) string {
	if path = strings.ReplaceAll(path, `\`, "/"); containerDrive.MatchString(path) {
		path = strings.ToUpper(path[1:2]) + ":" + cmp.Or(path[2:], "/")
	}
	return strings.ReplaceAll(path, "/", `\`)
}

// workspaceMounts returns the mounts that provide the folders. A path with a symbolic link works in the container too.
func workspaceMounts(folders []Folder) ([]mount.Mount, error) {
	var all []mount.Mount
	for _, f := range folders {
		source, err := filepath.EvalSymlinks(f.Path)
		if err != nil {
			continue
		}
		targets := []string{f.Target}
		if f.Target == "" {
			targets = []string{ContainerPath(f.Path), ContainerPath(source)}
		}
		for _, target := range targets {
			if target == "/" {
				return nil, &Cannot{"a container cannot have the root folder of this machine", "work in another folder"}
			}
			all = append(all, mount.Mount{
				Type: mount.TypeBind, Source: source, Target: strings.TrimSuffix(target, "/"), ReadOnly: !f.Writable,
			})
		}
	}
	// Outer folders go first. Of two mounts with one target, the writable mount goes first.
	slices.SortStableFunc(all, func(a, b mount.Mount) int {
		if a.Target == b.Target && a.ReadOnly != b.ReadOnly {
			if a.ReadOnly {
				return 1
			}
			return -1
		}
		return strings.Compare(a.Target, b.Target)
	})
	var needed []mount.Mount
	for _, m := range all {
		covers := func(outer mount.Mount) bool {
			return strings.HasPrefix(m.Target+"/", outer.Target+"/") && (m.ReadOnly || !outer.ReadOnly)
		}
		if !slices.ContainsFunc(needed, covers) {
			needed = append(needed, m)
		}
	}
	return needed, nil
}
