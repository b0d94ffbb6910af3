package gotest

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"faultlab/internal/excerpt"
)

// This file finds the message of a test that prints its failure, and then calls Fail or FailNow. Progress and logs may
// precede the message, and a stack or the name of a file may follow it. In doubt a signature gets several lines, because
// a signature without the message would let an open regression excuse other bugs.

var (
	fatalLabel = regexp.MustCompile(`\bFATAL\b|(?i)\bfatal( error)?:`)
	// errorLabel may follow a time or a position. Logs have such labels too.
	errorLabel = regexp.MustCompile(`^(\S*\d\S*\s+)*\W*(FAIL|(?i:fail(ed|ure)?|error|assert\w*( failed)?):)`)
	// stackLine matches a position or the heading of a stack. In Go's own stacks, a callLine precedes each position.
	stackLine = regexp.MustCompile(`^\s*(at )?(\S+ )?\(?\S+\.(go|s):\d+\)?( \+0x\w+| \S+[./]\S+)?$|` +
		`^goroutine \d+ .*\]( \{.*\})?:$|(?i)^\W*(call |goroutine )?(stack ?(trace)?|traceback|backtrace)\W*$`)
	callLine = regexp.MustCompile(`^\s*([\w/-]+\.[^\s(]*(\(\*\S+\)\.[^\s(]+)?|panic)(\([^()]*\))?$|^created by `)
	// sequel matches a line that may only add to the previous one: progress, a file's name, or a value of a comparison.
	sequel = regexp.MustCompile(`\.\.\.$|(\B/\S+|\.(html|log|txt|json))\W*$|(?i)^\s*(exp|expected|want|got|actual):`)
	// verdictLine matches a line that reports a failure without its cause.
	verdictLine = regexp.MustCompile(`(?i)^\W*(fatal:\W*)?(test )?fail(ed|ure)?\W*$`)
	// failLabel starts a message that is no log.
	failLabel = regexp.MustCompile(`^\W*FAIL`)

	position   = regexp.MustCompile(`([\w.-]+\.go:\d+):`)
	colour     = regexp.MustCompile(`\x1b\[[0-9;]*m`)
	structured = regexp.MustCompile(`\bmsg(?:=|":)"([^"]*)"`) // the message of package slog
)

// A printedLine is a line of output that may belong to a message.
type printedLine struct {
	text, gist string
	indent     int
	afterStack bool
}

// printedLines returns the last lines that have words or a position, and are no part of a stack.
func printedLines(output []string) (lines []printedLine) {
	const most = 1000
	inStack := false
	for i := len(output) - 1; i >= 0 && len(lines) < most; i-- {
		text := strings.TrimRight(colour.ReplaceAllString(output[i], ""), " \t\r")
		fatal := fatalLabel.MatchString(text)
		inStack = !fatal && (stackLine.MatchString(text) || inStack && callLine.MatchString(text))
		if inStack {
			if len(lines) > 0 {
				lines[len(lines)-1].afterStack = true
			}
			continue
		}
		words := fatalLabel.ReplaceAllString(text, "")
		if match := structured.FindStringSubmatch(text); match != nil {
			words = match[1]
		}
		l := printedLine{text: text, gist: excerpt.Gist(words, signatureWords)}
		l.indent = len(text) - len(strings.TrimLeft(text, " \t"))
		if fatal || position.MatchString(text) || l.gist != "" {
			lines = append(lines, l)
		}
	}
	slices.Reverse(lines)
	return lines
}

// printedMessage returns the message at the end of some output. It has no lines if there is none.
func printedMessage(test string, output []string) message {
	const mostLines = 5
	all := printedLines(output)
	lines := fatalLines(all)
	m := message{test: test, printed: true, guessed: lines == nil}
	if m.guessed && len(all) > 0 {
		lines = finalLines(all)
		m.guessed = !slices.ContainsFunc(lines, func(l printedLine) bool { return failLabel.MatchString(l.text) })
		hasCause := func(l printedLine) bool { return !strings.HasSuffix(l.text, "...") && !verdictLine.MatchString(l.text) }
		if !slices.ContainsFunc(lines, hasCause) {
			return m // they only report progress or the verdict
		}
	}
	var gists []string
	for _, l := range lines[:min(len(lines), mostLines)] {
		m.lines = append(m.lines, l.text)
		if !slices.Contains(gists, l.gist) {
			gists = append(gists, l.gist)
		}
	}
	m.gist = strings.Join(strings.Fields(strings.Join(gists, " ")), " ")
	if match := position.FindStringSubmatch(m.text()); match != nil {
		m.place = match[1]
	}
	return m
}

// fatalLines returns the last line with a label such as "Fatal:" and a cause, and the lines that continue it. It returns
// nil if there is no such line, or if a line with the label "FAIL" and a cause follows it.
func fatalLines(all []printedLine) []printedLine {
	for i, first := range slices.Backward(all) {
		if verdictLine.MatchString(first.text) {
			continue
		}
		if !fatalLabel.MatchString(first.text) {
			if failLabel.MatchString(first.text) {
				return nil
			}
			continue
		}
		end := i + 1
		for end < len(all) && !all[end].afterStack && (all[end].indent > first.indent || all[end-1].gist == "") {
			end++
		}
		return all[i:end]
	}
	return nil
}

// finalLines returns the last line, after the lines that it may only continue: the one before a stack, a file's name or a
// verdict, the heading of an indented line, and a recent line with a label such as "FAIL".
func finalLines(all []printedLine) []printedLine {
	const mostSequels, recent = 3, 10
	start := len(all) - 1
	continues := func(l printedLine) bool {
		adds := l.afterStack || sequel.MatchString(l.text)
		return verdictLine.MatchString(l.text) || adds && !errorLabel.MatchString(l.text)
	}
	for start > max(0, len(all)-1-mostSequels) && continues(all[start]) {
		start--
	}
	first := all[start]
	if errorLabel.MatchString(first.text) {
		return all[start:]
	}
	for _, l := range slices.Backward(all[max(0, start-recent):start]) {
		if l.indent < first.indent || errorLabel.MatchString(l.text) {
			return append([]printedLine{l}, all[start:]...)
		}
	}
	return all[start:]
}

// logCall matches a statement that logs a message, and does not fail its test.
var logCall = regexp.MustCompile(`\.Logf?\(`)

// addFailure records the message with which a test has just failed. calls are as in [gosim.FailureMark].
func (t *transcript) addFailure(test string, calls []string) {
	m := t.failureMessage(test)
	var outermost string
	if len(calls) > 0 {
		outermost = calls[len(calls)-1]
	}
	if previous, hasError := t.failedAt[test]; hasError && m.guessed {
		if previous == outermost {
			return // one assertion may call Error and then FailNow
		}
		m = message{test: test, printed: true, guessed: true} // the output after an error is likely to be a log
	}
	if !m.printed {
		t.failedAt[test] = outermost
	}
	// The place of an error is one of the calls. Any other message is a log, perhaps from a logger in another package.
	isError := slices.ContainsFunc(calls, func(call string) bool { return path.Base(call) == path.Base(m.place) })
	if m.guessed || m.isEmpty() || !m.printed && !isError {
		m.calls = calls
	}
	t.errors = append(t.errors, m)
}

// failureMessage returns the message with which a test has just failed. It has no lines if there is none. The last
// message of package testing is the error, unless the test has only logged it, and has printed the failure.
func (t *transcript) failureMessage(test string) message {
	m, logged := t.last[test]
	delete(t.last, test)
	output := t.printed[t.reported:]
	t.reported = len(t.printed)
	if !logged {
		return printedMessage(test, output)
	}
	var p message
	if t.isLog(m.place) {
		p = printedMessage(test, output)
	}
	if p.lines == nil || p.guessed {
		p = printedMessage(test, output[max(0, len(output)-(len(t.printed)-m.after)):])
	}
	// Another goroutine may print between the message of Error and the failure.
	if p.lines != nil && (t.isLog(m.place) || !p.guessed) {
		return p
	}
	return m
}

// isLog reports whether the source at FILE:LINE calls Log or Logf.
func (t *transcript) isLog(place string) bool {
	if _, read := t.logs[place]; !read {
		t.logs[place] = logCall.MatchString(statementAt(t.dir, place))
	}
	return t.logs[place]
}

// lastWords returns the message before an exit: the last line, or the message before a final stack.
func (t *transcript) lastWords() string {
	last, lines := t.lastOutput(), printedLines(t.printed[t.reported:])
	if len(lines) > 0 && (stackLine.MatchString(last) || lines[len(lines)-1].afterStack) {
		return printedMessage("", t.printed[t.reported:]).gist
	}
	return last
}
