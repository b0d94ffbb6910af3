package regression

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

func TestAFileIsFoundAndReadBackWithItsNote(t *testing.T) {
	t.Chdir(t.TempDir())
	r := &File{Format: labs.Format, Lab: "queue", Guarantee: "Q1 durable-ack"}
	r.AddFlag("seed", "7")
	r.SetFlag("seeds", "3")
	r.SetFlag("seeds", "4")
	text, err := r.Encode([]string{"a comment\nof two lines"})
	err = errors.Join(err, os.WriteFile("lost.yaml", text, 0o666), NoteHolds("lost.yaml", "today"),
		os.WriteFile("compose.yaml", []byte("services: {}\n"), 0o666))
	if err != nil {
		t.Fatal(err)
	}
	if files, err := Find([]string{"."}); !slices.Equal(files, []string{"lost.yaml"}) {
		t.Errorf("found %v: %v", files, err)
	}
	if r, err = Read("lost.yaml"); err != nil {
		t.Fatal(err)
	}
	flags := maps.Collect(r.Flags())
	if r.ID() != "Q1" || r.Holds != "today" || !maps.Equal(flags, map[string]string{"seed": "7", "seeds": "4"}) {
		t.Errorf("read %+v with the flags %v", r, flags)
	}
}

func TestAResultKeepsItsJSONKeys(t *testing.T) {
	got, err := json.Marshal(Result{Guarantee: "Q1", Verdict: history.Fail, Outcome: BreaksAnew, Took: time.Second})
	const want = `{"file":"","lab":"","promise":"Q1","verdict":"fail","became":"breaks anew","runs":0}`
	if string(got) != want {
		t.Errorf("got %s: %v", got, err)
	}
}

func TestOpenFalseExcusesNoFailure(t *testing.T) {
	for value, open := range map[string]bool{"false": false, "False": false, "no": false, "~": false, "true": true, "no fix": true} {
		r, err := Parse("r.yaml", []byte("format: 1\nlab: queue\nsignature: Q1\nopen: "+value))
		if err != nil || (r.Known("") != nil) != open {
			t.Errorf("open: %s gives %+v, %v", value, r, err)
		}
	}
}

func TestFlagValuesAreConvertedOrRefused(t *testing.T) {
	const start = "format: 1\nlab: &lab queue\nrun: "
	r, err := Parse("r.yaml", []byte(start+`{set: {a: 1, b: "x,y", c: ~}, check: [Q1, "Q2,Q3"], bug: null}`))
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"set": `a=1,"b=x,y",c=`, "check": "Q1,Q2,Q3", "bug": ""}
	if got := maps.Collect(r.Flags()); !maps.Equal(got, want) {
		t.Errorf("got the flags %v, want %v", got, want)
	}
	for _, run := range []string{"{set: [a: 1]}", "{bug: *lab}", "{check: [*lab]}"} {
		if _, err := Parse("r.yaml", []byte(start+run)); err == nil {
			t.Errorf("%s was accepted", run)
		}
	}
}
