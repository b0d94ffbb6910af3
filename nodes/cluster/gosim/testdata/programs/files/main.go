// Files is the program of the tests of the simulated disk. Its arguments are commands, each a line of words. It prints
// each command with its result.
package main

import (
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

// state has the open files and the mappings, by the name that the script gave them.
type state struct {
	files    map[string]*os.File
	mappings map[string][]byte
}

func main() {
	s := state{map[string]*os.File{}, map[string][]byte{}}
	for _, line := range os.Args[1:] {
		if command, background := strings.CutPrefix(line, "go "); background {
			go s.print(command)
		} else {
			s.print(line)
		}
	}
	time.Sleep(time.Hour)
}

func (s state) print(command string) {
	debug.SetPanicOnFault(true)
	defer func() {
		if recover() != nil {
			fmt.Println(command, "-> fault")
		}
	}()
	words := strings.Fields(command)
	result, err := s.run(words[0], words[1:])
	for inner := err; inner != nil; {
		wrapper, ok := inner.(interface{ Unwrap() error })
		if result = inner.Error(); !ok {
			break
		}
		inner = wrapper.Unwrap()
	}
	if result == nil {
		result = "ok"
	}
	fmt.Println(command, "->", result)
}

func number(text string) int64 {
	n, err := strconv.ParseInt(text, 0, 64)
	if err != nil {
		panic(err)
	}
	return n
}

// text expands a word such as x*4096.
func text(word string) []byte {
	if unit, count, repeats := strings.Cut(word, "*"); repeats {
		word = strings.Repeat(unit, int(number(count)))
	}
	return []byte(word)
}

func (s state) run(verb string, a []string) (any, error) {
	switch verb {
	case "sleep":
		d, err := time.ParseDuration(a[0])
		time.Sleep(d)
		return nil, err
	case "open": // NAME PATH [FLAG]
		const create = os.O_RDWR | os.O_CREATE
		flags := map[string]int{"": create, "sync": create | os.O_SYNC, "read": os.O_RDONLY}
		f, err := os.OpenFile(a[1], flags[strings.Join(a[2:], "")], 0o644)
		s.files[a[0]] = f
		return nil, err
	case "create":
		return nil, os.WriteFile(a[0], text(a[1]), 0o644)
	case "cat":
		data, err := os.ReadFile(a[0])
		return strconv.Quote(string(data)), err
	case "size":
		info, err := os.Stat(a[0])
		if err != nil {
			return nil, err
		}
		return info.Size(), nil
	case "stat": // prints the mode, the owner and the group
		var s syscall.Stat_t
		err := syscall.Lstat(a[0], &s)
		return fmt.Sprintf("%o %d:%d", s.Mode, s.Uid, s.Gid), err
	case "inode":
		var s syscall.Stat_t
		err := syscall.Lstat(a[0], &s)
		return s.Ino, err
	case "chmod":
		return nil, syscall.Chmod(a[0], uint32(number(a[1])))
	case "chown":
		return nil, os.Chown(a[0], int(number(a[1])), int(number(a[2])))
	case "resize":
		return nil, os.Truncate(a[0], number(a[1]))
	case "link":
		return nil, os.Link(a[0], a[1])
	case "ls":
		entries, err := os.ReadDir(a[0])
		var names []string
		for _, e := range entries {
			names = append(names, e.Name())
		}
		return names, err
	case "mkdir":
		return nil, os.Mkdir(a[0], 0o755)
	case "rename":
		return nil, syscall.Rename(a[0], a[1])
	case "remove":
		return nil, os.Remove(a[0])
	case "symlink":
		return nil, os.Symlink(a[0], a[1])
	case "readlink":
		return os.Readlink(a[0])
	case "watch": // PATH: waits for the first events in a directory
		return watch(a[0])
	}
	if f := s.files[a[0]]; f != nil {
		return s.onFile(verb, f, a[1:])
	}
	return s.onMapping(verb, a[0], a[1:])
}

func (s state) onFile(verb string, f *os.File, a []string) (_ any, err error) {
	fd := int(f.Fd())
	switch verb {
	case "close":
		err = f.Close()
	case "write":
		_, err = f.Write(text(a[0]))
	case "pwrite": // OFFSET TEXT
		_, err = f.WriteAt(text(a[1]), number(a[0]))
	case "pread": // OFFSET LENGTH
		data := make([]byte, number(a[1]))
		_, err = f.ReadAt(data, number(a[0]))
		return strconv.Quote(string(data)), err
	case "fill": // touches one byte of each page until the disk is full
		for at := int64(0); err == nil; at += 4096 {
			_, err = f.WriteAt([]byte{1}, at)
		}
	case "truncate":
		err = f.Truncate(number(a[0]))
	case "fallocate": // MODE OFFSET LENGTH
		err = syscall.Fallocate(fd, uint32(number(a[0])), number(a[1]), number(a[2]))
	case "fsync":
		err = f.Sync()
	case "fdatasync":
		err = syscall.Fdatasync(fd)
	case "flock":
		const sh, ex, try = syscall.LOCK_SH, syscall.LOCK_EX, syscall.LOCK_NB
		err = syscall.Flock(fd, map[string]int{"shared": sh | try, "exclusive": ex | try, "wait": ex}[a[0]])
	case "lock", "unlock": // posix|ofd START LENGTH
		lock := syscall.Flock_t{Type: syscall.F_WRLCK, Start: number(a[1]), Len: number(a[2])}
		if verb == "unlock" {
			lock.Type = syscall.F_UNLCK
		}
		err = syscall.FcntlFlock(f.Fd(), map[string]int{"posix": syscall.F_SETLK, "ofd": 37}[a[0]], &lock)
	case "mmap": // NAME LENGTH read|write|private
		protection, flags := syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED
		if a[2] == "read" {
			protection = syscall.PROT_READ
		} else if a[2] == "private" {
			flags = syscall.MAP_PRIVATE
		}
		s.mappings[a[0]], err = syscall.Mmap(fd, 0, int(number(a[1])), protection, flags)
	default:
		panic(verb)
	}
	return nil, err
}

func (s state) onMapping(verb, name string, a []string) (_ any, err error) {
	m := s.mappings[name]
	call := func(trap, a3, a4 uintptr) uintptr {
		result, _, errno := syscall.Syscall6(trap, uintptr(unsafe.Pointer(&m[0])), uintptr(len(m)), a3, a4, 0, 0)
		if errno != 0 {
			err = errno
		}
		return result
	}
	switch verb {
	case "anonymous":
		const flags = syscall.MAP_PRIVATE | syscall.MAP_ANONYMOUS
		s.mappings[name], err = syscall.Mmap(-1, 0, int(number(a[0])), syscall.PROT_READ|syscall.PROT_WRITE, flags)
	case "load": // OFFSET LENGTH
		return strconv.Quote(string(m[number(a[0]):][:number(a[1])])), nil
	case "store": // OFFSET TEXT
		copy(m[number(a[0]):], text(a[1]))
	case "msync":
		call(syscall.SYS_MSYNC, syscall.MS_SYNC, 0)
	case "munmap":
		call(syscall.SYS_MUNMAP, 0, 0)
	case "protect":
		call(syscall.SYS_MPROTECT, syscall.PROT_READ, 0)
	case "mremap":
		const mayMove = 1
		address := call(syscall.SYS_MREMAP, uintptr(number(a[0])), mayMove)
		s.mappings[name] = unsafe.Slice(*(**byte)(unsafe.Pointer(&address)), number(a[0]))
	default:
		panic(verb)
	}
	return nil, err
}

func watch(dir string) (any, error) {
	fd, err := syscall.InotifyInit()
	if err == nil {
		_, err = syscall.InotifyAddWatch(fd, dir, syscall.IN_ALL_EVENTS)
	}
	if err != nil {
		return nil, err
	}
	buffer := make([]byte, 32)
	if _, err := syscall.Read(fd, buffer); err != nil {
		return nil, err
	}
	event := (*syscall.InotifyEvent)(unsafe.Pointer(&buffer[0]))
	return fmt.Sprintf("%#x %s", event.Mask, strings.TrimRight(string(buffer[16:]), "\x00")), nil
}
