package compose

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"faultlab/labs/compose/internal/client"
)

// Limits of the command's output.
const (
	keptFirst = 1 << 20 // bytes that are saved from its start
	keptLast  = 8 << 20 // and from its end
	tailLines = 5       // of the end, for the reason of a failure
	tailWidth = 200     // of each of those lines
)

// A jobOutput shows the output of the command as it comes, and keeps its start and its end.
type jobOutput struct {
	shown       io.Writer // may be nil
	pending     []byte    // the start of a character or a colour code, which is shown with its rest
	inLine      bool      // the last shown line has no end yet
	first, last []byte
	omitted     int // bytes between first and last
}

var (
	// controlSequence matches the codes with which programs set colours and move the cursor.
	controlSequence = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]`)
	// unfinished matches a control sequence or a CRLF that may continue in the next write.
	unfinished = regexp.MustCompile(`(\x1b(\[[0-9;?]{0,30})?|\r)$`)
	// rule matches a run of characters that only draws a line.
	rule = regexp.MustCompile(`={4,}|-{4,}|_{4,}`)
)

// plain returns output without control sequences, and with every carriage return as a line end.
func plain(output []byte) string {
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(controlSequence.ReplaceAll(output, nil)))
}

func (o *jobOutput) Write(p []byte) (int, error) {
	n := min(len(p), keptFirst-len(o.first))
	o.first, o.last = append(o.first, p[:n]...), append(o.last, p[n:]...)
	if len(o.last) > 2*keptLast {
		o.trim()
	}
	if o.shown == nil {
		return len(p), nil
	}
	text := append(o.pending, p...)
	end := len(text) - len(unfinished.Find(text[max(0, len(text)-32):]))
	for i := max(0, end-utf8.UTFMax+1); i < end; i++ {
		if !utf8.FullRune(text[i:end]) {
			end = i
		}
	}
	o.show(text[:end])
	o.pending = slices.Clone(text[end:])
	return len(p), nil
}

func (o *jobOutput) show(output []byte) {
	if text := plain(output); text != "" {
		io.WriteString(o.shown, text) // a closed terminal must not change the command's result
		o.inLine = !strings.HasSuffix(text, "\n")
	}
}

func (o *jobOutput) trim() {
	if excess := len(o.last) - keptLast; excess > 0 {
		o.last, o.omitted = append(o.last[:0], o.last[excess:]...), o.omitted+excess
	}
}

// finish is called after the last write. It ends the last line that was shown.
func (o *jobOutput) finish() {
	o.trim()
	if o.show(o.pending); o.inLine {
		o.show([]byte("\n"))
	}
}

// text returns the output that was kept. It is not nil.
func (o *jobOutput) text() []byte {
	var gap []byte
	if o.omitted > 0 {
		gap = fmt.Appendf(nil, "\n[lab: %d bytes of output were not kept]\n", o.omitted)
	}
	return bytes.Join([][]byte{o.first, gap, o.last}, nil)
}

// tail returns the last lines that are not blank.
func (o *jobOutput) tail() (lines []string) {
	text := o.text()
	for line := range strings.Lines(plain(text[max(0, len(text)-64<<10):])) {
		line = strings.Join(strings.Fields(rule.ReplaceAllString(strings.ToValidUTF8(line, "\uFFFD"), " ")), " ")
		if line != "" {
			lines = append(lines, client.Shorten(line, tailWidth))
		}
	}
	return lines[max(0, len(lines)-tailLines):]
}
