// Package rootfs provides the read-only files below the disk of a simulated machine: the layers of a container image, or
// the programs that are installed on the host.
//
// An [Entry] never changes, and is safe for concurrent use. All machines and runs share it, so its address identifies
// its data.
package rootfs

// The file types of Entry.Mode, as in st_mode.
const (
	TypeMask  = 0o170000
	Directory = 0o040000
	Regular   = 0o100000
	Symlink   = 0o120000
)

// An Entry is a regular file, a directory or a symbolic link.
type Entry struct {
	Name     string // in its parent
	Mode     uint32 // st_mode
	UID, GID uint32
	Size     int64  // of a regular file
	ModTime  int64  // in seconds since 1970
	Target   string // of a symbolic link

	children func() []*Entry
	data     func() ([]byte, error)
}

// Children returns the entries of a directory, sorted by name. The caller must not change the slice.
func (e *Entry) Children() []*Entry {
	if e.children == nil {
		return nil
	}
	return e.children()
}

// Data returns the contents of a regular file. The memory is read-only.
func (e *Entry) Data() ([]byte, error) {
	if e.data == nil {
		return nil, nil
	}
	return e.data()
}
