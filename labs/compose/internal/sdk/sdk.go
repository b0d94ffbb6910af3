// Package sdk reads the JSON lines that the SDKs of Antithesis write, and turns their assertions into guarantees.
package sdk

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"faultlab/internal/text"
	"faultlab/internal/warning"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// The environment variables through which an SDK or a script finds its output.
const (
	LocalOutput = "ANTITHESIS_SDK_LOCAL_OUTPUT" // a file
	OutputDir   = "ANTITHESIS_OUTPUT_DIR"       // a folder, in which scripts append to OutputFile
	OutputFile  = "sdk.jsonl"
	StopFaults  = "ANTITHESIS_STOP_FAULTS" // a program that takes a number of seconds
)

// VendorLibrary is a file to which the SDKs send their output in place of LocalOutput, if it exists. Outside the vendor's
// platform it is a stub.
const VendorLibrary = "/usr/lib/libvoidstar.so"

// A Kind says what an assertion demands.
type Kind string

// The kinds of assertions, by the names of the SDK's functions.
const (
	Always              Kind = "Always"              // it is reached, and never false
	AlwaysOrUnreachable Kind = "AlwaysOrUnreachable" // it is never false
	Sometimes           Kind = "Sometimes"           // it is true at least once
	Reachable           Kind = "Reachable"           // it is reached at least once
	Unreachable         Kind = "Unreachable"         // it is never reached
	Eventually          Kind = "Eventually"          // it is true after the load; only a [Check] has this kind
	Final               Kind = "Final"               // it is true at the end of the run; only a [Check] has this kind
)

// An Assertion is the event that a program has declared or evaluated an assertion.
type Assertion struct {
	Kind      Kind   `json:"kind"`
	Key       string `json:"key,omitempty"` // the SDK's id, if it differs from Message
	Message   string `json:"message"`
	Hit       bool   `json:"hit"` // false for a declaration, which instrumented programs make at their start
	Condition bool   `json:"condition"`
	Location  string `json:"location,omitempty"` // as in "main.go:12 (main.serve)"
	Details   string `json:"details,omitempty"`  // JSON, cut at maxDetails
}

// Violated reports whether the event violates its assertion.
func (a Assertion) Violated() bool {
	mustHold := a.Kind == Always || a.Kind == AlwaysOrUnreachable || a.Kind == Final
	return a.Hit && (a.Kind == Unreachable || mustHold && !a.Condition)
}

// Satisfied reports whether the event satisfies an assertion of the kind Sometimes or Reachable.
func (a Assertion) Satisfied() bool {
	return a.Hit && (a.Kind == Reachable || a.Kind == Sometimes && a.Condition)
}

// LogLine returns the line that the service's log gets, or "" for an event that is neither violated nor satisfied.
func (a Assertion) LogLine() string {
	switch {
	case a.Violated():
		return "lab: assertion violated: " + a.Message
	case a.Satisfied():
		return nemesis.AssertionReached + a.Message
	}
	return ""
}

// Describe presents the event in a trace.
func (a Assertion) Describe() nodes.Description {
	result := "is declared"
	switch {
	case a.Violated():
		result = strings.TrimSpace("is violated " + a.Details)
	case a.Hit && a.Kind == Sometimes && !a.Condition:
		result = "does not hold yet"
	case a.Hit:
		result = "holds"
	}
	return nodes.Description{Type: "assertion", Text: fmt.Sprintf("%q %s", a.Message, result), Routine: !a.Violated()}
}

// Unreadable is the event recorded for SDK output that lab could not read and that may have reported a violated
// assertion.
type Unreadable struct {
	Why string `json:"why"`
}

// Warning describes the event as a phrase that follows the name of the service.
func (u Unreadable) Warning() string { return u.Why }

// WarningKind returns warning.Information, because the event already makes the guarantee H1 unknown.
func (Unreadable) WarningKind() warning.Kind { return warning.Information }

// Events returns a value of each type of event.
func Events() []any { return []any{Assertion{}, Unreadable{}} }

// SetupComplete is the signal that the system is ready for test commands and faults.
type SetupComplete struct{}

// Quiet is a request for a time without faults.
type Quiet struct{ For time.Duration }

// StopFaultsScript returns the shell script for StopFaults, which appends its request to a file.
func StopFaultsScript(file string) string {
	return `#!/bin/sh
case $1 in
'' | . | *[!0-9.]* | *.*.*) echo "usage: $0 SECONDS" >&2; exit 2 ;;
esac
echo "{\"lab_stop_faults\": \"$1\"}" >>` + file + "\n"
}

// Limits of the texts of an Assertion, in bytes.
const (
	maxMessage = 500
	maxDetails = 4000
)

// platformCheck is an assertion about the vendor's platform. From 0.8.0 on, the Go SDK violates it in every program that is
// built without cgo.
const platformCheck = "Go application under test compiled with CGO enabled"

type message struct {
	Assert *rawAssertion            `json:"antithesis_assert"`
	Setup  *struct{ Status string } `json:"antithesis_setup"`
	Quiet  string                   `json:"lab_stop_faults"`
}

type rawAssertion struct {
	ID, Message string
	AssertType  string `json:"assert_type"`
	DisplayType string `json:"display_type"`
	MustHit     *bool  `json:"must_hit"`
	Hit         *bool
	Condition   *bool
	Location    struct {
		Class, Function, File string
		Line                  json.Number `json:"begin_line"`
	}
	Details json.RawMessage
}

// stringOrNonNumber matches a JSON string, or a float that Python writes although JSON has no such value.
var stringOrNonNumber = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|NaN|-?Infinity`)

// Parse returns the messages of one line: each is an Assertion, Unreadable, SetupComplete or Quiet. It ignores the other
// output of an SDK, such as guidance and custom events.
func Parse(line []byte) (messages []any) {
	line = bytes.Trim(text.Decode(line), "\x00 \t\r")
	if bytes.Contains(line, []byte("NaN")) || bytes.Contains(line, []byte("Infinity")) {
		line = stringOrNonNumber.ReplaceAllFunc(line, func(token []byte) []byte {
			if token[0] == '"' {
				return token
			}
			return []byte(`"` + string(token) + `"`)
		})
	}
	for d := json.NewDecoder(bytes.NewReader(line)); d.InputOffset() < int64(len(line)); {
		rest := line[d.InputOffset():]
		var m message
		if err := d.Decode(&m); err != nil {
			if bytes.Contains(rest, []byte("antithesis_assert")) || bytes.Contains(rest, []byte("assert_type")) {
				messages = append(messages, unreadable(rest, "is not valid JSON of an assertion"))
			}
			return messages
		}
		switch {
		case m.Assert != nil && m.Assert.ID != platformCheck:
			if a, why := m.Assert.assertion(); why == "" {
				messages = append(messages, a)
			} else {
				messages = append(messages, unreadable(rest, why))
			}
		case m.Setup != nil && m.Setup.Status == "complete":
			messages = append(messages, SetupComplete{})
		case m.Quiet != "":
			if d, err := time.ParseDuration(m.Quiet + "s"); err == nil && d > 0 {
				messages = append(messages, Quiet{d})
			}
		}
	}
	return messages
}

func unreadable(line []byte, why string) Unreadable {
	return Unreadable{fmt.Sprintf("wrote a line of SDK output that %s: %q", why, cut(string(line), 120))}
}

// assertion converts r to an Assertion. On failure, the second result is a reason that completes the sentence "the line
// ...".
func (r *rawAssertion) assertion() (a Assertion, why string) {
	display := Kind(r.DisplayType)
	mustHit := display != AlwaysOrUnreachable && display != Unreachable
	if r.MustHit != nil {
		mustHit = *r.MustHit
	}
	switch kind := strings.ToLower(r.AssertType); {
	case kind == "always" && mustHit:
		a.Kind = Always
	case kind == "always":
		a.Kind = AlwaysOrUnreachable
	case kind == "sometimes":
		a.Kind = Sometimes
	case kind == "reachability" && mustHit:
		a.Kind = Reachable
	case kind == "reachability":
		a.Kind = Unreachable
	default:
		return a, fmt.Sprintf("has the unknown assert_type %.40q", r.AssertType)
	}
	a.Hit, a.Condition = r.Hit == nil || *r.Hit, r.Condition != nil && *r.Condition
	switch a.Message = cut(cmp.Or(r.Message, r.ID), maxMessage); {
	case a.Message == "":
		return a, "has no id and no message"
	case a.Hit && r.Condition == nil && a.Kind != Reachable && a.Kind != Unreachable:
		return a, "has no condition"
	}
	if key := cut(r.ID, maxMessage); key != a.Message {
		a.Key = key
	}
	a.Location = cut(r.location(), maxMessage)
	var details bytes.Buffer
	if json.Compact(&details, r.Details) == nil && details.String() != "null" && details.String() != "{}" {
		a.Details = cut(details.String(), maxDetails)
	}
	return a, ""
}

func (r *rawAssertion) location() string {
	l := r.Location
	place, function := l.File, l.Function
	if place != "" && l.Line != "" && l.Line != "0" {
		place += ":" + string(l.Line)
	}
	if l.Class != "" && function != "" {
		function = l.Class + "." + function
	}
	if place == "" || function == "" {
		return place + function
	}
	return place + " (" + function + ")"
}

// cut returns text as one line of valid UTF-8 without control characters, with at most limit bytes before an ellipsis.
func cut(text string, limit int) string {
	if len(text) > limit {
		for limit > 0 && !utf8.RuneStart(text[limit]) {
			limit--
		}
		text = text[:limit] + "..."
	}
	breaks := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, "?"), breaks), " ")
}
