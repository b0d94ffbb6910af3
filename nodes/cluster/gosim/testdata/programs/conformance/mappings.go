package main

import (
	"bytes"
	"os"
	"runtime/debug"

	"golang.org/x/sys/unix"
)

const (
	page      = 4096
	readWrite = unix.PROT_READ | unix.PROT_WRITE
)

func mappingCases() []func() {
	return []func(){
		readOnlyMapping, writableMapping, privateMapping, anonymousMapping, mappingErrors, mappingOutlivesFile,
		partsOfPages, reusedHeap,
	}
}

// faults reports whether an access to memory raises a signal.
func faults(access func()) (faulted bool) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { faulted = recover() != nil }()
	access()
	return false
}

// readOnlyMapping uses a mapping as bbolt does: it is larger than the file, which is changed by system calls.
func readOnlyMapping() {
	page := os.Getpagesize()
	fd := create("f", "first")
	get(write(fd, "F"))
	m := get(unix.Mmap(fd, 0, 1<<20, unix.PROT_READ, unix.MAP_SHARED))
	show(unix.Madvise(m, unix.MADV_RANDOM))
	show(m[:8])
	for _, text := range []string{"second", "third"} {
		get(unix.Pwrite(fd, []byte(text), 0))
		show(m[:8])
	}
	get(unix.Pwrite(get(open("f", unix.O_WRONLY)), []byte("far"), int64(3*page-1)))
	show(m[3*page-2 : 3*page+3])
	must(unix.Ftruncate(fd, 2))
	show(m[:8])
	must(unix.Ftruncate(fd, int64(4*page)))
	show(m[3*page-2 : 3*page+3])
	show(faults(func() { m[0] = 1 }))
	show(unix.Munmap(m))
}

// writableMapping uses a mapping as badger does: the program stores into it and calls msync.
func writableMapping() {
	page := os.Getpagesize()
	fd := create("f", "")
	must(unix.Ftruncate(fd, int64(2*page+10)))
	m := get(unix.Mmap(fd, 0, 3*page, readWrite, unix.MAP_SHARED))
	copy(m[page-2:], "stored")
	show(pread(fd, 8, int64(page-3)))
	get(unix.Pwrite(fd, []byte("W"), int64(page)))
	show(m[page-3 : page+5])
	show(unix.Msync(m, unix.MS_SYNC))
	show(unix.Msync(m[1:], unix.MS_SYNC))
	show(unix.Msync(m, unix.MS_SYNC|unix.MS_ASYNC))
	copy(m[2*page+8:], "past the end")
	show(fstat(fd))
	show(unix.Write(create("copy", ""), m[page-3:page+5]))
	show(os.ReadFile("copy"))
	m[0] = 'U'
	show(unix.Munmap(m))
	show(os.ReadFile("f"))
	second := get(unix.Mmap(fd, int64(page), page, readWrite, unix.MAP_SHARED))
	second[1] = '2'
	larger := get(unix.Mremap(second, 2*page, unix.MREMAP_MAYMOVE))
	show(larger[:5], larger[page+8:page+10])
}

func privateMapping() {
	create("f", "content")
	m := get(unix.Mmap(get(open("f", unix.O_RDONLY)), 0, page, readWrite, unix.MAP_PRIVATE))
	m[0] = 'C'
	show(unix.Msync(m, unix.MS_SYNC))
	show(m[:8])
	show(unix.Munmap(m))
	show(os.ReadFile("f"))
}

func anonymousMapping() {
	page := os.Getpagesize()
	m := get(unix.Mmap(-1, 0, 4*page, readWrite, unix.MAP_PRIVATE|unix.MAP_ANON))
	show(m)
	m[0], m[page] = 1, 2
	show(unix.Madvise(m[:page], unix.MADV_DONTNEED))
	show(m[0], m[page])
	show(unix.Mprotect(m[:page], unix.PROT_READ))
	show(faults(func() { m[0] = 1 }), faults(func() { m[page] = 3 }))
	show(unix.Read(create("f", "x"), m[:1]))
	show(unix.Mlock(m[:page]))
	show(unix.Munlock(m[:page]))
	show(unix.Munmap(m))
}

func mappingErrors() {
	fd := create("f", "content")
	r, _ := pipe(0)
	show(errorOf(unix.Mmap(fd, 1, page, unix.PROT_READ, unix.MAP_SHARED)))
	show(errorOf(unix.Mmap(fd, 0, page, unix.PROT_READ, 0)))
	show(raw(unix.SYS_MMAP, 0, 0, unix.PROT_READ, unix.MAP_SHARED, fd, 0))
	show(errorOf(unix.Mmap(closedFD, 0, page, unix.PROT_READ, unix.MAP_SHARED)))
	show(errorOf(unix.Mmap(get(open("f", unix.O_RDONLY)), 0, page, readWrite, unix.MAP_SHARED)))
	show(errorOf(unix.Mmap(get(open("f", unix.O_WRONLY)), 0, page, unix.PROT_READ, unix.MAP_SHARED)))
	show(errorOf(unix.Mmap(get(open(".", unix.O_RDONLY)), 0, page, unix.PROT_READ, unix.MAP_SHARED)))
	show(errorOf(unix.Mmap(r, 0, page, unix.PROT_READ, unix.MAP_SHARED)))
	show(raw(unix.SYS_MUNMAP, 1, page))
}

func mappingOutlivesFile() {
	fd := create("f", "content")
	m := get(unix.Mmap(fd, 0, page, readWrite, unix.MAP_SHARED))
	must(unix.Close(fd))
	m[0] = 'C'
	show(os.ReadFile("f"))
	must(unix.Unlink("f"))
	create("f", "another")
	show(m[:8])
	show(unix.Munmap(m))
	show(os.ReadFile("f"))
}

// partsOfPages changes a mapped file in units of 4 KiB, which may be smaller than the pages of memory.
func partsOfPages() {
	const part, size = 4096, 256 << 10
	fd := create("f", string(pattern(size)))
	shared := get(unix.Mmap(fd, 0, size, readWrite, unix.MAP_SHARED))
	show(errorOf(unix.Mmap(fd, part, part, unix.PROT_READ, unix.MAP_PRIVATE)))
	must(unix.Fallocate(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 0, part))
	show(shared)
	must(unix.Ftruncate(fd, part+1))
	show(shared[:max(2*part, os.Getpagesize())]) // the rest of the last page has zeros
	must(unix.Munmap(shared))

	must(unix.Ftruncate(fd, size))
	private := get(unix.Mmap(fd, 0, size, readWrite, unix.MAP_PRIVATE))
	private[0] = 'P'
	get(unix.Pwrite(fd, bytes.Repeat([]byte("w"), size), 0))
	show(private)
}

// reusedHeap checks that pages which the runtime has returned to the kernel are zero when it allocates them again.
func reusedHeap() {
	for range 3 {
		b := make([]byte, 1<<20)
		show(bytes.Count(b, []byte{0}))
		copy(b, pattern(len(b)))
		debug.FreeOSMemory()
	}
}
