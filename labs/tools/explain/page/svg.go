package page

import (
	"fmt"
	"html/template"
	"strings"

	"faultlab/internal/excerpt"
)

// charWidth is the width in pixels of a character of the pictures' monospace font, rounded up.
const charWidth = 7

// A canvas collects SVG elements.
type canvas struct{ strings.Builder }

// add appends an element. Every argument that is a string is escaped.
func (c *canvas) add(format string, args ...any) {
	for i, arg := range args {
		if text, ok := arg.(string); ok {
			args[i] = template.HTMLEscapeString(printable(text))
		}
	}
	fmt.Fprintf(c, format+"\n", args...)
}

var lineEnds = strings.NewReplacer("\r\n", " ", "\n", " ", "\r", " ", "\t", " ")

// printable returns text as one line, with escapes for the characters that XML forbids.
func printable(text string) string {
	return excerpt.Printable(lineEnds.Replace(text))
}

// textWidth returns an upper estimate of the width of a text in pixels.
func textWidth(text string) (width int) {
	for _, r := range printable(text) {
		if width += charWidth; r >= 0x2e80 { // ideographs and emoji are twice as wide
			width += charWidth
		}
	}
	return width
}

// fit cuts a text to the width of n narrow characters.
func fit(text string, n int) string {
	if text = printable(text); textWidth(text) <= n*charWidth {
		return text
	}
	runes := []rune(text)
	runes = runes[:min(len(runes), n)]
	for textWidth(string(runes)) > (n-1)*charWidth {
		runes = runes[:len(runes)-1]
	}
	return string(runes) + "…"
}
