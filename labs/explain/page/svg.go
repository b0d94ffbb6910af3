package page

import (
	"fmt"
	"html/template"
	"strings"
	"unicode"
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

// printable replaces the characters that XML forbids, or that would change the direction of a text.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case !unicode.IsGraphic(r):
			return unicode.ReplacementChar
		}
		return r
	}, text)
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
	if textWidth(text) <= n*charWidth {
		return text
	}
	runes := []rune(text)
	runes = runes[:min(len(runes), n)]
	for textWidth(string(runes)) > (n-1)*charWidth {
		runes = runes[:len(runes)-1]
	}
	return string(runes) + "…"
}
