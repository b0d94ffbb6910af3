// Package scratch creates temporary folders that a later process can remove if their owner was killed.
//
// The owner holds a lock on a file in its folder. The lock works across PID namespaces. A system without such locks has no
// abandoned folders.
package scratch

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	claimName = ":claim" // no node's folder can have this name
	// unclaimed is the age at which a folder without the file is abandoned.
	unclaimed = time.Minute
)

// A Folder is a temporary folder that is in use.
type Folder struct {
	Path  string // absolute
	claim *os.File
}

// New creates a folder in parent, or in the default temporary folder if parent is "".
func New(parent, prefix string) (*Folder, error) {
	parent, err := filepath.Abs(cmp.Or(parent, os.TempDir()))
	if err != nil {
		return nil, err
	}
	f := &Folder{}
	f.Path, err = os.MkdirTemp(parent, prefix)
	if err != nil {
		return nil, err
	}
	if !hasLocks {
		return f, nil
	}
	// The file is renamed only after it is locked, so that no other process finds it unlocked.
	f.claim, err = os.Create(filepath.Join(f.Path, claimName+".new"))
	if err == nil && lock(f.claim) {
		err = os.Rename(f.claim.Name(), filepath.Join(f.Path, claimName))
	}
	if err != nil {
		return nil, errors.Join(err, f.Remove())
	}
	return f, nil
}

// Remove removes the folder with its contents.
func (f *Folder) Remove() error {
	if f.claim != nil {
		defer f.claim.Close()
	}
	return os.RemoveAll(f.Path)
}

// Abandoned returns the folders from [New] whose owners have ended without removing them.
func Abandoned(parent, prefix string) (left []string) {
	parent = cmp.Or(parent, os.TempDir())
	entries, _ := os.ReadDir(parent) // a missing folder has none
	for _, e := range entries {
		if dir := filepath.Join(parent, e.Name()); hasLocks && e.IsDir() && strings.HasPrefix(e.Name(), prefix) && isAbandoned(dir) {
			left = append(left, dir)
		}
	}
	return left
}

// Renew removes the abandoned folders, and then calls [New].
func Renew(parent, prefix string) (*Folder, error) {
	for _, dir := range Abandoned(parent, prefix) {
		if _, err := os.Stat(filepath.Join(dir, claimName)); err == nil { // any other may only have a similar name
			_ = os.RemoveAll(dir) // it may belong to another user
		}
	}
	return New(parent, prefix)
}

// isAbandoned reports whether no process holds the folder's lock or is about to take it.
func isAbandoned(dir string) bool {
	claim, err := os.OpenFile(filepath.Join(dir, claimName), os.O_RDWR, 0)
	if err != nil {
		info, gone := os.Stat(dir)
		_, unlockable := os.Stat(filepath.Join(dir, claimName+".new")) // the file system may lack locks
		return os.IsNotExist(err) && gone == nil && unlockable != nil && time.Since(info.ModTime()) > unclaimed
	}
	defer claim.Close()
	return lock(claim)
}
