package labs

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/atomicfile"
)

// This file writes the history of a run while the run proceeds, and reads such a folder.

// A Journal keeps an unfinished run folder up to date during one run, so that [Load] can judge the history if the
// process is killed. [Run.Save] takes over the files of the history and removes the folder, so the caller must not edit
// the history before it saves the run.
type Journal struct {
	Path   string // of the folder; see [Place]
	Origin Origin
	After  time.Duration // the folder is created once the phases have taken this much real time

	Created func(dir string) // may be nil; it is called from another goroutine
	// Waiting, if not nil, is called if the checkers need more than 2 s after an interrupt. [Do] then keeps waiting for
	// them. dir is "" if the folder could not be written.
	Waiting func(dir string)

	due func(now time.Duration) bool // in tests, decides by cluster time when to update; the run then waits for it
}

// journalPause returns the real time between an update of the unfinished run folder dir and the next one: 1 s, and another
// second for each megabyte that an update replaces. The share of the CPU that updates take is thus bounded in a long run.
func journalPause(dir string) time.Duration {
	pause := time.Second
	for _, name := range []string{runFile, AdminFile} {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil {
			pause += time.Duration(info.Size()) * time.Microsecond
		}
	}
	return pause
}

// A journalWriter writes the folder of a [Journal]. Its methods accept a nil receiver.
type journalWriter struct {
	Journal
	codec history.Codec
	idle  chan struct{} // holds a token unless an update is in progress; the holder may use the following fields

	next    time.Time // of the next update
	dir     string    // "" until the folder exists
	written recorded
	err     error // of the update that failed; no other follows, and Run.Save writes the whole history
}

func newJournalWriter(j *Journal, lab Lab) *journalWriter {
	if j == nil {
		return nil
	}
	w := &journalWriter{Journal: *j, codec: lab.codec(), idle: make(chan struct{}, 1), next: time.Now().Add(j.After)}
	w.idle <- struct{}{}
	return w
}

// poll starts an update in the background if one is due. It never waits for the disk.
func (w *journalWriter) poll(e *engine) {
	if w == nil || e.phase == history.Final { // checkers take the final reads for complete
		return
	}
	select {
	case <-w.idle:
	default:
		return
	}
	due := !time.Now().Before(w.next)
	if w.due != nil {
		due = w.due(e.cluster.Now())
		defer w.wait()
	}
	if w.err != nil || !due {
		w.idle <- struct{}{}
		return
	}
	s := e.snapshot()
	s.History.End-- // on real time, another operation may still start at the same instant
	if len(s.tail) > 0 {
		s.History.End = s.tail[0].Call - 1
	}
	go func() {
		w.update(s.Run)
		w.idle <- struct{}{}
	}()
}

// wait waits for an update that is in progress. It must be called between the last poll and the following methods.
func (w *journalWriter) wait() {
	if w != nil {
		w.idle <- <-w.idle
	}
}

// finish adds the rest of a run that has been recorded, and returns the folder. It returns "" if there is no folder with
// the whole history. It creates the folder only if create is true.
func (w *journalWriter) finish(run *Run, create bool) string {
	if w == nil {
		return ""
	}
	if w.err == nil && (create || w.dir != "") {
		w.update(run)
	}
	if w.err != nil {
		return ""
	}
	return w.dir
}

// update brings the folder up to the end of the run's history.
func (w *journalWriter) update(run *Run) {
	defer Recover(&w.err)
	defer func(start time.Time) { w.next = start.Add(journalPause(w.dir)) }(time.Now())
	if w.dir != "" {
		w.err = w.write(w.dir, run)
		return
	}
	w.dir, w.err = saveFolder(w.Path, func(dir string) error { return w.write(dir, run) })
	if w.err == nil && w.Created != nil {
		w.Created(w.dir)
	}
}

// write appends the new operations and events. It then replaces run.json, which says how many of them are complete.
func (w *journalWriter) write(dir string, run *Run) error {
	h := run.History
	err := errors.Join(
		appendLines(filepath.Join(dir, historyFile), w.written.Operations, len(h.Ops), func(dst []byte, i int) ([]byte, error) {
			return history.AppendOp(dst, &h.Ops[i], w.codec)
		}),
		appendLines(filepath.Join(dir, eventsFile), w.written.Events, len(h.Events), func(dst []byte, i int) ([]byte, error) {
			return history.AppendEvent(dst, &h.Events[i], i == 0, w.codec)
		}),
		writeAdmin(dir, h.Admin, w.codec))
	if err != nil {
		return err
	}
	j := run.runJSON(w.Origin)
	j.Stopped, j.Unfinished, j.EndedEarly, j.End = true, true, "", max(j.End, 0)
	w.written = j.Recorded
	unindented := func(to io.Writer) error { return json.NewEncoder(to).Encode(j) } // a third of the size
	return atomicfile.Write(filepath.Join(dir, runFile), unindented)
}

// appendLines appends the lines with the indexes from to end-1 to a file.
func appendLines(path string, from, end int, line func(dst []byte, i int) ([]byte, error)) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return err
	}
	var buf []byte
	for i := from; i < end && err == nil; i++ {
		if buf, err = line(buf, i); err == nil && (len(buf) >= 1<<16 || i == end-1) {
			_, err = f.Write(buf)
			buf = buf[:0]
		}
	}
	return errors.Join(err, f.Close())
}

// handOver puts a file of the history into the run's final folder. It reports false if the caller must write the file.
func (w *journalWriter) handOver(run *Run, name, dir string) bool {
	if w == nil || w.dir == "" || w.err != nil || name != historyFile && name != eventsFile {
		return false
	}
	from, to := filepath.Join(w.dir, name), filepath.Join(dir, name)
	switch h := run.History; {
	case w.written != linesOf(h):
		return false
	case name == historyFile && hasLateReplies(h):
		return atomicfile.Write(to, func(out io.Writer) error { return w.amend(out, from, h.Ops) }) == nil
	}
	return os.Link(from, to) == nil
}

// amend copies the journal's file of operations, which is faster than encoding them again. It replaces the line of each
// operation with a late reply, because the reply may have been added after the line was written.
func (w *journalWriter) amend(out io.Writer, path string, ops []history.Op) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	in := bufio.NewReaderSize(f, 1<<16)
	for i := range ops {
		line, err := in.ReadSlice('\n')
		usable := err == nil && ops[i].Late == nil
		for err == bufio.ErrBufferFull { // a line that exceeds the buffer is skipped, and encoded again
			_, err = in.ReadSlice('\n')
		}
		if err == nil && !usable {
			line, err = history.AppendOp(nil, &ops[i], w.codec)
		}
		if err == nil {
			_, err = out.Write(line)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// remove removes the folder, once the run has been saved.
func (w *journalWriter) remove() {
	if w != nil && w.dir != "" {
		os.RemoveAll(w.dir)
		w.dir = ""
	}
}

// wholeLines returns a reader of the first lines of a file, at most limit of them. It omits a torn last line.
func wholeLines(f *os.File, limit int) (io.Reader, error) {
	var size, offset int64
	buf := make([]byte, 1<<16)
	for limit > 0 {
		n, err := f.ReadAt(buf, offset)
		for at := 0; limit > 0; limit-- {
			i := bytes.IndexByte(buf[at:n], '\n')
			if i < 0 {
				break
			}
			at += i + 1
			size = offset + int64(at)
		}
		if offset += int64(n); err == io.EOF {
			break
		} else if err != nil {
			return nil, err
		}
	}
	return io.NewSectionReader(f, 0, size), nil
}

// cutUnfinished reduces the history of an unfinished run folder to a consistent prefix. After a power loss, the files may
// have fewer lines than run.json records.
func cutUnfinished(h *history.History, want recorded) {
	end := h.End
	if n := len(h.Ops); n == 0 && want.Operations > 0 {
		end = -1
	} else if n < want.Operations {
		end = min(end, h.Ops[n-1].Call-1)
	}
	if n := len(h.Events); n == 0 && want.Events > 0 {
		end = -1
	} else if n < want.Events {
		end = min(end, h.Events[n-1].At-1)
	}
	if end < 0 { // even the first instant is incomplete
		h.Ops, h.Admin, h.Events = nil, nil, nil
	}
	cutHistory(h, max(end, 0))
	for i := range h.Ops {
		h.Ops[i].Late = nil // it may show the effect of an operation that was cut
	}
}
