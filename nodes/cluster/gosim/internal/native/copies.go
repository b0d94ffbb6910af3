//go:build linux && (amd64 || arm64)

package native

import (
	"bytes"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/vfs"
)

// maxIdleSize is the total size in bytes of the copies that are kept although no guest has them mapped.
const maxIdleSize = 768 << 20

// A copyCache has the copies of files that guests map, so that a guest needs no real file. All clusters share it. A
// guest can change no copy, and lab maps only the copies of files that the guest has opened.
type copyCache struct {
	fd, readOnly int

	mu       sync.Mutex
	next     uint64 // the offset after the last copy
	copies   map[any]*fileCopy
	idle     []*fileCopy // the oldest first
	idleSize uint64
}

// A fileCopy is the data of a file, with a trap for each instruction that would reveal the real machine.
type fileCopy struct {
	key          any
	offset, size uint64 // size is a multiple of the page size
	reusable     bool   // another run is likely to map it
	users        int

	once sync.Once
	err  error
}

var sharedCopies = sync.OnceValues(func() (*copyCache, error) {
	fd, err := sparseFile("lab-files")
	if err != nil {
		return nil, err
	}
	readOnly, err := reopenReadOnly(fd)
	return &copyCache{fd: fd, readOnly: readOnly, copies: map[any]*fileCopy{}}, err
})

// acquire returns the copy of a file. The caller calls release, also if the copy has an error.
func (c *copyCache) acquire(file vfs.Snapshot) *fileCopy {
	c.mu.Lock()
	f := c.copies[file.Key]
	if f == nil {
		_, written := file.Key.(string) // a hash of data on the simulated disk
		f = &fileCopy{key: file.Key, offset: c.next, size: roundUp(uint64(len(file.Data)))}
		f.reusable = !written || bytes.HasPrefix(file.Data, []byte(elfIdentity))
		c.next += f.size
		c.copies[file.Key] = f
	} else if f.users == 0 {
		c.idle = slices.DeleteFunc(c.idle, func(other *fileCopy) bool { return other == f })
		c.idleSize -= f.size
	}
	f.users++
	c.mu.Unlock()
	f.once.Do(func() { f.err = c.fill(f, file.Data) })
	return f
}

func (c *copyCache) fill(f *fileCopy, data []byte) error {
	for done := 0; done < len(data); {
		n, err := unix.Pwrite(c.fd, data[done:], int64(f.offset)+int64(done))
		if err != nil {
			return err
		}
		done += n
	}
	for _, at := range findRevealing(data) {
		if _, err := unix.Pwrite(c.fd, replacement(data[at:]), int64(f.offset+at)); err != nil {
			return err
		}
	}
	return nil
}

func (c *copyCache) release(f *fileCopy) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f.users--
	switch {
	case f.users > 0:
	case !f.reusable || f.err != nil || f.size == 0:
		c.discard(f)
	default:
		c.idle = append(c.idle, f)
		c.idleSize += f.size
		for c.idleSize > maxIdleSize {
			c.idleSize -= c.idle[0].size
			c.discard(c.idle[0])
			c.idle = slices.Delete(c.idle, 0, 1)
		}
	}
}

func (c *copyCache) discard(f *fileCopy) {
	delete(c.copies, f.key)
	punch(c.fd, f.offset, f.size)
}

// A mappedFile is a file whose copy a machine has mapped.
type mappedFile struct {
	data    []byte // all sources share it, so that maxCopiedSize also bounds lab's own memory
	sources int
}

// copyOf returns the copy of a file as the source of mappings. Stores to it are always private.
func (s *sandbox) copyOf(file vfs.Snapshot) *source {
	key, size := file.Key, roundUp(uint64(len(file.Data)))
	mapped := s.copies[key]
	if mapped == nil && s.copiedSize+size > maxCopiedSize {
		panic(failure{exhausted("it mapped more than %d GiB of files", maxCopiedSize>>30)})
	}
	cache, _ := sharedCopies() // open has checked the error
	f := cache.acquire(file)
	if f.err != nil {
		cache.release(f)
		check("copy "+file.Path, f.err)
	}
	if mapped == nil {
		mapped = &mappedFile{data: file.Data}
		s.copies[key] = mapped
		s.copiedSize += size
	}
	mapped.sources++
	release := func() {
		if mapped.sources--; mapped.sources == 0 {
			s.copiedSize -= size
			delete(s.copies, key)
		}
		cache.release(f)
	}
	return &source{name: file.Path, fd: copiesFD, base: f.offset, size: size, data: mapped.data, object: f, release: release}
}
