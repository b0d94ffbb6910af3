package main

import (
	"fmt"

	"golang.org/x/sys/unix"
)

func terminalCases() []func() { return []func(){terminalLines, rawTerminal, terminalHangUp} }

func openTerminal() (master, slave int) {
	master = get(open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY))
	name := fmt.Sprint("/dev/pts/", get(unix.IoctlGetUint32(master, unix.TIOCGPTN)))
	show(open(name, unix.O_RDWR|unix.O_NOCTTY))
	must(unix.IoctlSetPointerInt(master, unix.TIOCSPTLCK, 0))
	return master, get(open(name, unix.O_RDWR|unix.O_NOCTTY))
}

// readExactly reads from a terminal, which may deliver its data in parts.
func readExactly(fd, size int) (data []byte) {
	for len(data) < size {
		data = append(data, get(read(fd, size-len(data)))...)
	}
	return data
}

func terminalLines() {
	master, slave := openTerminal()
	settings := get(unix.IoctlGetTermios(slave, unix.TCGETS))
	show(settings.Iflag, settings.Oflag, settings.Cflag, settings.Lflag, settings.Cc)
	show(write(master, "ax\x7fb\rgone\x15c\x04\x04"))
	show(read(slave, 100))
	show(read(slave, 100))
	show(read(slave, 100))
	show(readExactly(master, 25))
	show(write(slave, "out\n"))
	show(readExactly(master, 5))
	show(events(master), events(slave))
	show(unix.IoctlSetWinsize(master, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}))
	show(*get(unix.IoctlGetWinsize(slave, unix.TIOCGWINSZ)))
	show(unix.IoctlGetUint32(slave, unix.TIOCGPGRP))
	show(offset(slave))
}

func rawTerminal() {
	master, slave := openTerminal()
	settings := get(unix.IoctlGetTermios(slave, unix.TCGETS))
	settings.Iflag, settings.Oflag, settings.Lflag, settings.Cc[unix.VMIN] = 0, 0, 0, 0
	must(unix.IoctlSetTermios(slave, unix.TCSETS, settings))
	show(read(slave, 10))
	get(write(master, "\x03\r\x7f"))
	show(readExactly(slave, 3))
	get(write(slave, "\n"))
	show(read(master, 10))
}

func terminalHangUp() {
	master, slave := openTerminal()
	get(write(slave, "last"))
	must(unix.Close(slave))
	show(readExactly(master, 4))
	show(read(master, 10))
	show(events(master))

	master, slave = openTerminal()
	must(unix.Close(master))
	show(read(slave, 10))
	show(write(slave, "lost"))
	show(events(slave))
}
