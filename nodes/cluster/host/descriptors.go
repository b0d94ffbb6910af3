package host

import (
	"os"
	"slices"
)

// This file limits the resources of a disk with many logs, by closing the files that were least recently used.

const (
	openedMax  = 128 // logs with open files, unless an fsync or a draft needs more
	syncsMax   = 64  // files that are synced concurrently
	buffersMax = 16  // unused buffers that are kept
)

// name returns the path of the log's current generation.
func (l *log) name() string { return logName(l.d.dir, l.stem, l.gen) }

// use makes l.file valid until another log is used. A file that has vanished is empty, so Read reports damage.
func (l *log) use() {
	if l.file == nil && l.d.err == nil {
		var err error
		l.file, err = os.OpenFile(l.name(), os.O_RDWR|os.O_CREATE, 0o666)
		l.d.fail("open a log", err)
		l.d.addOpened(l)
	}
	l.d.uses++
	l.used = l.d.uses
}

// addOpened records that a log's file was opened, and closes the files of other logs to make room.
func (d *disk) addOpened(l *log) {
	for len(d.opened) >= openedMax {
		oldest := -1
		for i, other := range d.opened {
			busy := other.draft != nil || other.fsync > d.done
			if !busy && (oldest < 0 || other.used < d.opened[oldest].used) {
				oldest = i
			}
		}
		if oldest < 0 {
			break
		}
		d.opened[oldest].flush()
		d.fail("close a log", d.opened[oldest].closeFiles())
		d.opened = slices.Delete(d.opened, oldest, oldest+1)
	}
	d.opened = append(d.opened, l)
}

// closeFiles closes all generations of the log, and returns the error of the current one.
func (l *log) closeFiles() error {
	for i, g := range l.old {
		g.file.Close()
		l.old[i].file = nil
	}
	file := l.file
	l.file = nil
	return file.Close()
}
