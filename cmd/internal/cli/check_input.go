package cli

import (
	"bytes"
	"io"
)

// replayMax is how many bytes of a pipe are kept, so that it can be read a second time.
const replayMax = 64 << 20

// A historyInput is a history file that may have to be read twice.
type historyInput struct {
	name   string
	file   io.Reader
	seeker io.Seeker // nil if the file cannot seek
	kept   []byte    // the bytes read so far, if the file cannot seek
	lost   bool      // more than replayMax bytes were read
}

func newHistoryInput(name string, file io.Reader) *historyInput {
	in := &historyInput{name: name, file: file}
	if s, ok := file.(io.Seeker); ok {
		if at, err := s.Seek(0, io.SeekCurrent); err == nil && at == 0 {
			in.seeker = s
		}
	}
	return in
}

func (in *historyInput) Read(p []byte) (int, error) {
	n, err := in.file.Read(p)
	switch {
	case in.seeker != nil || in.lost:
	case len(in.kept)+n > replayMax:
		in.kept, in.lost = nil, true
	default:
		in.kept = append(in.kept, p[:n]...)
	}
	return n, err
}

// reread returns a reader of the whole file, or nil if the file cannot be read again. The file has been read to its
// end.
func (in *historyInput) reread() io.Reader {
	switch {
	case in.lost:
		return nil
	case in.seeker == nil:
		return bytes.NewReader(in.kept)
	}
	if _, err := in.seeker.Seek(0, io.SeekStart); err != nil {
		return nil
	}
	return in.file
}
