package docker

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"
)

// This file finds the data that services keep where no power loss can reach it.

// Unreached is an event that is reported at the end of a run: since time zero, a service has written data that a power
// loss cannot affect.
type Unreached struct {
	Cause UnreachedCause `json:"cause"`
	Files []string       `json:"files,omitempty"` // the first paths, as the service sees them
}

// An UnreachedCause says why a power loss cannot affect some files.
type UnreachedCause string

// The causes of an [Unreached].
const (
	OutsideVolumes UnreachedCause = "outside-volumes"
	SharedVolume   UnreachedCause = "shared-volume"
	NoFUSE         UnreachedCause = "no-fuse"
	NotListed      UnreachedCause = "not-listed" // the files of a service that wrote to no volume could not be listed
)

// maxSurveyed limits the files that are examined in one container or volume.
const maxSurveyed = 1000

var (
	// neverData matches the usual places and names of caches, locks, settings, programs and temporary files.
	neverData = regexp.MustCompile(`^/(dev|etc|run|var/(cache|lock|log|run))/|/(\.cache|__pycache__|hsperfdata_[^/]*)/|` +
		`\.(pid|sock|lock|tmp|temp|conf|cfg|ini|properties|toml|ya?ml|crt|pem|pyc|class|jar|so)$`)
	// scratchFile matches temporary and hidden files, which hold data only if a system has no better place for it.
	scratchFile = regexp.MustCompile(`/(te?mp|cache)/|/\.`)
	// logFile matches a log of messages, but also many a write-ahead log.
	logFile = regexp.MustCompile(`/logs?/|\.(log|out|err)([.-][\d.-]+)?(\.gz)?$`)
	// messageLog and dataLog match the paths that show which kind a log is.
	messageLog = regexp.MustCompile(`/(logs?|te?mp)/|(app|server|service|access|error|debug|request|out|err|gc)[^/]*$`)
	dataLog    = regexp.MustCompile(`(?i)(^|[^a-z])(wal|raft|journal|data|db|store|state|commit|txn|segment|\d{6,})([^a-z]|$)`)
)

// mayBeData reports whether the path of a file suggests that a service keeps data in it. hasDisk is true if some
// service has written to a volume that can lose power.
func mayBeData(file string, hasDisk bool) bool {
	switch {
	case neverData.MatchString(file):
		return false
	case logFile.MatchString(file):
		if hasDisk {
			return dataLog.MatchString(path.Base(file))
		}
		return dataLog.MatchString(file) || !messageLog.MatchString(file)
	}
	return !hasDisk || !scratchFile.MatchString(file)
}

// A survey looks for the data of services.
type survey struct {
	*Compose
	since   time.Time // time zero of the run
	hasDisk bool      // see mayBeData
}

// unreached returns the first place in which a service keeps data that cannot lose power, or nil. outside has the paths
// that the service has changed in its container.
func (v survey) unreached(ctx context.Context, s *service, outside []string) (*Unreached, error) {
	var files []string
	outside = slices.DeleteFunc(slices.Clone(outside), func(file string) bool { return !mayBeData(file, v.hasDisk) })
	for _, file := range outside[:min(len(outside), maxSurveyed)] {
		seen, err := v.engine.api.ContainerStatPath(ctx, v.containerOf(s), client.ContainerStatPathOptions{Path: file})
		switch stat := seen.Stat; {
		case errdefs.IsNotFound(err): // a temporary file
		case err != nil:
			return nil, err
		case stat.Mode.IsRegular() && stat.Size > 0 && stat.Mtime.After(v.since):
			files = append(files, PlainText([]byte(file)))
		}
		if len(files) == maxOutside {
			break
		}
	}
	if len(files) > 0 {
		return &Unreached{OutsideVolumes, files}, nil
	}
	for _, a := range s.attachments {
		st := a.storage
		if st == nil || a.mount.ReadOnly || !st.shared && st.owner.powered() {
			continue
		}
		var names []string
		if err := st.owner.sidecar.extra(ctx, sidecarRequest{Modified: &modifiedFiles{st.path(), v.since}}, &names); err != nil {
			return nil, err
		}
		for _, name := range names {
			if file := path.Join(a.mount.Target, name); len(files) < maxOutside && mayBeData(file, v.hasDisk) {
				files = append(files, PlainText([]byte(file)))
			}
		}
		switch {
		case len(files) > 0 && st.shared:
			return &Unreached{SharedVolume, files}, nil
		case len(files) > 0:
			return &Unreached{NoFUSE, files}, nil
		}
	}
	return nil, nil
}

// modifiedFiles is a request to a sidecar for the files that have content and were written after some time.
type modifiedFiles struct {
	Path  string    `json:"path"` // of a storage
	Since time.Time `json:"since"`
}

// list returns the names of the files, relative to the storage. root is the sidecar's root folder.
func (m modifiedFiles) list(root string) (names []string, err error) {
	top := filepath.Join(root, m.Path)
	err = filepath.Walk(top, func(file string, info fs.FileInfo, err error) error {
		if len(names) == maxSurveyed {
			return fs.SkipAll
		}
		if err == nil && info.Mode().IsRegular() && info.Size() > 0 && info.ModTime().After(m.Since) {
			names = append(names, filepath.ToSlash(file[len(top):]))
		}
		if errors.Is(err, fs.ErrNotExist) { // the service is still running
			return nil
		}
		return err
	})
	return names, err
}
