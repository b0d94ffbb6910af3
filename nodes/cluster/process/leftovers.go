package process

import (
	"os"
	"path/filepath"
	"time"
)

// A lab process that is killed leaves its nodes and their working folder behind. While it runs, it holds a lock on a
// file in that folder. The lock works across PID namespaces, and lets a later lab process recognize an abandoned
// folder.

const (
	folderPrefix = "lab-nodes-"
	claimName    = ":claim" // no node's folder can have this name
	unclaimed    = time.Minute
)

// newFolder creates a working folder for nodes. The folder counts as in use until the returned file is closed.
func newFolder() (dir string, claim *os.File, err error) {
	if dir, err = os.MkdirTemp("", folderPrefix); err != nil {
		return "", nil, err
	}
	// The file is renamed only after it is locked, so that no other lab finds it unlocked.
	if claim, err = os.Create(filepath.Join(dir, claimName+".new")); err == nil && !lock(claim) {
		err = &os.PathError{Op: "lock", Path: claim.Name(), Err: os.ErrExist}
	}
	if err == nil {
		err = os.Rename(claim.Name(), filepath.Join(dir, claimName))
	}
	if err != nil {
		if claim != nil {
			claim.Close()
		}
		os.RemoveAll(dir)
		return "", nil, err
	}
	return dir, claim, nil
}

// Clean kills the nodes left behind by lab processes that were killed, and removes their folders. It returns a
// description of each removed item.
func Clean() (removed []string) {
	removed = sweepAbandoned()
	for _, dir := range leftFolders() {
		if os.RemoveAll(dir) == nil {
			removed = append(removed, "folder "+dir)
		}
	}
	return removed
}

// Left returns the number of folders that Clean would remove.
func Left() int { return len(leftFolders()) }

func leftFolders() (left []string) {
	all, _ := filepath.Glob(filepath.Join(os.TempDir(), folderPrefix+"*"))
	for _, dir := range all {
		if abandoned(dir) {
			left = append(left, dir)
		}
	}
	return left
}

// abandoned reports whether no lab process holds the folder's lock or is about to take it.
func abandoned(dir string) bool {
	claim, err := os.OpenFile(filepath.Join(dir, claimName), os.O_RDWR, 0)
	if err != nil {
		info, gone := os.Stat(dir)
		return os.IsNotExist(err) && gone == nil && time.Since(info.ModTime()) > unclaimed
	}
	defer claim.Close()
	return lock(claim)
}
