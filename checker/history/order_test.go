package history_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"faultlab/checker/history"
)

// timed writes reads as JSON lines. Each event is "process type time".
func timed(events ...string) string {
	var b strings.Builder
	for _, e := range events {
		part := strings.SplitN(e, " ", 3)
		fmt.Fprintf(&b, `{"process":%s,"type":%q,"f":"read","time":%s}`+"\n", part[0], part[1], part[2])
	}
	return b.String()
}

// readFiles returns the operations of files named a, b and so on, followed by the assumptions; or the error.
func readFiles(t *testing.T, order history.Order, texts ...string) (string, error) {
	var files []history.File
	for i, text := range texts {
		files = append(files, history.File{Name: string(rune('a' + i)), Text: strings.NewReader(text)})
	}
	h, err := history.Collect(history.ReadFiles(files, order))
	got := tell(t, h, err)
	if err == nil && len(h.Ops) > 0 {
		got += "\n" + strings.Join(h.Ops[0].In.(history.Jepsen).Origin.Assumptions(), "\n")
	}
	return got, err
}

func contains(t *testing.T, name, got string, want ...string) {
	t.Helper()
	for _, part := range want {
		if !strings.Contains(got, part) {
			t.Errorf("%s:\n%s\nwant %s", name, got, part)
		}
	}
}

func TestTimesInEveryFormContradictConcatenatedLogs(t *testing.T) {
	for _, form := range []string{
		`%d`, `"%d"`, `1772355600.00%d`, `"1772355600.00000%d"`, `%de-3`, `177235560000000000%d`, `"%dms"`, `"09:00:0%d.5"`,
		`"2026-03-01T09:00:00.%dZ"`, `"2026-03-01T09:00:0%d+01:00"`, `"2026-03-01 09:00:00,00%d"`, `"2026-03-01T09:00:0%d"`,
		`"2026-03-01 09:00:00.%d +0000 UTC m=+0.1"`, `"2026-03-01 09:00:0%d+00"`,
	} {
		at := func(event string, n int) string { return event + " " + fmt.Sprintf(form, n) }
		early, late := timed(at("2 invoke", 1), at("2 ok", 2)), timed(at("1 invoke", 5), at("1 ok", 6))
		if _, err := readFiles(t, history.Checked, early+late); err != nil {
			t.Errorf("%s in order: %v", form, err)
		}
		var place *history.SyntaxError
		if _, err := readFiles(t, history.Checked, late+early); !errors.Is(err, history.ErrOrder) || !errors.As(err, &place) || place.Line < 3 {
			t.Errorf("%s concatenated: %v", form, err)
		}
		for order, first := range map[history.Order]string{history.ByTimes: "2 read", history.ByLines: "1 read"} {
			if got, _ := readFiles(t, order, late+early); !strings.HasPrefix(got, first) {
				t.Errorf("%s in order %d:\n%s", form, order, got)
			}
		}
	}
}

func TestOnlyLargeInversionsContradictTheLines(t *testing.T) {
	for name, c := range map[string]struct {
		text        string
		contradicts bool
	}{
		"threads race to log":       {timed("0 invoke 0", "1 invoke 5000100", "0 ok 5000000", "1 ok 9000000"), false},
		"invocations swap":          {timed("0 invoke 2", "1 invoke 1", "0 ok 3", "1 ok 4"), false},
		"Jepsen stamps early":       {timed("0 invoke 1", "1 invoke 2", "0 ok 90", "0 invoke 3", "1 ok 91", "0 ok 92"), false},
		"logged when they end":      {timed("0 invoke 1", "0 ok 90", "1 invoke 2", "1 ok 91"), true},
		"completions alone":         {timed("0 ok 1", "0 ok 90", "1 ok 40"), true},
		"a second in a long run":    {timed("0 invoke 0", "1 invoke 9e9", "0 ok 8e9", "1 ok 1e13"), true},
		"the nemesis has its clock": {timed("0 invoke 50", `"nemesis" info 1`, "0 ok 60"), false},
		"EDN with instants": {`{:process 0 :type :invoke :time #inst "2026-03-01T09:00:05Z"} {:process 0 :type :ok :time #inst "2026-03-01T09:00:06Z"}
			{:process 1 :type :invoke :time #inst "2026-03-01T09:00:01Z"} {:process 1 :type :ok :time #inst "2026-03-01T09:00:02Z"}`, true},
	} {
		if got, err := readFiles(t, history.Checked, c.text); errors.Is(err, history.ErrOrder) != c.contradicts || !c.contradicts && err != nil {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestFilesMergeByTheirTimes(t *testing.T) {
	ours := func(call, end int) string {
		return fmt.Sprintf(`{"index":0,"client":"c","in":{"f":"read"},"call":%d,"return":%d,"outcome":"ok"}`, call, end)
	}
	const untimed = `{:process 1, :type :ok, :f :read}`
	for name, c := range map[string]struct {
		order       history.Order
		files, want []string
	}{
		"equal times overlap": {files: []string{timed("0 invoke 5", "0 ok 9"), timed("1 invoke 1", "1 ok 5")},
			want: []string{"1 read nil -> ok nil [1,5]\n0 read nil -> ok nil [5,9]", "one clock"}},
		"a rotated log": {files: []string{timed("0 ok 9"), timed("0 invoke 5")}, want: []string{"0 read nil -> ok nil [5,9]"}},
		"each file has process 0": {files: []string{timed("0 invoke 1", "0 ok 8"), timed("0 invoke 2", "0 ok 3")},
			want: []string{"0 of a read nil -> ok nil [1,8]\n0 of b read nil -> ok nil [2,3]", "different client"}},
		"no processes":       {files: []string{timed("null invoke 1", "null ok 8"), timed("null invoke 2", "null ok 3")}, want: []string{"a read", "b read"}},
		"operations":         {files: []string{ours(4, 9), ours(1, 5)}, want: []string{"c of b read nil -> ok nil [1,5]\nc of a"}},
		"an empty file":      {files: []string{"", timed("0 invoke 1")}, want: []string{"a is empty", "line 1 of b"}},
		"no times":           {files: []string{timed("0 ok 1"), "\n" + untimed}, want: []string{"b: line 2, column 1: want a time"}},
		"one after another":  {order: history.ByLines, files: []string{timed("0 ok 1"), untimed}, want: []string{"1 read nil -> ok nil [0,2]", "an EDN keyword"}},
		"operations by line": {order: history.ByLines, files: []string{ours(1, 2)}, want: []string{"--order lines does not apply"}},
		"two kinds":          {files: []string{timed("0 ok 1"), ours(1, 2)}, want: []string{"b: line 1, column 1: want a format like that of a"}},
		"two forms of time":  {files: []string{timed("0 ok 1"), timed(`1 ok "2026-03-01T09:00:00Z"`)}, want: []string{"b: line 1, column 1: want a time in the same form"}},
		"a clock steps back": {order: history.ByTimes, files: []string{timed("0 invoke 5", "0 ok 1")}, want: []string{"line 2, column 1: want a time no earlier"}},
		"not a time":         {files: []string{timed(`0 ok "soon"`)}, want: []string{"line 1, column 1: want a time: a number"}},
		"not a time in EDN":  {files: []string{`{:process 0 :type :ok :time :soon}`}, want: []string{"want a time: a number"}},
	} {
		got, _ := readFiles(t, c.order, c.files...)
		contains(t, name, got, c.want...)
	}
}

func TestTheReaderReportsWhatItSkippedOrAssumed(t *testing.T) {
	const events = `{:process 0 :type :invoke :f :read :index 5}
		{:process :nemesis :type :info :f :start}
		{:process :nemesis :type :info :f :stop}
		{:type :info :value "up"}
		{:process [:a 1] :type :invoke :f :read :index 2}
		{:process 0 :type :invoke :f :read}`
	got, _ := readFiles(t, history.Checked, events)
	contains(t, "indices out of order", got, "line 5, column 3: want an index no lower")
	got, _ = readFiles(t, history.ByLines, events)
	contains(t, "skipped", got, "[a 1] read", "skipped (2 times, first in line 2)", "are skipped (line 4)", "or never (3 times, first in line 1)",
		"events have no times", "reorder events (line 5)", "fits (line 6)")
	if got, _ := readFiles(t, history.Checked, timed("0 invoke 1", "1 invoke 2", "0 ok 3", "1 ok 4")); !strings.HasSuffix(got, "]\n") {
		t.Errorf("a complete history has assumptions:\n%s", got)
	}
	got, _ = readFiles(t, history.Checked, strings.Repeat("; a long header\n", 2000)+`{:process 0 :type :ok :f :read}`)
	contains(t, "after comments", got, "0 read")
}
