package store

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"

	"faultlab/labs"
)

// IsOwn reports whether this user's lab saved the run in this folder. A folder that was moved, or whose run.json was
// changed, does not count. The owner of the files proves nothing, because whoever unpacks an archive owns them.
func IsOwn(dir string) bool { return IsOwnAs(dir, "") }

// IsOwnAs is like [IsOwn] for a lab that knew the folder by another absolute path, as in a container. An empty alias stands
// for the folder's real path.
func IsOwnAs(dir, alias string) bool {
	path, err := ownerMark(dir, alias)
	if err == nil {
		_, err = os.Stat(path)
	}
	return err == nil
}

// markOwn records that this user saved the run in dir. It ignores errors: without the mark, lab only asks a question.
func markOwn(dir string) {
	if path, err := ownerMark(dir, ""); err == nil && os.MkdirAll(filepath.Dir(path), 0o700) == nil {
		_ = os.WriteFile(path, nil, 0o600)
	}
}

// ownerMark returns the path of an empty file in the user's cache that is named after a run folder and its run.json.
func ownerMark(dir, alias string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", err
	}
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return "", err
	}
	run, err := labs.ReadFile(filepath.Join(dir, "run.json"))
	name := fmt.Sprintf("%x", sha256.Sum256(append([]byte(cmp.Or(alias, dir)+"\x00"), run...)))
	return filepath.Join(cache, "faultlab", "runs", name), err
}
