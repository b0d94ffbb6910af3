package gotest

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"faultlab/cmd/internal/phrase"
	"faultlab/internal/excerpt"
	"faultlab/labs"
)

// This file derives the signatures of a failed run. As with labs.Run.Signatures, they depend neither on the seed nor on
// line numbers. The name of the top-level test takes the place of a guarantee's id.

// signatureWords is the number of a message's words that a signature keeps.
const signatureWords = 16

// Known lists the failures that open regressions expect of a test.
type Known struct {
	All labs.Known
	// Unprinted is the part of All that excuses a run whatever messages it has printed. It comes from the files that
	// version 1.4.0 saved, and from those with a [Bare] signature.
	Unprinted labs.Known
}

// Bare reports whether a signature is that of a test that has failed without a message.
func Bare(signature string) bool { return strings.HasSuffix(signature, "/error") }

// A symptom is one failure of a run.
type symptom struct {
	test  string // with its subtests
	text  string // the kind of failure, and the gist of its message
	place string // FILE:LINE; may be ""
}

func newSymptom(test, kind, message, place string) symptom {
	return symptom{test, kind + phrase.Colon(excerpt.Gist(message, signatureWords)), place}
}

// signatures returns the distinct signatures of some symptoms. dir is the folder of the test's package.
func signatures(symptoms []symptom, dir string) (all []string) {
	statements, seen := map[string]string{}, map[string]bool{}
	for _, s := range symptoms {
		if _, read := statements[s.place]; !read {
			statements[s.place] = statementAt(dir, s.place)
		}
		signature := s.test + "/" + s.text
		if statement := statements[s.place]; statement != "" {
			signature += ", at " + statement
		}
		if !seen[signature] {
			all = append(all, signature)
		}
		seen[signature] = true
	}
	return all
}

// statementAt returns the line of source at FILE:LINE, or "" if the package has no such line. It tells apart assertions
// with the same message, such as "got 1, want 2". A line that occurs earlier in its function gets a number.
func statementAt(dir, place string) string {
	file, number, _ := strings.Cut(path.Base(place), ":")
	source, err := os.ReadFile(filepath.Join(dir, file))
	lines := strings.Split(string(source), "\n")
	at, _ := strconv.Atoi(number) // 0 for a place without a line
	if err != nil || at < 1 || at > len(lines) {
		return ""
	}
	statement, occurrences := plainLine(lines[at-1]), 0
	for _, line := range slices.Backward(lines[:at]) {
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
