//go:build linux && (amd64 || arm64)

package vfs

import "testing"

func TestCopiesOfSparseExecutablesAreBounded(t *testing.T) {
	v := &volume{fs: &FS{}}
	var files []*inode
	for _, size := range []int64{1 << 20, 1 << 20, maxSnapshot - 1<<20} {
		n := &inode{volume: v, data: contents{size: size}}
		if s, err := n.snapshot(); err != nil || int64(len(s.Data)) != size {
			t.Fatalf("a snapshot of %d bytes has %d bytes and the error %v", size, len(s.Data), err)
		}
		files = append(files, n)
	}
	if files[0].data.flat != nil || files[1].data.flat != nil || files[2].data.flat == nil {
		t.Error("the last file must have a copy, and the others none")
	}
}
