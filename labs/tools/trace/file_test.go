package trace

import (
	"bytes"
	"compress/gzip"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
)

func written(t testing.TB, tr *Trace) []byte {
	t.Helper()
	var file bytes.Buffer
	if err := tr.Write(&file); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func plainText(t testing.TB, tr *Trace) string {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(written(t, tr)))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func zipped(text string) io.Reader {
	var file bytes.Buffer
	w, _ := gzip.NewWriterLevel(&file, gzip.NoCompression)
	io.WriteString(w, text)
	w.Close()
	return &file
}

func TestTraceFileRoundTrips(t *testing.T) {
	want := forwarded()
	got, err := Read(bytes.NewReader(written(t, want)), 1)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}
}

func TestAnInvalidTraceFileIsRejected(t *testing.T) {
	text := plainText(t, forwarded())
	for _, tc := range []struct{ old, new, want string }{
		{text, "", "the trace is empty"},
		{`"format":1`, `"format":2`, "line 1: format 2; this version reads format 1"},
		{`"processes"`, `"other"`, `unknown source "other"`},
		{`"events":14`, `"events":15`, "a part is missing"},
		{`"events":14`, `"events":13`, "line 15: there are more events"},
		{`"events":14`, `"events":99999999999`, "the limit is"},
		{`"end_ns":60`, `"end_ns":-1`, "end_ns -1"},
		{`"faults":null`, `"faults":[{"start_ns":5,"end_ns":4}]`, "lasts from"},
		{`["n1","n2"]`, `["n1","n1"]`, "occurs twice"},
		{`{"id":3,`, `{"id":4,`, "line 4: id 4; expected 3"},
		{`{"id":3,`, `{"id":`, "line 4: invalid character"},
		{`"kind":"log"`, `"kind":"joke"`, "unknown kind"},
		{`"at_ns":35`, `"at_ns":3`, "before the previous event"},
		{`"at_ns":35`, `"at_ns":35,"left_ns":61`, "left_ns 61"},
		{`"node":"n2"`, `"node":"n9"`, `node "n9" is not listed`},
		{`"peer":"n2",`, ``, `peer "" is not listed`},
		{`"cause":3`, `"cause":4`, "cause 4 is not an earlier event"},
		{`"cause":3`, `"cause":1`, "must be a send"},
		{`"ref":2`, `"ref":99`, "ref 99"},
		{`"ref":2`, `"ref":3`, "must be an invoke"},
		{`"op":0`, `"op":1`, "op 1 is not among"},
		{`"op":0`, `"op":-1`, "op -1 is not among"},
		{`"type":"ask"`, `"type":"` + strings.Repeat("x", MaxText+1) + `"`, "too long"},
	} {
		_, err := Read(zipped(strings.Replace(text, tc.old, tc.new, 1)), 1)
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%.40s: got %v, want %q", tc.new, err, tc.want)
		}
	}
}

func TestADamagedTraceFileIsRejected(t *testing.T) {
	file := written(t, forwarded())
	for n := range len(file) {
		if _, err := Read(bytes.NewReader(file[:n]), 1); err == nil {
			t.Errorf("the first %d of %d bytes were accepted", n, len(file))
		}
	}
	file[len(file)-5] ^= 1 // in the checksum
	if _, err := Read(bytes.NewReader(file), 1); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("got %v", err)
	}
}

func TestALargeTraceIsShortenedToWhatTheReaderAccepts(t *testing.T) {
	const budget = 1 << 20
	b := NewBuffer()
	for i := range time.Duration(500) {
		carry(b, i, "n1", "n2", `{"type":"big","data":"`+strings.Repeat(`\"`, 1500)+`"}`)
	}
	large := b.Finish(pingSystem, false, &history.History{})
	if _, err := read(bytes.NewReader(written(t, large)), 0, budget); err == nil || !strings.Contains(err.Error(), "too large") {
		t.Errorf("the whole trace: got %v", err)
	}
	if _, err := read(zipped(strings.Repeat(" ", budget/2)), 0, budget); err == nil || !strings.Contains(err.Error(), "too long") {
		t.Errorf("a long line: got %v", err)
	}
	var file bytes.Buffer
	if err := large.write(&file, budget); err != nil {
		t.Fatal(err)
	}
	got, err := read(&file, 0, budget)
	if err != nil {
		t.Fatal(err)
	}
	if len(got.Events) != 1000 || got.Events[0].Type != "big" || len(got.Notes) != 1 || len(large.Notes) != 0 {
		t.Errorf("%d events, the first of type %q; notes %q", len(got.Events), got.Events[0].Type, got.Notes)
	}
}

// FuzzRead checks that a trace that Read accepts can be used without further checks.
func FuzzRead(f *testing.F) {
	text := plainText(f, forwarded())
	f.Add(text)
	f.Add(text[:len(text)/2])
	for _, kind := range allKinds {
		f.Add(strings.Replace(text, `"kind":"log"`, `"kind":"`+string(kind)+`"`, 1))
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := Read(zipped(text), 1)
		if err != nil {
			return
		}
		got.Bands()
		for i, e := range got.Events {
			if got.Event(e.ID) != &got.Events[i] || e.Cause >= e.ID || int(e.Ref) > len(got.Events) || e.Op < NoOp || e.Op > 0 {
				t.Fatalf("accepted %+v", e)
			}
		}
		if _, err := Read(bytes.NewReader(written(t, got)), 1); err != nil {
			t.Fatalf("it cannot be read a second time: %v", err)
		}
	})
}
