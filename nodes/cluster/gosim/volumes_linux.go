//go:build amd64 || arm64

package gosim

import (
	"encoding/json"
	"io"

	"faultlab/nodes/cluster/gosim/internal/vfs"
)

func (f *fileSystem) export(name string, limit int64) (File, error) {
	tree, err := f.Export(name, limit)
	if err != nil {
		return File{}, err
	}
	tree.Name = name
	return fileOf(tree), nil
}

func (f *fileSystem) restore(top File) error       { return f.Restore(top.Name, top.tree()) }
func (f *fileSystem) hashMounts(h io.Writer) error { return json.NewEncoder(h).Encode(f.Mounts) }

func fileOf(t *vfs.Tree) File {
	f := File{Name: t.Name, Mode: t.Mode, UID: t.UID, GID: t.GID, Data: t.Data}
	for _, child := range t.Children {
		f.Children = append(f.Children, fileOf(child))
	}
	return f
}

// tree returns a new tree, because concurrent clusters cannot share one.
func (f File) tree() *vfs.Tree {
	t := &vfs.Tree{Name: f.Name, Mode: f.Mode, UID: f.UID, GID: f.GID, Data: f.Data}
	for _, child := range f.Children {
		t.Children = append(t.Children, child.tree())
	}
	return t
}
