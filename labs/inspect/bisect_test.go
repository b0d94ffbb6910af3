package inspect

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"
)

func TestBisectSkipsMomentsWithoutAnAnswer(t *testing.T) {
	const ms = time.Millisecond
	for _, test := range []struct {
		answers       string // one for each second; "-" and "=" are outages, "~" is a hang, and "!" an error
		before, after time.Duration
		err           error
	}{
		{"aaabbccc", 2999, 3000, nil},
		{"aa----ab", 6999, 7000, nil},
		{"ab----bb", 999, 1000, nil},
		{"aa----bb", 1999, 6000, nil},
		{"a----ab--b", 5999, 6000, nil},
		{"--abcccc", 2999, 3000, nil},
		{"aaaaab--", 4999, 5000, nil},
		{"--aa-aa-", 2000, 6999, ErrNoChange},
		{"aaaa", 0, 3999, ErrNoChange},
		{"--------", 0, 7999, ErrNoChange},
		{"---=====", 2999, 3000, nil},
		{"aa~~~~ab", 6999, 7000, nil},
		{"~~~~", 0, 0, ErrTimeout},
		{"a!!b", 0, 0, io.EOF},
	} {
		replays, end := 0, time.Duration(len(test.answers))*time.Second-ms
		before, after, err := Bisect(0, end, ms, func(at time.Duration) (string, bool, error) {
			replays++
			answer := string(test.answers[at/time.Second])
			return answer, strings.Contains("-=~", answer), map[string]error{"~": ErrTimeout, "!": io.EOF}[answer]
		})
		if before.At != test.before*ms || after.At != test.after*ms || !errors.Is(err, test.err) || replays > 50 {
			t.Errorf("%s: got %v, %v and error %v after %d replays", test.answers, before, after, err, replays)
		}
	}
}
