package serve

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

// many writes summaries of that many runs, 1000 in a set, of which one in 20 failed.
func many(t testing.TB, dir string, runs int) {
	for at := 0; at < runs; at += 1000 {
		s := labs.Set{Format: 1, Lab: "register", On: "sim", Nemesis: "all", Nodes: 3, Seed: uint64(at), Seeds: 1000, Verdict: history.Fail,
			Guarantees: []labs.Count{{ID: "R1", Name: "keeps", Statement: "The number is never less than one that was acknowledged or read.", Pass: 950, Fail: 50}}}
		for i := range 1000 {
			l := labs.Line{Seed: uint64(at + i), Verdict: history.Pass, Operations: labs.Operations{Asked: 6000, OK: 5990, Unknown: 10}}
			if i%20 == 7 {
				l.Verdict = history.Fail
				l.Findings = []labs.Finding{{ID: "R1", Name: "keeps", Verdict: history.Fail, Reason: fmt.Sprintf("operation %d (client c%d, %d.%03d s) read %d, which is less than what operation %d had been told", at/7+i, i%6, i%60, i, i, i/2)}}
			}
			s.Runs = append(s.Runs, l)
		}
		began := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(at) * time.Second)
		write(t, filepath.Join(dir, "register", fmt.Sprintf("%s-%d-to-%d", began.Format("20060102T150405Z"), at, at+999), "summary.json"), s)
	}
}

func TestPagesOfManyRunsAreShort(t *testing.T) {
	dir := t.TempDir()
	many(t, dir, 60_000)
	web := served(t, Options{Store: dir})
	waitUntil(t, web.URL, "60,000")
	for path, parts := range map[string][]string{
		"/?verdict=fail&from=50": {"3,000", "51 to 100 of 3,000", "from=100"},
		"/?q=59907":              {"operation "},
		"/sets":                  {"1 to 50 of 60", "?from=50"},
		"/sets?from=50":          {"51 to 60 of 60", "?from=0"},
	} {
		_, page := get(t, web.URL+path)
		has(t, path, page, parts...)
		if len(page) > 60_000 {
			t.Errorf("%s has %d bytes", path, len(page))
		}
	}
}

// What a page of 100,000 runs takes from the server: each time another search, and after that one of a store just opened.
func BenchmarkSearchOf100000Runs(b *testing.B) {
	dir := b.TempDir()
	many(b, dir, 100_000)
	web := served(b, Options{Store: dir})
	for reading := "The store is being read"; reading != ""; { // once
		if _, page := get(b, web.URL); !strings.Contains(page, reading) {
			reading = ""
		}
	}
	searches := []string{"/", "/?q=c3+less", "/?verdict=fail&from=4000", "/?q=99907", "/?q=nowhere", "/?lab=register&verdict=pass&from=90000"}
	i := 0
	for b.Loop() {
		if status, _ := get(b, web.URL+searches[i%len(searches)]); status != 200 {
			b.Fatal(status)
		}
		i++
	}
}

// What it takes to open a store of 100,000 runs.
func BenchmarkOpening100000Runs(b *testing.B) {
	dir := b.TempDir()
	many(b, dir, 100_000)
	for b.Loop() {
		web := served(b, Options{Store: dir})
		for {
			if _, page := get(b, web.URL); !strings.Contains(page, "The store is being read") {
				break
			}
		}
	}
}
