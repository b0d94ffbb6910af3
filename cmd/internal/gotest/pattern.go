package gotest

import (
	"regexp"
	"slices"
	"strings"
)

// A pattern is the value of -run or -skip. Each alternative has one regular expression for each level of subtests.
type pattern [][]string

// Set splits the text at each | and / that is outside parentheses and brackets, as package testing does.
func (p *pattern) Set(text string) error {
	if *p = nil; text == "" {
		return nil
	}
	var levels []string
	start, depth, inClass := 0, 0, 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '[':
			inClass++
		case c == ']':
			inClass = max(inClass-1, 0)
		case inClass > 0:
		case c == '(':
			depth++
		case c == ')':
			depth--
		case depth == 0 && c == '/':
			levels, start = append(levels, text[start:i]), i+1
		case depth == 0 && c == '|':
			*p = append(*p, append(levels, text[start:i]))
			levels, start = nil, i+1
		}
	}
	*p = append(*p, append(levels, text[start:]))
	for _, expression := range slices.Concat(*p...) {
		if _, err := regexp.Compile(expression); err != nil {
			return err
		}
	}
	return nil
}

// String returns the text from which Set makes the pattern.
func (p pattern) String() string {
	var alternatives []string
	for _, levels := range p {
		alternatives = append(alternatives, strings.Join(levels, "/"))
	}
	return strings.Join(alternatives, "|")
}

// narrow returns a pattern that matches the same subtests of one top-level test, and no other test. It returns nil if p
// does not match the test. Narrowing the result changes nothing.
func (p pattern) narrow(test string) (narrowed pattern) {
	for _, levels := range p {
		if matches, _ := regexp.MatchString(levels[0], test); matches { // Set has compiled it
			narrowed = append(narrowed, append([]string{exactly(test)}, levels[1:]...))
		}
	}
	return slices.CompactFunc(narrowed, slices.Equal)
}

// exactly returns the regular expression for the name of a function.
func exactly(test string) string { return "^" + test + "$" }
