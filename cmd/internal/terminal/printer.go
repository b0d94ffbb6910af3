package terminal

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Narrow is the screen width below which each row of a table takes two lines.
const Narrow = 72

// A Printer prints lines for a screen. It stops writing after the first error.
type Printer struct {
	Screen Screen
	Lines  int   // the number of lines printed so far
	Err    error // the first write error

	w io.Writer
}

// NewPrinter returns a Printer that writes to w.
func NewPrinter(w io.Writer, s Screen) *Printer { return &Printer{Screen: s, w: w} }

// Line prints one line without wrapping it.
func (p *Printer) Line(text string) {
	p.Lines++
	if p.Err == nil {
		_, p.Err = fmt.Fprintln(p.w, text)
	}
}

// Text prints a wrapped paragraph, and indents every line after the first.
func (p *Printer) Text(text string) {
	for i, l := range Wrap(text, p.Screen.Width-2) {
		if i > 0 {
			l = "  " + l
		}
		p.Line(l)
	}
}

// Paragraph prints a paragraph without indentation.
func (p *Printer) Paragraph(text string) {
	for _, l := range Wrap(text, p.Screen.Width) {
		p.Line(l)
	}
}

// Prefixed prints wrapped text. The first line starts with the given prefix, and the other lines are indented to match.
func (p *Printer) Prefixed(before, text string) {
	if text == "" {
		return
	}
	for line := range strings.Lines(text) {
		for _, l := range Wrap(line, max(p.Screen.Width-len(before), 20)) {
			p.Line(strings.TrimRight(before+l, " "))
			before = strings.Repeat(" ", len(before))
		}
	}
}

// Prose prints wrapped paragraphs. An indented line is not joined with its neighbours.
func (p *Printer) Prose(text string) {
	paragraph := ""
	end := func() {
		if paragraph != "" {
			for _, l := range Wrap(paragraph, p.Screen.Width) {
				p.Line(l)
			}
		}
		paragraph = ""
	}
	for _, line := range strings.Split(strings.TrimSpace(text), "\n") {
		inner := strings.TrimLeft(line, " \t")
		switch {
		case inner == "":
			end()
			p.Line("")
		case inner != line:
			end()
			for i, l := range Wrap(inner, p.Screen.Width-4) {
				if i > 0 {
					l = "  " + l
				}
				p.Line("  " + l)
			}
		default:
			paragraph += line + " "
		}
	}
	end()
}

// Command prints a command that can be pasted into a shell, however narrow the screen is.
func (p *Printer) Command(text string) { p.CommandAfter("  ", text) }

// shellWord matches one word of a command. A line break inside quotes would change the word.
var shellWord = regexp.MustCompile(`(?:\\.|'[^']*'|"[^"]*"|\S)+`)

// CommandAfter is like [Printer.Command], but the first line starts with a label, which may be indented.
func (p *Printer) CommandAfter(label, text string) {
	line, room := label, p.Screen.Width
	indent := strings.TrimSuffix(label, strings.TrimLeft(label, " ")) + "  "
	for _, word := range shellWord.FindAllString(text, -1) {
		if len(line) > 4 && utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) > room-2 {
			p.Line(line + ` \`)
			line = indent
		}
		if strings.TrimSpace(line) != "" {
			line += " "
		}
		line += word
	}
	p.Line(line)
}

// An Entry is a name and its description.
type Entry struct{ Name, About string }

// Entries prints names and descriptions, in two columns if the screen is wide enough.
func (p *Printer) Entries(rows []Entry) { p.AlignedEntries(rows, 0) }

// AlignedEntries is like [Printer.Entries], but the column of names is at least minWidth wide, so that several lists
// can be aligned.
func (p *Printer) AlignedEntries(rows []Entry, minWidth int) {
	name := minWidth
	for _, r := range rows {
		name = max(name, utf8.RuneCountInString(r.Name))
	}
	for _, r := range rows {
		if p.Screen.Width < Narrow {
			p.Line(r.Name)
			for _, l := range Wrap(r.About, p.Screen.Width-4) {
				p.Line("    " + l)
			}
			continue
		}
		for i, l := range Wrap(r.About, p.Screen.Width-name-2) {
			head := ""
			if i == 0 {
				head = r.Name
			}
			p.Line(strings.TrimRight(Pad(head, name+2)+l, " "))
		}
	}
}
