package gateway

import (
	"bytes"
	"regexp"
	"strconv"
	"strings"
)

// This file finds the boundaries of HTTP/1 messages (RFC 9112) in bytes that arrive in pieces of any size.

// A part is the part of a message to which the next byte of a stream belongs.
type part uint8

const (
	startLine part = iota
	header
	body
	chunkSize
	chunk // with the line end that follows it
	trailer
	untilClose // a body without a length
	opaque     // the stream is not HTTP/1, or no longer
)

const maxLineBytes = 64 << 10

var (
	requestLine = regexp.MustCompile(`^([A-Z]+ \S{1,100})\S* HTTP/1\.[01]$`)
	statusLine  = regexp.MustCompile(`^HTTP/1\.[01] (\d{3})`)
)

// A stream is one direction of a connection.
type stream struct {
	part part
	line []byte // the incomplete line

	start   string // of the current message: the method and the start of the target, or the status
	left    int64  // bytes of the body or chunk; -1 if the header has no length
	chunked bool
	expects bool // the client waits for 100 Continue
}

// next consumes at most one line, or one piece of a body, and returns its length. answers is the request that the
// stream replies to, or "" in a stream of requests. complete reports whether a message ends there.
func (s *stream) next(data []byte, answers string) (n int, complete bool) {
	before := s.part
	switch n = len(data); s.part {
	case opaque, untilClose:
	case body, chunk:
		n = int(min(int64(n), s.left))
		s.left -= int64(n)
		if s.left == 0 && s.part == chunk {
			s.part = chunkSize
		} else if s.left == 0 {
			s.part = startLine
		}
	default:
		line, rest, whole := bytes.Cut(data, []byte("\n"))
		n -= len(rest)
		s.line = append(s.line, line...)
		text := bytes.TrimSuffix(s.line, []byte("\r"))
		binary := s.part == startLine && len(text) > 0 && (text[0] < 'A' || text[0] > 'Z')
		if binary || len(text) > maxLineBytes {
			s.part = opaque
		} else if whole {
			s.part = s.afterLine(string(text), answers)
			s.line = s.line[:0]
		}
	}
	return n, before != startLine && s.part == startLine
}

// afterLine handles a line, and returns the part that follows it.
func (s *stream) afterLine(line, answers string) part {
	switch {
	case s.part == chunkSize:
		digits, _, _ := strings.Cut(line, ";")
		size, err := strconv.ParseUint(strings.TrimSpace(digits), 16, 62)
		s.left = int64(size) + 2
		if err != nil {
			return opaque
		} else if size == 0 {
			return trailer
		}
		return chunk
	case line == "" && s.part == header:
		return s.afterHeader(answers)
	case line == "":
		return startLine
	case s.part == startLine:
		pattern := statusLine
		if answers == "" {
			pattern = requestLine
		}
		match := pattern.FindStringSubmatch(line)
		if match == nil {
			return opaque
		}
		*s = stream{line: s.line, start: strings.Clone(match[1]), left: -1}
		return header
	}
	switch name, value, _ := strings.Cut(strings.ToLower(line), ":"); name {
	case "content-length":
		length, err := strconv.ParseUint(strings.TrimSpace(value), 10, 63)
		if err != nil {
			return opaque
		}
		s.left = int64(length)
	case "transfer-encoding":
		s.chunked = strings.Contains(value, "chunked")
	case "expect":
		s.expects = true
	}
	return s.part
}

// afterHeader returns the part that follows the header.
func (s *stream) afterHeader(answers string) part {
	switch {
	case s.start == "101", strings.HasPrefix(answers, "CONNECT "):
		return opaque
	case s.interim(), s.start == "204", s.start == "304", strings.HasPrefix(answers, "HEAD "):
		return startLine
	case s.chunked:
		return chunkSize
	case s.left > 0:
		return body
	case s.left < 0 && answers != "":
		return untilClose
	}
	return startLine
}

// interim reports whether the current message is a reply that precedes the final one, such as 100 Continue.
func (s *stream) interim() bool { return strings.HasPrefix(s.start, "1") }
