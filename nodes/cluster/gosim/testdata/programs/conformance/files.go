package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

func fileCases() []func() {
	return []func(){
		openFlags, oddPaths, accessModes, offsets, appending, vectors, truncation, sparseFiles, allocation, syncing,
		hardLinks, symbolicLinks, unlinkedFiles, modes, timestamps, fileStatus, copying, devices, packageOS,
	}
}

func open(name string, flags int) (int, error) { return unix.Open(name, flags, 0o644) }

// create returns a descriptor of a new file, open for reading and writing at offset 0.
func create(name, content string) int {
	must(os.WriteFile(name, []byte(content), 0o644))
	return get(open(name, unix.O_RDWR))
}

func pread(fd, size int, offset int64) ([]byte, error) {
	b := make([]byte, size)
	n, err := unix.Pread(fd, b, offset)
	return b[:max(n, 0)], err
}

func offset(fd int) (int64, error) { return unix.Seek(fd, 0, io.SeekCurrent) }

// summary describes a file. The size and the link count of a directory depend on the file system.
func summary(s *unix.Stat_t, err error) (string, error) {
	if s.Mode&unix.S_IFMT == unix.S_IFDIR {
		return fmt.Sprintf("mode %o", s.Mode), err
	}
	return fmt.Sprintf("mode %o size %d links %d", s.Mode, s.Size, s.Nlink), err
}

func stat(name string) (string, error)  { var s unix.Stat_t; return summary(&s, unix.Stat(name, &s)) }
func lstat(name string) (string, error) { var s unix.Stat_t; return summary(&s, unix.Lstat(name, &s)) }
func fstat(fd int) (string, error)      { var s unix.Stat_t; return summary(&s, unix.Fstat(fd, &s)) }

func status(name string) (s unix.Stat_t) {
	must(unix.Lstat(name, &s))
	return s
}

func openFlags() {
	show(errorOf(open("f", unix.O_RDONLY)))
	show(errorOf(open("f", unix.O_CREAT|unix.O_EXCL|unix.O_WRONLY)))
	show(stat("f"))
	must(os.Mkdir("d", 0o755))
	must(os.Symlink("f", "link"))
	must(os.Symlink("d", "dirlink"))
	must(os.Symlink("absent", "dangling"))
	for _, flags := range []int{
		unix.O_RDONLY, unix.O_WRONLY, unix.O_RDWR, unix.O_DIRECTORY, unix.O_NOFOLLOW, unix.O_NOFOLLOW | unix.O_DIRECTORY,
		unix.O_TRUNC, unix.O_PATH, unix.O_PATH | unix.O_NOFOLLOW, unix.O_CREAT | unix.O_EXCL,
		unix.O_CREAT | unix.O_NOFOLLOW, unix.O_CREAT,
	} {
		for _, name := range []string{"f", "d", "link", "dirlink", "dangling"} {
			showAs(name, fmt.Sprintf("%#x", flags))(errorOf(open(name, flags)))
		}
	}
	show(stat("absent"))
	create("full", "content")
	show(fstat(get(open("full", unix.O_CREAT|unix.O_WRONLY))))
	show(fstat(get(open("full", unix.O_TRUNC|unix.O_WRONLY))))
	for _, flags := range []int{
		unix.O_RDONLY, unix.O_WRONLY | unix.O_APPEND, unix.O_RDWR | unix.O_CREAT | unix.O_TRUNC | unix.O_CLOEXEC,
		unix.O_RDWR | unix.O_SYNC, unix.O_RDWR | unix.O_DSYNC, unix.O_NONBLOCK,
	} {
		showAs(flags)(fcntl(get(open("f", flags)), unix.F_GETFL, 0))
	}
}

func oddPaths() {
	create("f", "x")
	must(os.MkdirAll("d/e", 0o755))
	must(os.Symlink("loop", "loop"))
	must(os.Symlink("d/e", "deep"))
	for _, name := range []string{
		"", ".", "./", "f/", "f/.", "f/..", "f/x", "d/", "d//e///", "d/./e/../../f", "absent/..", "absent/x", "loop",
		"loop/x", "deep/../e", "deep/../f", "deep/", "/../../dev/null",
	} {
		showAs(name)(stat(name))
		showAs(name)(lstat(name))
	}
	for _, name := range []string{"", ".", "new/", "d/", "absent/x", "f/x", "loop", "a b\n\xff", "..."} {
		showAs(fmt.Sprintf("%q", name))(errorOf(open(name, unix.O_CREAT|unix.O_WRONLY)))
	}
	show(errorOf(open(strings.Repeat("n", 255), unix.O_CREAT)))
	show(errorOf(open(strings.Repeat("n", 256), unix.O_CREAT)))
	show(stat(strings.Repeat("n", 256)))
	show(stat(strings.Repeat("./", 2047) + "f"))
	show(stat(strings.Repeat("./", 2047) + "/f"))
	show(raw(unix.SYS_OPENAT, unix.AT_FDCWD, 0))

	dir, file := get(open("d", unix.O_DIRECTORY)), get(open("f", unix.O_RDONLY))
	show(errorOf(unix.Openat(dir, "e", 0, 0)))
	show(errorOf(unix.Openat(dir, "../f", 0, 0)))
	show(errorOf(unix.Openat(file, "x", 0, 0)))
	show(errorOf(unix.Openat(closedFD, "f", 0, 0)))
	show(errorOf(unix.Openat(closedFD, "/dev/null", 0, 0)))
}

func accessModes() {
	create("f", "content")
	for _, flags := range []int{unix.O_RDONLY, unix.O_WRONLY, unix.O_PATH} {
		fd, show := get(open("f", flags)), showAs(flags)
		show(read(fd, 2))
		show(read(fd, 0))
		show(pread(fd, 2, 1))
		show(write(fd, "x"))
		show(write(fd, ""))
		show(unix.Pwrite(fd, []byte("y"), 1))
		show(unix.Ftruncate(fd, 5))
		show(unix.Fallocate(fd, 0, 0, 6))
		show(unix.Fsync(fd))
		show(offset(fd))
		show(fstat(fd))
	}
	dir := get(open(".", unix.O_RDONLY))
	show(read(dir, 1))
	show(pread(dir, 1, 0))
	show(write(dir, "x"))
	show(unix.Ftruncate(dir, 0))
}

func offsets() {
	fd := create("f", "0123456789")
	show(read(fd, 4))
	show(pread(fd, 4, 8))
	show(pread(fd, 4, 10))
	show(pread(fd, 4, 1<<40))
	show(pread(fd, 4, -1))
	show(unix.Pwrite(fd, []byte("ab"), 1))
	show(unix.Pwrite(fd, []byte("ab"), -1))
	show(offset(fd))
	show(write(fd, "cd"))
	show(offset(fd))
	show(unix.Seek(fd, -1, io.SeekStart))
	show(unix.Seek(fd, -7, io.SeekCurrent))
	show(unix.Seek(fd, -3, io.SeekEnd))
	show(unix.Seek(fd, 0, 17))
	show(read(fd, 100))
	show(read(fd, 100))
	show(unix.Seek(fd, 5, io.SeekEnd))
	show(write(fd, ""))
	show(fstat(fd))
	show(write(fd, "end"))
	show(os.ReadFile("f"))
	other := get(open("f", unix.O_RDWR))
	show(write(fd, "!"))
	show(pread(other, 5, 15))
	show(raw(unix.SYS_READ, other, 8, 1))
	show(raw(unix.SYS_WRITE, other, 8, 1))
}

func appending() {
	plain := create("f", "start")
	a, b := get(open("f", unix.O_RDWR|unix.O_APPEND)), get(open("f", unix.O_WRONLY|unix.O_APPEND))
	show(offset(a))
	for _, fd := range []int{a, b, a, plain, b} {
		show(write(fd, "12"))
	}
	show(offset(a))
	show(unix.Pwrite(a, []byte("P"), 0)) // Linux appends
	show(offset(a))
	show(os.ReadFile("f"))
	must(unix.Ftruncate(plain, 1))
	show(write(a, "T"))
	show(fcntl(plain, unix.F_SETFL, unix.O_APPEND))
	show(write(plain, "A"))
	show(fcntl(a, unix.F_SETFL, 0))
	show(unix.Pwrite(a, []byte("Z"), 0))
	show(os.ReadFile("f"))
}

func vectors() {
	fd := create("f", "")
	show(unix.Writev(fd, [][]byte{[]byte("abc"), nil, []byte("defg")}))
	show(unix.Writev(fd, nil))
	show(unix.Writev(fd, make([][]byte, 1025)))
	show(unix.Pwritev(fd, [][]byte{[]byte("X"), []byte("Y")}, 1))
	first, second := make([]byte, 2), make([]byte, 8)
	show(unix.Preadv(fd, [][]byte{first, nil, second}, 1))
	show(first, second)
	show(offset(fd))
	get(unix.Seek(fd, 4, io.SeekStart))
	show(unix.Readv(fd, [][]byte{first, second}))
	show(first, second)
	show(unix.Write(fd, pattern(3<<20)))
	show(os.ReadFile("f"))
}

func truncation() {
	fd := create("f", "0123456789")
	get(unix.Seek(fd, 8, io.SeekStart))
	show(unix.Ftruncate(fd, 3))
	show(offset(fd))
	show(read(fd, 1))
	show(unix.Truncate("f", 6))
	show(os.ReadFile("f"))
	show(write(fd, "x"))
	show(os.ReadFile("f"))
	show(unix.Ftruncate(fd, -1))
	show(unix.Truncate("f", -1))
	show(unix.Truncate(".", 0))
	show(unix.Truncate("absent", 0))
	show(unix.Ftruncate(closedFD, 0))
}

func sparseFiles() {
	const far = 5 << 30
	fd := create("f", "head")
	show(unix.Pwrite(fd, []byte("tail"), far))
	show(fstat(fd))
	show(pread(fd, 8, far-4))
	show(pread(fd, 10000, 1<<20))
	show(status("f").Blocks < 1<<16)
	show(unix.Seek(fd, 0, unix.SEEK_DATA))
	hole := get(unix.Seek(fd, 0, unix.SEEK_HOLE))
	show(hole >= 4 && hole <= far+4)
	data := get(unix.Seek(fd, 1<<30, unix.SEEK_DATA))
	show(data >= 1<<30 && data <= far)
	show(unix.Seek(fd, far, unix.SEEK_HOLE))
	show(unix.Seek(fd, far+4, unix.SEEK_DATA))
	show(unix.Seek(fd, far+4, unix.SEEK_HOLE))
	show(unix.Ftruncate(fd, 2))
	show(unix.Ftruncate(fd, far+4))
	show(pread(fd, 4, 0))
	show(pread(fd, 4, far))
}

func allocation() {
	const punch = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE
	fd := create("f", "0123456789")
	for _, a := range [][3]int64{
		{0, 0, 4}, {0, 8, 4}, {unix.FALLOC_FL_KEEP_SIZE, 0, 1 << 20}, {punch, 2, 3}, {punch, 9, 100},
		{unix.FALLOC_FL_PUNCH_HOLE, 0, 1}, {0, 0, 0}, {0, -1, 1}, {0, 0, -1}, {0, 1 << 16, 1},
	} {
		showAs(a)(unix.Fallocate(fd, uint32(a[0]), a[1], a[2]))
		showAs(a)(os.ReadFile("f"))
	}
	show(offset(fd))
}

func syncing() {
	r, _ := pipe(0)
	for i, fd := range []int{create("f", "x"), get(open(".", 0)), get(open("/dev/null", unix.O_RDWR)), r, closedFD} {
		showAs(i)(unix.Fsync(fd))
		showAs(i)(unix.Fdatasync(fd))
		showAs(i)(unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE))
		showAs(i)(unix.Fadvise(fd, 0, 0, unix.FADV_DONTNEED))
	}
}

func hardLinks() {
	fd := create("f", "one")
	must(os.Mkdir("d", 0o755))
	must(os.Symlink("f", "s"))
	for _, names := range [][2]string{
		{"f", "g"}, {"f", "g"}, {"f", "d/h"}, {"f", "d"}, {"d", "e"}, {"absent", "x"}, {"f", "absent/x"}, {"f", "new/"},
		{"f/", "x"}, {"s", "t"}, {"f", ""},
	} {
		showAs(names)(unix.Link(names[0], names[1]))
	}
	show(lstat("t"))
	show(unix.Linkat(unix.AT_FDCWD, "s", unix.AT_FDCWD, "u", unix.AT_SYMLINK_FOLLOW))
	show(lstat("u"))
	show(status("f").Ino == status("d/h").Ino, status("f").Ino == status("s").Ino)
	get(write(fd, "two"))
	show(unix.Unlink("f"))
	show(os.ReadFile("g"))
	show(fstat(fd))
}

func symbolicLinks() {
	create("f", "content")
	must(os.Mkdir("d", 0o755))
	show(unix.Symlink("../f", "d/up"))
	show(os.ReadFile("d/up"))
	show(lstat("d/up"))
	show(os.Readlink("d/up"))
	show(unix.Readlink("d/up", make([]byte, 2)))
	show(unix.Readlink("d/up", nil))
	show(os.Readlink("f"))
	show(os.Readlink("absent"))
	show(unix.Symlink("x", "f"))
	show(unix.Symlink("x", "d/up"))
	show(unix.Symlink("", "empty"))
	show(unix.Symlink("x", "new/"))
	show(unix.Symlink(get(os.Getwd())+"/d", "absolute"))
	show(os.ReadFile("absolute/up"))
	show(unix.Rmdir("absolute"))
	show(unix.Unlink("absolute/"))
	show(unix.Mkdir("absolute", 0o755))
	show(unix.Unlink("absolute"))
	show(stat("d"))
	previous := "f"
	for i := 1; i <= 41; i++ {
		must(os.Symlink(previous, fmt.Sprint("chain", i)))
		previous = fmt.Sprint("chain", i)
	}
	show(stat("chain20")) // a lookup that Linux restarts counts its links twice
	show(stat("chain41"))
}

func unlinkedFiles() {
	fd := create("f", "old")
	show(unix.Unlink("f"))
	show(unix.Unlink("f"))
	show(fstat(fd))
	create("f", "new")
	show(unix.Pwrite(fd, []byte("er"), 3))
	show(unix.Fsync(fd))
	show(read(fd, 10))
	show(os.ReadFile("f"))
	replaced := create("g", "replaced")
	must(os.Rename("f", "g"))
	show(read(replaced, 10))
	show(fstat(replaced))
}

func modes() {
	show(unix.Umask(0o027))
	fd := get(unix.Open("f", unix.O_CREAT|unix.O_RDWR, 0o777))
	must(unix.Mkdir("d", 0o1777))
	show(unix.Umask(0o022))
	show(stat("f"))
	show(stat("d"))
	must(os.Symlink("f", "link"))
	show(unix.Access("f", unix.R_OK|unix.W_OK))
	show(unix.Chmod("link", 0o600))
	show(stat("f"))
	show(lstat("link"))
	show(unix.Access("f", unix.X_OK))
	show(unix.Access("d", unix.X_OK))
	show(unix.Access("absent", unix.F_OK))
	show(unix.Access("f", 8))
	show(unix.Fchmod(fd, 0o444))
	show(write(fd, "still open"))
	show(fstat(fd))
	show(unix.Chmod("absent", 0o600))
	show(unix.Chown("f", -1, -1))
	show(unix.Fchown(fd, os.Getuid(), os.Getgid()))
	show(unix.Lchown("absent", -1, -1))
	show(int(status("f").Uid) == os.Getuid())
}

func timestamps() {
	old := time.Unix(1_000_000, 123)
	fd := create("f", "x")
	changes := func(name string, change func() error) bool {
		must(os.Chtimes(name, old, old))
		must(change())
		return status(name).Mtim != unix.NsecToTimespec(old.UnixNano())
	}
	show(changes("f", func() error { return errorOf(write(fd, "y")) }))
	show(changes("f", func() error { return errorOf(write(fd, "")) }))
	show(changes("f", func() error { return errorOf(pread(fd, 1, 0)) }))
	show(changes("f", func() error { return unix.Ftruncate(fd, 5) }))
	show(changes("f", func() error { return errorOf(open("f", unix.O_WRONLY|unix.O_TRUNC)) }))
	show(changes("f", func() error { return unix.Chmod("f", 0o600) }))
	show(changes("f", func() error { return unix.Link("f", "g") }))
	show(changes("f", func() error { return unix.Utimes("f", nil) }))
	show(changes("f", func() error { return os.Chtimes("f", time.Unix(5, 0), time.Time{}) }))
	show(status("f").Atim)
	show(changes(".", func() error { return errorOf(write(fd, "y")) }))
	show(changes(".", func() error { return unix.Rename("g", "h") }))
	show(changes(".", func() error { return unix.Unlink("h") }))
	show(changes(".", func() error { return unix.Mkdir("d", 0o755) }))
	show(unix.UtimesNano("f", []unix.Timespec{{Nsec: 1e9}, {}}))
	show(os.Chtimes("absent", old, old))
}

func fileStatus() {
	fd := create("f", "content")
	must(os.Symlink("f", "link"))
	var s unix.Stat_t
	show(summary(&s, unix.Fstatat(fd, "", &s, unix.AT_EMPTY_PATH)))
	show(s.Blksize >= 512, s.Ino == status("f").Ino, s.Dev == status("link").Dev)
	show(unix.Fstatat(fd, "", &s, 0))
	show(unix.Fstatat(unix.AT_FDCWD, "f", &s, 1))
	show(fstat(closedFD))
	var x unix.Statx_t
	show(unix.Statx(unix.AT_FDCWD, "link", 0, unix.STATX_BASIC_STATS, &x))
	show(x.Size, x.Mode, x.Nlink, x.Ino == s.Ino)
	var fs unix.Statfs_t
	show(unix.Statfs(".", &fs))
	show(fs.Bsize > 0, fs.Bavail <= fs.Bfree, fs.Bfree <= fs.Blocks, fs.Namelen)
	show(unix.Fstatfs(fd, &fs))
	show(unix.Statfs("absent", &fs))
	show(unix.IoctlGetUint32(fd, unix.TIOCINQ))
	show(errorOf(unix.IoctlGetTermios(fd, unix.TCGETS)))
}

func copying() {
	from, to := create("from", "0123456789"), create("to", "")
	at := int64(6)
	show(unix.Sendfile(to, from, &at, 100))
	show(at)
	show(unix.Sendfile(to, from, nil, 3))
	show(offset(from))
	show(os.ReadFile("to"))
	must(os.WriteFile("large", pattern(300_000), 0o644))
	show(io.Copy(get(os.Create("copy")), get(os.Open("large"))))
	show(os.ReadFile("copy"))
}

func devices() {
	for _, name := range []string{"/dev/null", "/dev/zero"} {
		fd, show := get(open(name, unix.O_RDWR|unix.O_TRUNC)), showAs(name)
		show(read(fd, 3))
		show(write(fd, "abc"))
		show(unix.Seek(fd, 5, io.SeekStart))
		show(fstat(fd))
	}
	random := get(open("/dev/urandom", unix.O_RDONLY))
	show(string(get(read(random, 16))) != string(get(read(random, 16))))
}

func packageOS() {
	show(os.MkdirAll("a/b/c", 0o755))
	f := get(os.CreateTemp("a/b", "temp"))
	show(f.WriteString("content"))
	show(f.Sync())
	show(f.SetDeadline(time.Now()))
	show(f.Close())
	show(f.Close())
	show(os.Rename(f.Name(), "a/b/c/f"))
	show(os.MkdirAll("a/b/c/f/g", 0o755))
	show(os.Remove("a"))
	root := get(os.OpenRoot("a"))
	show(root.ReadFile("b/c/f"))
	show(root.Symlink("../..", "b/out"))
	show(root.ReadFile("b/out/a/b/c/f"))
	show(os.CopyFS("copy", os.DirFS("a/b/c")))
	show(os.RemoveAll("a"))
	show(tree("."))
}
