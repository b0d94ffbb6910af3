package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/moby/go-archive"
	"github.com/spf13/pflag"

	"faultlab/nodes/cluster/docker/internal/holder"
	"faultlab/nodes/cluster/docker/internal/linesink"
	"faultlab/nodes/cluster/docker/internal/powerfs"
)

// This file is the program that runs inside the sidecar of a service.

// Paths inside a sidecar container.
const (
	sidecarRoot  = "/disk"    // a volume
	diskFolder   = "data"     // below sidecarRoot: the service's disk, with a folder or file for each of its storages
	sharedFolder = "shared"   // below sidecarRoot: the files that no fault affects
	sourcesRoot  = "/sources" // the user's data, read-only, at the paths that its copies get below sidecarRoot

	snapshotFile = sidecarRoot + "/initial.tar"
)

const (
	// probeAddress is where sidecars receive each other's UDP probes. The port is above Linux's ephemeral ports.
	probeAddress = ":64710"

	// A sidecar copies at most this much of the user's data.
	maxCopyBytes = 1 << 30
	maxCopyFiles = 100_000
)

// A sidecarRequest is a request that only the sidecar of a service serves. It has one field set.
type sidecarRequest struct {
	Fill      []content `json:"fill,omitempty"`      // create these storages
	Snapshot  bool      `json:"snapshot,omitempty"`  // save the content of the disk, which a wipe restores
	Listening bool      `json:"listening,omitempty"` // return the TCP ports on which the service listens
	Written   bool      `json:"written,omitempty"`   // return whether the disk was written since the snapshot
	Flush     bool      `json:"flush,omitempty"`     // report the lines that wait in the mailbox

	Mailbox *Mailbox      `json:"mailbox,omitempty"` // create it, and return whether it is polled
	Gate    *gateState    `json:"gate,omitempty"`
	Clock   *clockRequest `json:"clock,omitempty"`

	DNS      *dnsCorrection `json:"dns,omitempty"`
	Modified *modifiedFiles `json:"modified,omitempty"`
}

// A content describes the initial content of a volume or mount: a copy of the user's data, a single file, or an empty
// folder.
type content struct {
	Path   string      `json:"path"`             // below sidecarRoot
	Source string      `json:"source,omitempty"` // the user's name for the data that is mounted below sourcesRoot
	File   *inlineFile `json:"file,omitempty"`
	Open   bool        `json:"open,omitempty"` // every user may write to the empty folder
}

type inlineFile struct {
	Content []byte      `json:"content"`
	Mode    fs.FileMode `json:"mode"`
	UID     int         `json:"uid"`
	GID     int         `json:"gid"`
}

// A serviceDisk is the disk of a service, as its sidecar sees it.
type serviceDisk struct {
	fs *powerfs.FS // nil if the disk is a plain folder

	written atomic.Bool // since the snapshot

	dns   dnsRelay
	gate  *gate
	clock clockFiles
	sink  linesink.Sink // nil if there is no mailbox
}

// serviceSidecar implements the node-sidecar command. It serves requests from standard input until EOF.
func serviceSidecar(ctx context.Context, args []string) error {
	flags := pflag.NewFlagSet(serviceSidecarCommand, pflag.ContinueOnError)
	power := flags.Bool("power", false, "mount a disk that can lose power")
	model := flags.String("disk-model", "", "the crash-consistency model of that disk: ext4 or strict")
	node := flags.String("node", "", "the kind of node that the service runs, if any")
	if err := flags.Parse(args); err != nil {
		return err
	}
	clearUmask()
	d := serviceDisk{gate: newGate(os.Stdout), clock: clockFiles{dir: filepath.Join(sidecarRoot, clockFolder)}}
	var disk holder.Disk
	at := filepath.Join(sidecarRoot, diskFolder)
	if nodeKind(*node) == builtInNode {
		disk, at = plainDisk, nodeFolder
	} else if *power {
		err := os.MkdirAll(at, 0o755)
		if err == nil {
			d.fs, err = powerfs.MountModel(filepath.Join(sidecarRoot, "back"), at, *model)
		}
		if err != nil {
			disk.NoPower = err.Error()
		} else {
			defer d.fs.Close()
			disk = poweredDisk(d.fs, os.Stderr)
			if *node == "" {
				disk.Damage, disk.DamageByFile = ignoreEmptyDisk(disk.Damage), ignoreEmptyDisk(disk.DamageByFile)
			}
		}
	}
	disk.Wipe, disk.Extra = func(string) error { return d.restore() }, d.serve
	err := holder.ServeStream(ctx, os.Stdin, os.Stdout, probeAddress, at, disk)
	if d.sink != nil {
		err = errors.Join(err, d.sink.Close())
	}
	return err
}

// ignoreEmptyDisk wraps the damage function so that it returns no error if the service has stored no data to corrupt.
func ignoreEmptyDisk(damage func(dir, kind string, seed uint64) error) func(string, string, uint64) error {
	return func(dir, kind string, seed uint64) error {
		err := damage(dir, kind, seed)
		if errors.Is(err, powerfs.ErrNothingStored) {
			fmt.Fprintf(os.Stderr, "%s: the service has written no data that could be corrupted\n", kind)
			return nil
		}
		return err
	}
}

func (d *serviceDisk) serve(text json.RawMessage) (any, error) {
	var r sidecarRequest
	if err := json.Unmarshal(text, &r); err != nil {
		return nil, err
	}
	switch {
	case r.Gate != nil:
		d.gate.set(*r.Gate)
		d.fs.Intercept(d.gate.intercept)
		return nil, nil
	case r.DNS != nil:
		return nil, d.dns.set(*r.DNS)
	case r.Clock != nil:
		return d.clock.serve(*r.Clock)
	case r.Mailbox != nil:
		sink, polled, err := r.Mailbox.create(d.fs != nil, os.Stdout)
		d.sink = sink
		return polled, err
	case r.Flush:
		d.sink.Flush()
		return nil, nil
	case r.Snapshot:
		return nil, d.snapshot()
	case r.Written:
		if d.fs.Written() {
			d.written.Store(true)
		}
		return d.written.Load(), nil
	case r.Modified != nil:
		return r.Modified.list(sidecarRoot)
	case r.Listening:
		return listeningPorts(), nil
	}
	return nil, d.fill(r.Fill)
}

// dir returns the folder that stores the files of the disk.
func (d *serviceDisk) dir() string {
	if d.fs != nil {
		return d.fs.Dir()
	}
	return filepath.Join(sidecarRoot, diskFolder)
}

// reset empties the disk and calls fill with its folder.
func (d *serviceDisk) reset(fill func(dir string) error) error {
	if d.fs != nil {
		return d.fs.Reset(fill)
	}
	if err := errors.Join(os.RemoveAll(d.dir()), os.Mkdir(d.dir(), 0o755)); err != nil {
		return err
	}
	return fill(d.dir())
}

// fill creates the files and folders that back volumes and mounts, with the given initial content.
func (d *serviceDisk) fill(all []content) error {
	if err := checkCopySize(sourcesRoot, all, maxCopyBytes, maxCopyFiles); err != nil {
		return err
	}
	shared := filepath.Join(sidecarRoot, sharedFolder)
	if err := os.MkdirAll(shared, 0o755); err != nil {
		return err
	}
	if err := fillFolder(shared, sharedFolder, all); err != nil {
		return err
	}
	return d.reset(func(dir string) error { return fillFolder(dir, diskFolder, all) })
}

// fillFolder creates in dir each of the given files and folders whose path starts with the prefix folder.
func fillFolder(dir, folder string, all []content) error {
	sources := filepath.Join(sourcesRoot, folder)
	if _, err := os.Stat(sources); err == nil {
		copied, err := archive.TarWithOptions(sources, &archive.TarOptions{})
		if err != nil {
			return err
		}
		defer copied.Close()
		if err := archive.Unpack(copied, dir, &archive.TarOptions{BestEffortXattrs: true}); err != nil {
			return fmt.Errorf("copy the mounted files: %w", err)
		}
	}
	for _, c := range all {
		name, here := strings.CutPrefix(c.Path, folder+"/")
		path := filepath.Join(dir, name)
		var err error
		switch {
		case !here || c.Source != "":
		case c.File != nil:
			err = errors.Join(os.WriteFile(path, c.File.Content, c.File.Mode), os.Chown(path, c.File.UID, c.File.GID))
		case c.Open:
			err = os.Mkdir(path, 0o777)
		default:
			err = os.Mkdir(path, 0o755)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkCopySize returns an error as soon as the sources below root exceed a limit, or if a part cannot be read.
func checkCopySize(root string, all []content, maxBytes, maxFiles int64) error {
	var bytes, files int64
	for _, c := range all {
		if c.Source == "" {
			continue
		}
		err := filepath.WalkDir(filepath.Join(root, c.Path), func(_ string, entry fs.DirEntry, err error) error {
			var info fs.FileInfo
			if err == nil {
				info, err = entry.Info()
			}
			switch {
			case errors.Is(err, fs.ErrNotExist): // removed meanwhile
				return nil
			case err != nil:
				return err
			case info.Mode().IsRegular():
				bytes += info.Size()
			}
			if files++; bytes > maxBytes || files > maxFiles {
				return fmt.Errorf("lab copies writable mounts, up to %d MiB and %d files per service: "+
					"mount it read-only (:ro), or mount a smaller folder", maxBytes>>20, maxFiles)
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("copy %s: %w", c.Source, err)
		}
	}
	return nil
}

// snapshot saves the content of the disk, and makes it durable.
func (d *serviceDisk) snapshot() error {
	files, err := archive.TarWithOptions(d.dir(), &archive.TarOptions{})
	if err != nil {
		return err
	}
	defer files.Close()
	saved, err := os.Create(snapshotFile)
	if err != nil {
		return err
	}
	_, err = io.Copy(saved, files)
	if err = errors.Join(err, saved.Close()); err != nil || d.fs == nil {
		return err
	}
	d.fs.Written() // discards the engine's copy of the image's files
	return d.fs.Settle()
}

// restore replaces the content of the disk with the snapshot.
func (d *serviceDisk) restore() error {
	saved, err := os.Open(snapshotFile)
	if err != nil {
		return err
	}
	defer saved.Close()
	return d.reset(func(dir string) error {
		return archive.Unpack(saved, dir, &archive.TarOptions{BestEffortXattrs: true})
	})
}

// listeningPorts returns the TCP ports that have a listener in this network namespace.
func listeningPorts() []uint16 {
	const listen = "0A" // the state TCP_LISTEN
	var ports []uint16
	for _, name := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		table, _ := os.ReadFile(name) // the kernel may lack IPv6
		for line := range strings.Lines(string(table)) {
			if fields := strings.Fields(line); len(fields) > 3 && fields[3] == listen {
				_, hex, _ := strings.Cut(fields[1], ":")
				port, _ := strconv.ParseUint(hex, 16, 16)
				ports = append(ports, uint16(port))
			}
		}
	}
	return ports
}
