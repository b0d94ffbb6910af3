//go:build !unix

package cli

import (
	"io"
	"os"
)

// foreground returns the terminal itself: this system has no background jobs that a read could suspend.
func foreground(tty *os.File) io.Reader { return tty }
