// Package postmortem reads the last output of a program that died: its stack trace, and the cause of its end.
package postmortem

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

const (
	maxFrames  = 50  // of a stack that is kept
	maxMessage = 300 // characters of a panic's message
)

// A Crash holds the parsed output that the Go runtime prints when a program dies.
type Crash struct {
	Message string  // "panic: ..." or "fatal error: ..."
	Frames  []Frame // of the first goroutine that is printed, innermost first
	Earlier *Crash  // for a data race, the other access
}

// A Frame is one call of a stack.
type Frame struct {
	Function string // without arguments
	Line     string // FILE:LINE
}

// Parse reads the output of the runtime. The frames omit addresses, which depend on the build.
func Parse(output string) (c Crash) {
	lines := strings.Split(output, "\n")
	inGoroutine := false
	for i, line := range lines {
		switch {
		case c.Message == "" && StartsCrash(line):
			c.Message = line
		case strings.HasPrefix(line, "goroutine ") && strings.HasSuffix(line, ":"):
			inGoroutine = !strings.HasPrefix(line, "goroutine 0 ") // that is the scheduler's stack
		case inGoroutine && strings.HasPrefix(line, "\t") && len(c.Frames) < maxFrames:
			function := lines[i-1]
			if arguments := strings.LastIndexByte(function, '('); strings.HasSuffix(function, ")") && arguments > 0 {
				function = function[:arguments]
			}
			place, _, _ := strings.Cut(line[1:], " +0x")
			place, _, _ = strings.Cut(place, " fp=0x")
			c.Frames = append(c.Frames, Frame{function, place})
		case inGoroutine && line == "":
			return c.withRace(output).shortened()
		}
	}
	return c.withRace(output).shortened()
}

// StartsCrash reports whether a line is the first of a Go panic or fatal error.
func StartsCrash(line string) bool {
	return strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ")
}

// CalledPanic reports whether the message of a crash is from the program's own call of panic, and not from the runtime.
func CalledPanic(message string) bool {
	return strings.HasPrefix(message, "panic: ") && !strings.HasPrefix(message, "panic: runtime error: ")
}

func (c Crash) shortened() Crash {
	message := []rune(cmp.Or(c.Message, "the Go runtime crashed"))
	if c.Message = string(message); len(message) > maxMessage {
		c.Message = string(message[:maxMessage]) + "..."
	}
	return c
}

// OutOfMemory reports whether the runtime could not get memory from Linux.
func (c Crash) OutOfMemory() bool {
	cause, fatal := strings.CutPrefix(c.Message, "fatal error: ")
	return fatal && (strings.Contains(cause, "out of memory") || strings.Contains(cause, "cannot allocate memory"))
}

// Stack formats the frames as a Go stack trace. It omits the innermost frames that belong to the Go runtime.
func (c Crash) Stack() string {
	var text strings.Builder
	program := max(0, slices.IndexFunc(c.Frames, func(f Frame) bool { return !strings.HasPrefix(f.Function, "runtime.") }))
	for _, f := range c.Frames[program:] {
		text.WriteString(f.Function + "\n\t" + f.Line + "\n")
	}
	if c.Earlier != nil {
		text.WriteString(c.Earlier.Message + " by another goroutine:\n" + c.Earlier.Stack())
	}
	return text.String()
}

// Place returns " (FILE:LINE)" for the innermost frame of the program's own code, or "" if there are no frames.
func (c Crash) Place() string {
	if len(c.Frames) == 0 {
		return ""
	}
	return " (" + path.Base(c.origin().Line) + ")"
}

// origin returns the innermost frame of the program's own code. There must be a frame.
func (c Crash) origin() Frame {
	// A deferred function may have recovered the panic and raised it again. The first panic is the outermost one.
	frames := c.Frames
	for i, f := range c.Frames {
		if f.Function == "panic" && i+1 < len(c.Frames) {
			frames = c.Frames[i+1:]
		}
	}
	own := max(0, slices.IndexFunc(frames, func(f Frame) bool { return !f.Standard() && !f.logs() }))
	return frames[own]
}

// Standard reports whether a frame belongs to the standard library. With -trimpath, the file name of such a frame
// starts with its package path. Otherwise only the function's name does.
func (f Frame) Standard() bool {
	first, _, _ := strings.Cut(f.Line, "/")
	if first == "" {
		first, _, _ = strings.Cut(strings.ReplaceAll(f.Function, ".", "/"), "/")
	}
	return slices.Contains([]string{
		"runtime", "internal", "sync", "syscall", "reflect", "log", "fmt", "bytes", "strings", "slices", "maps", "sort",
		"encoding", "io", "bufio", "os", "net", "time", "context", "container", "math", "strconv", "crypto", "hash",
		"archive", "compress", "database", "html", "image", "mime", "regexp", "text", "unicode", "vendor",
	}, first)
}

// logs reports whether a frame belongs to a logger, whose methods such as Panicf raise the panic for their caller.
func (f Frame) logs() bool {
	method := f.Function[strings.LastIndexByte(f.Function, '.')+1:]
	loggers := []string{"go.uber.org/zap", "github.com/sirupsen/logrus", "github.com/rs/zerolog"}
	return strings.HasPrefix(method, "Panic") ||
		slices.ContainsFunc(loggers, func(name string) bool { return strings.HasPrefix(f.Function, name) })
}
