package docker

import (
	"bytes"
	"fmt"

	"golang.org/x/sys/unix"
)

// watchOpens returns a function that reports whether a file in dir was opened since the previous call.
func watchOpens(dir, name string) (opened func() bool, err error) {
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err == nil {
		_, err = unix.InotifyAddWatch(fd, dir, unix.IN_OPEN)
	}
	if err != nil {
		return nil, fmt.Errorf("watch %s: %w", dir, err)
	}
	return func() (found bool) {
		for events := make([]byte, 4096); ; {
			n, err := unix.Read(fd, events)
			if err != nil {
				return found
			}
			found = found || bytes.Contains(events[:n], []byte(name+"\x00"))
		}
	}, nil
}
