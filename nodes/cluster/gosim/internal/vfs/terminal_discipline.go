//go:build linux && (amd64 || arm64)

package vfs

import (
	"slices"

	"golang.org/x/sys/unix"
)

// terminalCapacity is the number of unread bytes from which a terminal accepts no more, and the longest line.
const terminalCapacity = 4095

// terminalSettings has the layout of the kernel's struct termios.
type terminalSettings struct {
	Input, Output, Control, Local uint32
	Line                          uint8
	Keys                          [19]uint8
}

// A discipline is the line discipline of a terminal. It knows the keys for erase, kill, end of file and signals, and
// translates line ends.
type discipline struct {
	settings terminalSettings
	line     []byte   // that is being edited
	input    [][]byte // complete lines in canonical mode; an empty one is an end of file
	output   []byte
}

func newDiscipline() discipline {
	return discipline{settings: terminalSettings{
		Input:   unix.ICRNL | unix.IXON,
		Output:  unix.OPOST | unix.ONLCR,
		Control: unix.B38400 | unix.CS8 | unix.CREAD,
		Local:   unix.ISIG | unix.ICANON | unix.ECHO | unix.ECHOE | unix.ECHOK | unix.ECHOCTL | unix.ECHOKE | unix.IEXTEN,
		Keys:    [19]uint8{3, 0x1c, 0x7f, 0x15, 4, 0, 1, 0, 0x11, 0x13, 0x1a, 0, 0x12, 0x0f, 0x17, 0x16},
	}}
}

func (d *discipline) has(localFlag uint32) bool { return d.settings.Local&localFlag != 0 }

func (d *discipline) configure(next terminalSettings) {
	d.settings = next
	if d.has(unix.ICANON) {
		return
	}
	rest := append(slices.Concat(d.input...), d.line...)
	if d.discardInput(); len(rest) > 0 {
		d.input = [][]byte{rest}
	}
}

func (d *discipline) discardInput() { d.line, d.input = nil, nil }

// unread returns the number of bytes that the slave can read.
func (d *discipline) unread() (count int) {
	for _, line := range d.input {
		count += len(line)
	}
	return count
}

// readInput reads for the slave. In canonical mode it reads at most one line.
func (d *discipline) readInput(into []byte) (int, error) {
	if len(d.input) == 0 && !d.has(unix.ICANON) && d.settings.Keys[unix.VMIN] == 0 {
		return 0, nil
	}
	if len(d.input) == 0 {
		return 0, unix.EAGAIN
	}
	n := copy(into, d.input[0])
	if d.input[0] = d.input[0][n:]; len(d.input[0]) == 0 {
		d.input = d.input[1:]
	}
	return n, nil
}

// print passes a byte to the master.
func (d *discipline) print(b byte) {
	const translates = unix.OPOST | unix.ONLCR
	if b == '\n' && d.settings.Output&translates == translates {
		d.output = append(d.output, '\r')
	}
	d.output = append(d.output, b)
}

// echoed returns the text that shows a byte of input.
func (d *discipline) echoed(b byte) string {
	if control := b < ' ' || b == 0x7f; control && d.has(unix.ECHOCTL) && b != '\n' && b != '\t' {
		return string([]byte{'^', b ^ 0x40})
	}
	return string([]byte{b})
}

// echo prints a text if echo is on. As on Linux, the text is lost if the master has long stopped reading.
func (d *discipline) echo(text string) {
	if d.has(unix.ECHO) && len(d.output) < 4*terminalCapacity {
		for _, b := range []byte(text) {
			d.print(b)
		}
	}
}

// receive takes a byte from the master. It returns the signal that the byte stands for, or 0.
func (d *discipline) receive(b byte) unix.Signal {
	is := func(key int) bool { return b != 0 && b == d.settings.Keys[key] }
	for key, signal := range []unix.Signal{unix.VINTR: unix.SIGINT, unix.VQUIT: unix.SIGQUIT, unix.VSUSP: unix.SIGTSTP} {
		if signal != 0 && is(key) && d.has(unix.ISIG) {
			d.discardInput()
			d.echo(d.echoed(b))
			return signal
		}
	}
	if b == '\r' && d.settings.Input&unix.ICRNL != 0 {
		b = '\n'
	}
	switch {
	case !d.has(unix.ICANON):
		if len(d.input) == 0 {
			d.input = [][]byte{nil}
		}
		d.input[0] = append(d.input[0], b)
		d.echo(d.echoed(b))
	case is(unix.VERASE):
		d.erase(1)
	case is(unix.VKILL):
		d.erase(len(d.line))
	case is(unix.VEOF):
		d.endLine()
	case b == '\n':
		d.line = append(d.line, b)
		d.endLine()
		d.echo("\n")
	case len(d.line) < terminalCapacity:
		d.line = append(d.line, b)
		d.echo(d.echoed(b))
	}
	return 0
}

func (d *discipline) endLine() {
	if len(d.input) < terminalCapacity { // ends of file take no other space
		d.input = append(d.input, d.line)
	}
	d.line = nil
}

func (d *discipline) erase(count int) {
	for ; count > 0 && len(d.line) > 0; count-- {
		for range d.echoed(d.line[len(d.line)-1]) {
			d.echo("\b \b")
		}
		d.line = d.line[:len(d.line)-1]
	}
}
