package gotest

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"faultlab/cmd/internal/phrase"
	"faultlab/internal/excerpt"
)

// This file derives the signatures of a failed run. As with labs.Run.Signatures, they depend neither on the seed nor on
// line numbers. The name of the top-level test takes the place of a guarantee's id.

// signatureWords is the number of a message's words that a signature keeps.
const signatureWords = 16

// A symptom is one failure of a run.
type symptom struct {
	test  string   // with its subtests
	text  string   // the kind of failure, and the gist of its message
	place string   // FILE:LINE; may be ""
	calls []string // see message; they replace the place
}

func newSymptom(test, kind, message, place string) symptom {
	return symptom{test: test, text: kind + phrase.Colon(excerpt.Gist(message, signatureWords)), place: place}
}

// signatures returns the distinct signatures of some symptoms. dir is the folder of the test's package.
func signatures(symptoms []symptom, dir string) (all []string) {
	statements, seen := map[string]string{}, map[string]bool{}
	for _, s := range symptoms {
		key := fmt.Sprint(s.place, s.calls)
		if _, read := statements[key]; !read {
			statements[key] = cmp.Or(describeCalls(dir, s.calls), statementAt(dir, s.place))
		}
		signature := s.test + "/" + s.text
		if statement := statements[key]; statement != "" {
			signature += ", at " + statement
		}
		if !seen[signature] {
			all = append(all, signature)
		}
		seen[signature] = true
	}
	return all
}

// describeCalls returns the statements of some calls, each after the head of its block, such as its condition. A call
// outside the package has only its FILE:LINE.
func describeCalls(dir string, calls []string) string {
	indent := func(line string) int { return len(line) - len(strings.TrimLeft(line, " \t")) }
	var all []string
	for _, place := range calls {
		text, lines := cmp.Or(statementAt(dir, place), path.Base(place)), sourceUpTo(dir, place)
		for _, line := range slices.Backward(lines) {
			if strings.TrimSpace(line) != "" && indent(line) < indent(lines[len(lines)-1]) {
				if indent(line) > 0 { // the head of a function says nothing about the failure
					text = plainLine(line) + " " + text
				}
				break
			}
		}
		all = append(all, text)
	}
	return strings.Join(all, ", from ")
}

// sourceUpTo returns the lines of a package's file up to FILE:LINE, or nil if the package has no such line.
func sourceUpTo(dir, place string) []string {
	file, number, _ := strings.Cut(path.Base(place), ":")
	source, err := os.ReadFile(filepath.Join(dir, file))
	lines := strings.Split(string(source), "\n")
	at, _ := strconv.Atoi(number) // 0 for a place without a line
	if err != nil || at < 1 || at > len(lines) {
		return nil
	}
	return lines[:at]
}

// statementAt returns the line of source at FILE:LINE, or "" if the package has no such line. It tells apart assertions
// with the same message, such as "got 1, want 2". A line that occurs earlier in its function gets a number.
func statementAt(dir, place string) string {
	lines := sourceUpTo(dir, place)
	if lines == nil {
		return ""
	}
	statement, occurrences := plainLine(lines[len(lines)-1]), 0
	for _, line := range slices.Backward(lines) {
		if plainLine(line) == statement {
			occurrences++
		}
		if strings.HasPrefix(line, "func ") {
			break
		}
	}
	if occurrences > 1 {
		return fmt.Sprintf("%s #%d", statement, occurrences)
	}
	return statement
}

// plainLine returns a line of source without its indentation and its comment.
func plainLine(line string) string {
	if code, _, found := strings.CutLast(line, " //"); found && strings.Count(code, `"`)%2 == 0 {
		line = code
	}
	return oneLine(line)
}
