package rootfs

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
)

// This file applies the layers of an image to a tree in memory. No file of a layer is written to the host, so the
// owners and times of the files are kept without privileges, and no path in a layer can leave the tree.

const (
	whiteoutPrefix = ".wh."         // removes the file of that name from the lower layers
	opaqueWhiteout = ".wh..wh..opq" // removes all entries that its directory has in the lower layers

	maxLinks  = 40   // symbolic links in one path, as in Linux
	maxTarget = 4095 // bytes in a symbolic link, as in Linux
	maxDepth  = 512  // directories above a file
)

// A node is an entry of a tree that is still being built.
type node struct {
	Entry
	parent  *node
	depth   int
	entries map[string]*node // nil unless it is a directory
	layer   int              // the last layer that contains the node or a descendant
}

// OpenLayers returns the root directory of an image. The layers are uncompressed tar files, from the lowest to the
// highest. They stay mapped until the process ends, and must not change.
func OpenLayers(layers []string) (*Entry, error) {
	root := &node{Entry: Entry{Mode: Directory | 0o755}, entries: map[string]*node{}}
	root.parent = root
	for i, name := range layers {
		data, err := mapFile(name)
		if err == nil {
			err = root.applyLayer(i, data)
		}
		if err != nil {
			return nil, fmt.Errorf("read the layer %s: %w", name, err)
		}
	}
	return root.freeze(), nil
}

func (root *node) applyLayer(layer int, data []byte) error {
	input := bytes.NewReader(data)
	for archive := tar.NewReader(input); ; {
		header, err := archive.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if err := root.apply(layer, header, data[len(data)-input.Len():]); err != nil {
			return fmt.Errorf("%q: %w", header.Name, err)
		}
	}
}

// apply adds or removes the file that a header describes. rest is the part of the layer that follows the header.
func (root *node) apply(layer int, h *tar.Header, rest []byte) error {
	if h.Typeflag == tar.TypeXGlobalHeader {
		return nil
	}
	dirName, name := path.Split(path.Clean("/" + h.Name))
	dir, err := root.makeDirectory(layer, dirName)
	if err != nil {
		return err
	}
	if hidden, isWhiteout := strings.CutPrefix(name, whiteoutPrefix); name == opaqueWhiteout {
		dir.removeBelow(layer)
		return nil
	} else if isWhiteout {
		if old := dir.entries[hidden]; old != nil && old.layer < layer {
			delete(dir.entries, hidden)
		}
		return nil
	}

	n := &node{parent: dir, depth: dir.depth + 1, layer: layer}
	n.Entry = Entry{Mode: uint32(h.Mode) & 0o7777, UID: uint32(h.Uid), GID: uint32(h.Gid), ModTime: h.ModTime.Unix()}
	switch h.Typeflag {
	case tar.TypeDir:
		n.Mode |= Directory
		n.Name = name
		old := dir.entries[name]
		if name == "" {
			old = root
		}
		if old != nil && old.entries != nil {
			old.Entry, old.layer = n.Entry, layer
			return nil
		}
		n.entries = map[string]*node{}
	case tar.TypeReg, tar.TypeGNUSparse:
		if isSparse(h) {
			return errors.New("sparse files are not supported")
		}
		if h.Size > int64(len(rest)) {
			return io.ErrUnexpectedEOF
		}
		n.Mode |= Regular
		n.Size = h.Size
		n.data = func() ([]byte, error) { return rest[:h.Size:h.Size], nil }
	case tar.TypeSymlink:
		if len(h.Linkname) > maxTarget {
			return fmt.Errorf("the target of the link has more than %d bytes", maxTarget)
		}
		n.Mode, n.Target = Symlink|0o777, h.Linkname
	case tar.TypeLink: // it becomes a copy that shares the data
		targetDir, targetName := path.Split(path.Clean("/" + h.Linkname))
		from, err := root.makeDirectory(layer, targetDir)
		if err != nil || from.entries[targetName] == nil || from.entries[targetName].entries != nil {
			return fmt.Errorf("the target %q of the hard link is not a file", h.Linkname)
		}
		n.Entry = from.entries[targetName].Entry
	default: // devices and named pipes are left out
		delete(dir.entries, name)
		return nil
	}
	if name == "" {
		return errors.New("the root must be a directory")
	}
	n.Name, dir.entries[name] = name, n
	return nil
}

func isSparse(h *tar.Header) bool {
	for key := range h.PAXRecords {
		if strings.HasPrefix(key, "GNU.sparse.") {
			return true
		}
	}
	return h.Typeflag == tar.TypeGNUSparse
}

// makeDirectory returns the directory at a path, and creates it if necessary. It follows symbolic links inside the tree.
func (root *node) makeDirectory(layer int, name string) (*node, error) {
	dir, links := root, 0
	parts := strings.Split(name, "/")
	for len(parts) > 0 {
		part := parts[0]
		parts = parts[1:]
		switch next := dir.entries[part]; {
		case part == "" || part == ".":
		case part == "..":
			dir = dir.parent
		case next == nil:
			next = &node{parent: dir, depth: dir.depth + 1, entries: map[string]*node{}}
			next.Name, next.Mode = part, Directory|0o755
			dir.entries[part], dir = next, next
		case next.entries != nil:
			dir = next
		case next.Mode&TypeMask != Symlink || links == maxLinks:
			return nil, fmt.Errorf("%s is not a directory", part)
		default:
			if links++; path.IsAbs(next.Target) {
				dir = root
			}
			parts = append(strings.Split(next.Target, "/"), parts...)
		}
		if dir.depth > maxDepth {
			return nil, fmt.Errorf("the path has more than %d directories", maxDepth)
		}
		dir.layer = layer
	}
	return dir, nil
}

// removeBelow removes the descendants that come only from lower layers.
func (n *node) removeBelow(layer int) {
	for name, child := range n.entries {
		if child.layer < layer {
			delete(n.entries, name)
		} else {
			child.removeBelow(layer)
		}
	}
}

func (n *node) freeze() *Entry {
	e := n.Entry
	if n.entries != nil {
		var children []*Entry
		for _, name := range slices.Sorted(maps.Keys(n.entries)) {
			children = append(children, n.entries[name].freeze())
		}
		e.children = func() []*Entry { return children }
	}
	return &e
}
