package serve

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/labs"
	"faultlab/labs/internal/browsertest"
	"faultlab/nodes/cluster/sim"
)

func TestPagesInABrowser(t *testing.T) {
	b := browsertest.Start(t)
	dir := store(t)
	web := served(t, Options{
		Store: dir, Begin: func(context.Context, []string, io.Writer) error { return nil },
		Places: []Place{{Name: "sim", Start: simulated, Kind: (*sim.Cluster)(nil)}},
		Save: func(run *labs.Run, lab labs.Lab) (string, error) {
			return run.Save(filepath.Join(dir, "register", "20260106T000000Z-5"), labs.Origin{}, lab.System, nil)
		},
	})
	// On a phone nothing is wider than the page, and no policy or script complains.
	b.Viewport(390, 800)
	one, other := strings.TrimPrefix(failed, "/run/"), strings.TrimPrefix(passed, "/run/")
	for _, page := range []string{"/", "/sets", aSet, failed, passed, "/again/" + strings.Trim(one, "/"), failed + "files", "/new", "/hand", "/compare?run=" + strings.Trim(one, "/") + "&run=" + strings.Trim(other, "/")} {
		b.Open(web.URL + page)
		var wide float64
		if b.Eval("document.documentElement.scrollWidth", &wide); wide > 390 {
			t.Errorf("%s is %v wide", page, wide)
		}
		if logged := b.Logged(); len(logged) > 0 {
			t.Errorf("%s: %q", page, logged)
		}
	}
	for page, selector := range map[string]string{aSet: ".groups h3", failed: "#chart .node"} {
		if b.Open(web.URL + page); !b.OnFirstScreen("h1") || !b.OnFirstScreen(selector) {
			t.Errorf("the first screen of %s lacks the verdict or %s", page, selector)
		}
	}
	// A search is typed, and a run opened.
	b.Open(web.URL)
	b.Eval(`document.querySelector("[type=search]").value = "ack-before-sync 3"; document.querySelector(".find button").click()`, nil)
	b.Until(`document.querySelectorAll(".runs tbody tr").length === 1`)
	b.Eval(`document.querySelector(".runs th a").click()`, nil)
	b.Until(`document.querySelector("h1")?.innerText === "✗ fail"`)
	if logged := b.Logged(); len(logged) > 0 {
		t.Errorf("a search: %q", logged)
	}

	// A cluster is broken by hand, and the page tells what it does.
	answer, err := http.PostForm(web.URL+"/hand", url.Values{"lab": {"register"}, "on": {"sim"}, "seed": {"5"}})
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	b.Open(web.URL + "/hand/1")
	press := func(value string) {
		b.Until(fmt.Sprintf(`document.querySelector('button[value=%q]') !== null`, value))
		b.Eval(fmt.Sprintf(`document.querySelector('button[value=%q]').click()`, value), nil)
	}
	press("kill n1")
	press("cut n2 n3")
	b.Until(`document.querySelectorAll(".link.cut").length === 1`)
	press("heal 1")
	// What is pressed in a hurry is done in the same order: after the end no speed can be chosen.
	b.Eval(`for (const value of ["speed 25", "speed 500", "speed 0", "speed 500", "end"]) document.querySelector("button[value='" + value + "']").click()`, nil)
	b.Until(`document.querySelector(".go")?.innerText === "Open the report"`)
	if logged := b.Logged(); len(logged) > 0 {
		t.Errorf("by hand: %q", logged)
	}
}

// What it takes from a search among 100,000 runs until the browser has drawn the page; and, beside it, one of a sentence.
func BenchmarkSearchInTheBrowser(b *testing.B) {
	dir := b.TempDir()
	many(b, dir, 100_000)
	web := served(b, Options{Store: dir})
	window := browsertest.Start(b)
	window.Open(web.URL)
	for window.True(`document.body.innerText.includes("The store is being read")`) {
		window.Open(web.URL)
	}
	took := func() (ms float64) {
		window.Eval(`performance.getEntriesByType("navigation")[0].loadEventEnd`, &ms)
		return ms
	}
	sum, least, i := 0.0, 0.0, 0
	for b.Loop() {
		window.Open(web.URL + "/nothing")
		least += took()
		window.Open(fmt.Sprintf("%s/?q=c%d+less&verdict=fail&from=%d", web.URL, i%6, i%10*50))
		sum += took()
		i++
	}
	b.ReportMetric(sum/float64(i), "ms/search")
	b.ReportMetric(least/float64(i), "ms/sentence")
}
