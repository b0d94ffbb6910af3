//go:build unix

package cli

import (
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// foreground returns a reader of a terminal that waits while this process is a background job. A plain read would
// suspend the whole process, and with it the cluster's control channel.
func foreground(tty *os.File) io.Reader {
	signal.Ignore(syscall.SIGTTIN)
	return foregroundReader{tty}
}

type foregroundReader struct{ tty *os.File }

func (r foregroundReader) Read(p []byte) (int, error) {
	for {
		if n, err := r.tty.Read(p); !errors.Is(err, syscall.EIO) {
			return n, err
		}
		time.Sleep(500 * time.Millisecond)
	}
}
