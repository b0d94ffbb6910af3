package payload

import (
	"fmt"
	"hash/fnv"
	"slices"
)

const (
	// pageWrite is the minimum size in bytes at which a write is treated as a page that may repeat earlier contents of
	// its file.
	pageWrite = 1024
	// maxRemembered is the number of readable fragments that a File remembers from earlier writes. Above this limit,
	// the File forgets them all.
	maxRemembered = 1 << 16
)

// A File describes the writes to one file. The zero value is ready to use.
type File struct{ seen map[uint64]struct{} }

// Write describes a write. For a large binary write, it omits the readable fragments that earlier writes already
// contained.
func (f *File) Write(data []byte) Summary {
	if data = data[:min(len(data), maxScanned)]; isText(data) {
		return content(data)
	}
	if f.seen == nil || len(f.seen) > maxRemembered {
		f.seen = map[uint64]struct{}{}
	}
	parts := carve(data)
	found := len(parts)
	parts = slices.DeleteFunc(parts, func(p part) bool {
		h := fnv.New64a()
		h.Write([]byte(p.text))
		_, old := f.seen[h.Sum64()]
		f.seen[h.Sum64()] = struct{}{}
		return old && len(data) >= pageWrite
	})
	s := summarize(parts, len(data))
	if old := found - len(parts); old > 0 {
		if len(parts) == 0 {
			s.Text += ", nothing new"
		}
		s = s.prefixed("", fmt.Sprintf("(strings and records that earlier writes had are left out: %d)", old))
	}
	return s
}
