package gosim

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

// A crash holds the parsed output that the Go runtime prints when a program dies.
type crash struct {
	message string  // "panic: ..." or "fatal error: ..."
	frames  []frame // of the first goroutine that is printed, innermost first
}

type frame struct {
	function string // without arguments
	line     string // FILE:LINE
}

// parseCrash reads the output of the runtime. The frames omit addresses, which depend on the build.
func parseCrash(output string) (c crash) {
	lines := strings.Split(output, "\n")
	inGoroutine := false
	for i, line := range lines {
		switch {
		case c.message == "" && (strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ")):
			c.message = line
		case strings.HasPrefix(line, "goroutine ") && strings.HasSuffix(line, ":"):
			inGoroutine = !strings.HasPrefix(line, "goroutine 0 ") // that is the scheduler's stack
		case inGoroutine && strings.HasPrefix(line, "\t") && len(c.frames) < maxFrames:
			function := lines[i-1]
			if arguments := strings.LastIndexByte(function, '('); strings.HasSuffix(function, ")") && arguments > 0 {
				function = function[:arguments]
			}
			place, _, _ := strings.Cut(line[1:], " +0x")
			place, _, _ = strings.Cut(place, " fp=0x")
			c.frames = append(c.frames, frame{function, place})
		case inGoroutine && line == "":
			return c.shortened()
		}
	}
	return c.shortened()
}

func (c crash) shortened() crash {
	message := []rune(cmp.Or(c.message, "the Go runtime crashed"))
	if c.message = string(message); len(message) > maxMessage {
		c.message = string(message[:maxMessage]) + "..."
	}
	return c
}

// outOfMemory reports whether the runtime could not get memory from Linux.
func (c crash) outOfMemory() bool {
	cause, fatal := strings.CutPrefix(c.message, "fatal error: ")
	return fatal && (strings.Contains(cause, "out of memory") || strings.Contains(cause, "cannot allocate memory"))
}

// stack formats the frames as a Go stack trace. It omits the innermost frames that belong to the Go runtime.
func (c crash) stack() string {
	var text strings.Builder
	program := max(0, slices.IndexFunc(c.frames, func(f frame) bool { return !strings.HasPrefix(f.function, "runtime.") }))
	for _, f := range c.frames[program:] {
		text.WriteString(f.function + "\n\t" + f.line + "\n")
	}
	return text.String()
}

// place returns " (FILE:LINE)" for the innermost frame of the program's own code, or "" if there are no frames.
func (c crash) place() string {
	if len(c.frames) == 0 {
		return ""
	}
	// A deferred function may have recovered the panic and raised it again. The first panic is the outermost one.
	frames := c.frames
	for i, f := range c.frames {
		if f.function == "panic" && i+1 < len(c.frames) {
			frames = c.frames[i+1:]
		}
	}
	own := max(0, slices.IndexFunc(frames, func(f frame) bool { return !f.standard() && !f.logs() }))
	return " (" + path.Base(frames[own].line) + ")"
}

// standard reports whether a frame belongs to the standard library. With -trimpath, the file name of such a frame
// starts with its package path.
func (f frame) standard() bool {
	first, _, _ := strings.Cut(f.line, "/")
	return slices.Contains([]string{
		"runtime", "internal", "sync", "syscall", "reflect", "log", "fmt", "bytes", "strings", "slices", "maps", "sort",
		"encoding", "io", "bufio", "os", "net", "time", "context", "container", "math", "strconv", "crypto", "hash",
	}, first)
}

// logs reports whether a frame belongs to a logger, whose methods such as Panicf raise the panic for their caller.
func (f frame) logs() bool {
	method := f.function[strings.LastIndexByte(f.function, '.')+1:]
	loggers := []string{"go.uber.org/zap", "github.com/sirupsen/logrus", "github.com/rs/zerolog"}
	return strings.HasPrefix(method, "Panic") ||
		slices.ContainsFunc(loggers, func(name string) bool { return strings.HasPrefix(f.function, name) })
}
