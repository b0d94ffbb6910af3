package main

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

func fifoCases() []func() {
	return []func(){namedPipeEnds, namedPipeWaits, reopenedPipe, memoryFile, sealedMemoryFile, closeOfDuplicateUnlocks}
}

func namedPipeEnds() {
	show(unix.Mkfifo("p", 0o666))
	show(unix.Mkfifo("p", 0o666))
	show(stat("p"))
	show(open("p", unix.O_WRONLY|unix.O_NONBLOCK))
	r := get(open("p", unix.O_RDONLY|unix.O_NONBLOCK))
	show(events(r))
	show(read(r, 10))
	w := get(open("p", unix.O_WRONLY|unix.O_TRUNC))
	second := get(open("p", unix.O_WRONLY))
	show(read(r, 10))
	show(write(w, "data"))
	show(events(r), events(w))
	show(unread(r))
	show(offset(r))
	show(unix.Fsync(w))
	show(fstat(w))
	must(unix.Close(w))
	show(events(r))
	must(unix.Close(second))
	show(events(r))
	show(read(r, 2))
	must(unix.Close(r))

	both := get(open("p", unix.O_RDWR|unix.O_NONBLOCK))
	show(read(both, 10)) // the rest was dropped with the last end
	must(unix.Unlink("p"))
	show(write(both, "loop"))
	show(events(both))
	show(read(both, 10))
}

func namedPipeWaits() {
	must(unix.Mkfifo("p", 0o666))
	wait := background(func() string { return describe(os.ReadFile("p")) })
	show(os.WriteFile("p", []byte("to the reader"), 0))
	show(wait())
	wait = background(func() string { return describe(os.WriteFile("p", pattern(200_000), 0)) })
	show(os.ReadFile("p"))
	show(wait())
}

func reopenedPipe() {
	name := func(fd int) string { return fmt.Sprint("/dev/fd/", fd) }
	r, w := pipe(unix.O_NONBLOCK)
	other, _ := pipe(0)
	show(status(name(r)).Ino == status(name(w)).Ino, status(name(r)).Ino == status(name(other)).Ino)
	reader, writer := get(open(name(r), unix.O_RDONLY)), get(open(name(r), unix.O_WRONLY))
	must(unix.Close(w))
	show(read(r, 10))
	must(unix.Close(r))
	show(write(writer, "data"))
	must(unix.Close(writer))
	show(read(reader, 10))
	show(read(reader, 10))
}

func memoryFile() {
	fd := get(unix.MemfdCreate("name", unix.MFD_CLOEXEC))
	show(os.Readlink(fmt.Sprint("/proc/self/fd/", fd)))
	show(fcntl(fd, unix.F_GETFD, 0))
	show(write(fd, "content"))
	m := get(unix.Mmap(fd, 0, page, readWrite, unix.MAP_SHARED))
	m[0] = 'C'
	show(os.ReadFile(fmt.Sprint("/proc/self/fd/", fd)))
	show(fcntl(fd, unix.F_ADD_SEALS, unix.F_SEAL_GROW))
	show(unix.MemfdCreate("name", 0x100))
}

func sealedMemoryFile() {
	fd := get(unix.MemfdCreate("name", unix.MFD_ALLOW_SEALING))
	get(write(fd, "content"))
	show(fcntl(fd, unix.F_ADD_SEALS, unix.F_SEAL_GROW|unix.F_SEAL_SHRINK))
	show(write(fd, "more"))
	show(unix.Pwrite(fd, []byte("C"), 0))
	show(unix.Ftruncate(fd, 1))
	show(unix.Fallocate(fd, 0, 0, 100))
	m := get(unix.Mmap(fd, 0, page, readWrite, unix.MAP_SHARED))
	show(fcntl(fd, unix.F_ADD_SEALS, unix.F_SEAL_WRITE))
	must(unix.Munmap(m))
	show(fcntl(fd, unix.F_ADD_SEALS, unix.F_SEAL_WRITE|unix.F_SEAL_SEAL))
	show(unix.Pwrite(fd, []byte("c"), 0))
	show(errorOf(unix.Mmap(fd, 0, page, readWrite, unix.MAP_SHARED)))
	show(fcntl(fd, unix.F_ADD_SEALS, unix.F_SEAL_GROW))
	show(get(fcntl(fd, unix.F_GET_SEALS, 0)) & 0xf)
}

func closeOfDuplicateUnlocks() {
	a, b := create("f", ""), get(open("f", unix.O_RDWR))
	must(lock(a, unix.F_SETLK, unix.F_WRLCK, 0, 0))
	must(unix.Close(get(unix.Dup(a))))
	show(conflict(b, unix.F_OFD_GETLK, 0, 0))
}
