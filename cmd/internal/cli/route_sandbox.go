package cli

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"faultlab/nodes/cluster/docker"
)

// This file prepares a container in which lab is root, and isolates submissions by running them as other users.
//
// The folders that Docker Desktop shares do not enforce permissions between users, and its kernel may lack Landlock. So
// each folder of this machine lies below a folder of the container that only root may enter.

// A sandboxHost has the duties of the lab in such a container. Its paths are those in the container.
type sandboxHost struct {
	Private  []string // the top-level folders that only root may enter
	Outputs  []string // the files and folders that lab writes
	UID, GID int      // of the user who must own the outputs

	started time.Time
	old     map[string]bool // the folders of the outputs that existed at the start
}

// hostSandbox changes a workspace so that lab can isolate programs in it. user is [docker.Installation.User].
func hostSandbox(w *docker.Workspace, user string, outputs []string) (*sandboxHost, error) {
	w.Folders = slices.DeleteFunc(w.Folders, func(f docker.Folder) bool { // isolated builds have their own caches
		return f.Target == containerGoCache || f.Target == containerCache+"/lab"
	})
	for _, f := range w.Folders {
		real, err := filepath.EvalSymlinks(f.Path)
		if err != nil || f.Target == containerGoRoot {
			continue
		}
		targets := []string{f.Target}
		if f.Target == "" {
			targets = []string{docker.ContainerPath(f.Path), docker.ContainerPath(real)}
		}
		for _, target := range targets {
			top, below, _ := strings.Cut(strings.Trim(target, "/"), "/")
			if below == "" || isSystemPath(target) {
				return nil, &docker.Cannot{
					Why: "it cannot hide " + f.Path + " from the submissions",
					Fix: "keep the files of the command in a folder below your home folder",
				}
			}
			w.Private = append(w.Private, "/"+top)
		}
	}
	w.Private = slices.Compact(slices.Sorted(slices.Values(w.Private)))
	h := &sandboxHost{Private: w.Private, Outputs: []string{containerCache}}
	for _, path := range outputs {
		h.Outputs = append(h.Outputs, docker.ContainerPath(path))
	}
	if _, err := fmt.Sscanf(user, "%d:%d", &h.UID, &h.GID); err != nil {
		return nil, fmt.Errorf("read the container's user %q: %w", user, err)
	}
	return h, nil
}

// open closes the private folders to other users. Some container runtimes ignore the mode that a mount requests.
func (h *sandboxHost) open() error {
	for _, folder := range h.Private {
		if err := os.Chmod(folder, 0o700); err != nil {
			return fmt.Errorf("hide the user's files from the submissions: %w", err)
		}
	}
	h.started = time.Now().Add(-time.Second) // the clock of a file system is coarse
	h.old = map[string]bool{}
	h.walkOutputs(func(path string, info fs.FileInfo) { h.old[path] = info.IsDir() })
	return nil
}

// Close gives the outputs that were written since open to the user.
func (h *sandboxHost) Close() error {
	h.walkOutputs(func(path string, info fs.FileInfo) {
		if !h.old[path] && info.ModTime().After(h.started) {
			os.Lchown(path, h.UID, h.GID) // it fails in shared folders that map every owner to the user
		}
	})
	return nil
}

// walkOutputs visits the outputs and their contents, unless root's files already belong to the user.
func (h *sandboxHost) walkOutputs(visit func(string, fs.FileInfo)) {
	if h.UID == 0 {
		return
	}
	for _, output := range h.Outputs {
		if real, err := filepath.EvalSymlinks(output); err == nil {
			filepath.Walk(real, func(path string, info fs.FileInfo, err error) error {
				if err == nil {
					visit(path, info)
				}
				return nil
			})
		}
	}
}
