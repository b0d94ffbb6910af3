// Package secret keeps the values of environment variables out of the texts that lab prints or saves. Each value is
// replaced by ${NAME}.
package secret

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"faultlab/internal/excerpt"
)

const (
	// Shorter values, such as "1", are hidden only in command lines, because they would occur all over a log.
	minInText = 4
	// Shorter values are hidden only as whole words, so that "sync" leaves "fsync" alone.
	minInWord = 6
)

// Values are the values to hide, the longest first. The zero value hides nothing.
type Values []value

type value struct{ name, text string }

// A Holder is a system under test whose programs get values from the environment.
type Holder interface{ Secrets() Values }

// Of returns the values of a [Holder], and nil for anything else.
func Of(holder any) Values {
	if h, is := holder.(Holder); is {
		return h.Secrets()
	}
	return nil
}

// New returns the Values of some variables. They include each value in quoted form, and the longer words into which a
// shell would split it. They also include those words without outer punctuation, which the signature of a failure drops.
func New(variables map[string]string) (all Values) {
	splits := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`"'\`, r) }
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		text := strings.TrimSpace(variables[name])
		if text == "" {
			continue
		}
		quoted := strconv.QuoteToASCII(text)
		words := strings.FieldsFunc(text, splits)
		forms := []string{text, quoted[1 : len(quoted)-1]}
		for _, form := range append(words, strings.Join(words, "")) {
			for _, word := range []string{form, excerpt.Gist(form, 1)} {
				if len(word) >= minInWord {
					forms = append(forms, word)
				}
			}
		}
		for _, form := range slices.Compact(slices.Sorted(slices.Values(forms))) {
			all = append(all, value{name, form})
		}
	}
	slices.SortStableFunc(all, func(a, b value) int { return cmp.Compare(len(b.text), len(a.text)) })
	return all
}

// Hide returns a text without the values.
func (all Values) Hide(text string) string { return all.hide(text, minInText) }

// Lines returns a copy of some lines without the values.
func (all Values) Lines(lines []string) []string {
	lines = slices.Clone(lines)
	for i, line := range lines {
		lines[i] = all.Hide(line)
	}
	return lines
}

// Command returns the words of a command as one line, without the values.
func (all Values) Command(words []string) string { return all.hide(strings.Join(words, " "), 1) }

// hide replaces the values that have at least shortest bytes.
func (all Values) hide(text string, shortest int) string {
	occurs := func(v value) bool { return strings.Contains(text, v.text[:min(len(v.text), minInText)]) }
	if !slices.ContainsFunc(all, occurs) {
		return text
	}
	var hidden strings.Builder
	for at := 0; at < len(text); {
		var found value
		length := 0
		for _, v := range all {
			if n := v.lengthAt(text, at); n >= shortest && n > length {
				found, length = v, n
			}
		}
		if length > 0 {
			hidden.WriteString("${" + found.name + "}")
		} else {
			hidden.WriteByte(text[at])
		}
		at += max(length, 1)
	}
	return hidden.String()
}

// lengthAt returns the length of the value at an offset of a text, or 0. The start of a value counts if the text was cut
// there.
func (v value) lengthAt(text string, at int) int {
	n := 0
	for n < len(v.text) && at+n < len(text) && text[at+n] == v.text[n] {
		n++
	}
	rest := text[at+n:]
	if n < len(v.text) {
		rest = strings.TrimPrefix(rest, `"`)
		if n >= minInText && (strings.HasPrefix(rest, "...") || strings.HasPrefix(rest, "…")) {
			return n
		}
		return 0
	}
	isWord := func(b byte) bool { return unicode.IsLetter(rune(b)) || unicode.IsDigit(rune(b)) }
	inWord := at > 0 && isWord(text[at-1]) || rest != "" && isWord(rest[0])
	if inWord && n < minInWord {
		return 0
	}
	return n
}

// Error returns an error whose message lacks the values. Callers may print any error of its chain, so Error also changes
// the exported texts of those errors.
func (all Values) Error(err error) error {
	if err == nil || len(all) == 0 {
		return err
	}
	all.hideInChain(err)
	if text := all.Hide(err.Error()); text != err.Error() {
		return &hiddenError{text, err}
	}
	return err
}

func (all Values) hideInChain(err error) {
	if pointer := reflect.ValueOf(err); pointer.Kind() == reflect.Pointer && pointer.Elem().Kind() == reflect.Struct {
		for _, field := range pointer.Elem().Fields() {
			if !field.CanSet() {
				continue
			}
			// Parallel runs may share an error, so a field without a value is not written.
			switch text := field.Addr().Interface().(type) {
			case *string:
				if hidden := all.Hide(*text); hidden != *text {
					*text = hidden
				}
			case *[]string:
				if hidden := all.Lines(*text); !slices.Equal(hidden, *text) {
					*text = hidden
				}
			}
		}
	}
	switch wrapper := err.(type) {
	case interface{ Unwrap() error }:
		all.hideInChain(wrapper.Unwrap())
	case interface{ Unwrap() []error }:
		for _, inner := range wrapper.Unwrap() {
			all.hideInChain(inner)
		}
	}
}

// A hiddenError replaces the message of an error.
type hiddenError struct {
	text string
	err  error
}

func (e *hiddenError) Error() string { return e.text }

func (e *hiddenError) Unwrap() error { return e.err }
