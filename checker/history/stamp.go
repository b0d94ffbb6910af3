package history

import (
	"cmp"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
)

// A stamp is the time of an event as its file gives it.
type stamp struct {
	whole    int64 // in the unit of the file; nanoseconds if the text has a unit
	fraction int32 // billionths of that unit
	form     stampForm
	hasUnit  bool // the text is a date, a time of day or a duration
}

type stampForm uint8

const (
	noStamp     stampForm = iota
	numberStamp           // a number, a duration or a time of day
	dateStamp             // a date and time, as nanoseconds since 1970
	badStamp              // something that is not a time
)

const wantTime = "a time: a number, or text such as 2026-03-01T09:00:00.5Z (--order lines ignores times)"

func (s stamp) known() bool { return s.form == numberStamp || s.form == dateStamp }

func (s stamp) compare(t stamp) int {
	if s.whole != t.whole {
		return cmp.Compare(s.whole, t.whole)
	}
	return cmp.Compare(s.fraction, t.fraction)
}

// since returns s minus t, in the unit of the file.
func (s stamp) since(t stamp) float64 {
	whole := float64(s.whole) - float64(t.whole)
	if math.Abs(whole) < 1<<62 {
		whole = float64(s.whole - t.whole)
	}
	return whole + float64(s.fraction-t.fraction)/1e9
}

// stamp consumes the value of a time field.
func (s *scanner) stamp() (stamp, bool) {
	s.space()
	from := s.i
	if n, ok := s.integer(); ok {
		return stamp{whole: n, form: numberStamp}, true
	}
	s.i, s.err = from, nil
	if s.peek() == '"' {
		text, ok := s.text()
		return parseStamp(string(text)), ok
	}
	text, ok := s.value()
	if string(text) == "null" {
		return stamp{}, ok
	}
	return parseStamp(string(text)), ok
}

// stampOf returns the time that a value of EDN holds.
func stampOf(v Value) stamp {
	switch v.Kind {
	case Nil:
		return stamp{}
	case Int:
		return stamp{whole: v.n, form: numberStamp}
	case Float:
		f, _ := v.Float()
		return parseStamp(strconv.FormatFloat(f, 'f', -1, 64))
	case List: // #object[java.time.Instant 0x1b2c "2026-03-01T09:00:00Z"]
		if v.text == "object" && len(v.list) > 0 {
			return parseStamp(v.list[len(v.list)-1].Text())
		}
	}
	return parseStamp(v.Text())
}

// dateLayouts are the accepted forms of a date. Package time accepts a fraction after the seconds in each of them.
var dateLayouts = [...]string{
	time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07", "2006-01-02T15:04Z07:00",
	time.DateTime, "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05Z0700", "2006-01-02 15:04:05Z07",
	"2006-01-02 15:04:05 Z07:00", "2006-01-02 15:04:05 Z0700", "2006-01-02 15:04:05 -0700 MST", "2006-01-02 15:04:05 UTC",
	"2006/01/02 15:04:05", "20060102T150405Z0700", time.RFC1123, time.RFC1123Z, time.UnixDate, time.ANSIC,
}

// parseStamp reads a number, a date, a time of day or a duration. A date without a zone is in UTC.
func parseStamp(text string) stamp {
	const longest = 100
	text, _, _ = strings.Cut(strings.TrimSpace(text), " m=") // the monotonic reading in Go's Time.String
	if text == "" || len(text) > longest {
		return stamp{form: badStamp}
	}
	if !strings.Contains(text, ":") {
		if s, ok := parseNumberStamp(text); ok {
			return s
		}
		if d, err := time.ParseDuration(text); err == nil {
			return stamp{whole: int64(d), form: numberStamp, hasUnit: true}
		}
	}
	for _, layout := range dateLayouts {
		if t, err := time.Parse(layout, text); err == nil && t.Year() > 1677 && t.Year() < 2262 {
			return stamp{whole: t.UnixNano(), form: dateStamp, hasUnit: true}
		}
	}
	if t, err := time.Parse(time.TimeOnly, text); err == nil {
		return stamp{whole: int64(t.Sub(time.Date(0, 1, 1, 0, 0, 0, 0, time.UTC))), form: numberStamp, hasUnit: true}
	}
	return stamp{form: badStamp}
}

func parseNumberStamp(text string) (stamp, bool) {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return stamp{whole: n, form: numberStamp}, true
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil || !(math.Abs(f) < 1<<63) {
		return stamp{}, false
	}
	exact, _, err := big.ParseFloat(text, 10, 128, big.ToNearestEven) // a float64 rounds a Unix time to 240 ns
	if err != nil {
		return stamp{}, false
	}
	whole, _ := exact.Int64()
	rest, _ := exact.Sub(exact, new(big.Float).SetInt64(whole)).Float64()
	fraction := max(-999_999_999, min(math.Round(rest*1e9), 999_999_999))
	return stamp{whole: whole, fraction: int32(fraction), form: numberStamp}, true
}
