package history_test

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"

	"faultlab/checker/history"
)

// Whatever stands where a large file is cut to be read by all processors, it is read as one processor reads it.
func TestLargeFileParsesIdenticallyOnAnyNumberOfCPUs(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	event := func(i int, value string) string {
		return fmt.Sprintf("{:type %s, :f :w, :value %s, :process %d, :time %d}", []string{":invoke", ":ok"}[i%2], value, i/2%7, i)
	}
	lines := func(value string) func(int) string {
		return func(i int) string { return event(i, value) + "\n" }
	}
	for name, test := range map[string]struct {
		line  func(i int) string
		begin string
		end   string
		err   error
	}{
		"an event a line":            {line: lines("[1 2 3]")},
		"several lines an event":     {line: lines("[[:a\n1]\n\n[:b\n2]]")},
		"texts with line ends":       {line: lines("\"}\n{\n\"")},
		"comments":                   {line: func(i int) string { return "; {\n" + event(i, "1") + ";\"\n" }},
		"what is not to be read":     {line: func(i int) string { return "#_\n{:a\n1}" + event(i, "1") + "#_\n\n#_ 1 2\n" }},
		"tags on lines of their own": {line: func(i int) string { return "#jepsen.history.Op\n" + event(i, "#a\n{}") }},
		"a vector":                   {line: lines("1"), begin: "\n[", end: "]"},
		"a list that does not end":   {line: lines("1"), begin: "("},
		"one line":                   {line: func(i int) string { return event(i, "[1 2]") }},
		"lines as Windows has them":  {line: func(i int) string { return event(i, "1") + "\r\n" }},
		"no end":                     {line: lines("1"), end: event(0, "[")},
		"a mistake in one line": {line: func(i int) string {
			if i == 30_000 {
				return event(i, "1 :value") + "\n"
			}
			return event(i, "1") + "\n"
		}},
		"a file that breaks off": {line: lines("1"), end: "{:type :", err: errors.New("the disk is gone")},
	} {
		t.Run(name, func(t *testing.T) {
			var b strings.Builder
			b.WriteString(test.begin)
			for i := 0; b.Len() < 5<<19; i++ {
				b.WriteString(test.line(i))
			}
			b.WriteString(test.end)
			read := func(processors int) (ops []history.Op, err error) {
				runtime.GOMAXPROCS(processors)
				var r io.Reader = strings.NewReader(b.String())
				if test.err != nil {
					r = io.MultiReader(r, iotest.ErrReader(test.err))
				}
				for op, e := range history.JepsenEDN(r) {
					if err = e; e == nil {
						ops = append(ops, op)
					}
				}
				return ops, err
			}
			want, wantErr := read(1)
			got, err := read(3)
			if len(want) < 1000 && wantErr == nil {
				t.Fatalf("one processor read %d operations", len(want))
			}
			if !reflect.DeepEqual(wantErr, err) {
				t.Errorf("three processors say %v, one %v", err, wantErr)
			}
			if !reflect.DeepEqual(want, got) {
				t.Errorf("three processors read %d operations, or other ones than the %d that one read", len(got), len(want))
			}
		})
	}
}
