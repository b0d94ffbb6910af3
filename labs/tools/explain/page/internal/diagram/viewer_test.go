package diagram

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"faultlab/labs/internal/browsertest"
	"faultlab/labs/tools/trace"
)

// A viewer is a browser with the diagram of a sample.
type viewer struct {
	*browsertest.Browser
	t testing.TB
	s *sample
}

// A frame is the result of inspect in assets/main.js.
type frame struct {
	From, To     float64 // nanoseconds
	Dense        bool
	Selected     trace.ID
	Step, Count  int
	Lanes, Texts []string
	Shown        []trace.ID
	Shapes       []struct {
		ID    trace.ID
		Point bool
		X, Y  float64
	}
}

func (f frame) span() float64 { return f.To - f.From }

// page returns a page with the report's style and the policy under which lab serve sends a diagram.
func page(t testing.TB, s *sample, l limits) string {
	css, err := os.ReadFile("../../../../report/page.css")
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf(`<!DOCTYPE html><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
		<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
		<style>%s</style><p><a id="step" href="#diagram" data-step="3">step</a> <span id="event" data-event="%d">event</span></p>%s`,
		css, s.ids["log"], fragment(t, s, l))
}

// view opens a diagram. The test fails if the page reports an error or makes a request before the test ends.
func view(t testing.TB, b *browsertest.Browser, s *sample, l limits) viewer {
	t.Helper()
	v := viewer{b.For(t), t, s}
	v.OpenHTML(page(t, s, l))
	v.Until(`"ready" in diagram.dataset`)
	t.Cleanup(func() {
		if errors, requests := v.Errors(), v.Requests(); len(errors)+len(requests) > 0 {
			t.Errorf("errors %q, requests %q", errors, requests)
		}
	})
	return v
}

func (v viewer) frame() (f frame) {
	v.t.Helper()
	v.Eval("diagram.inspect()", &f)
	return f
}

// find returns the centre of an event's mark, or of its arrow or bar.
func (v viewer) find(name string, mark bool) browsertest.Point {
	v.t.Helper()
	v.Centre(".d-canvas")
	for _, shape := range v.frame().Shapes {
		if shape.ID == v.s.ids[name] && shape.Point == mark {
			return browsertest.Point{X: shape.X, Y: shape.Y}
		}
	}
	v.t.Fatalf("%q is not drawn", name)
	return browsertest.Point{}
}

// clickText clicks the first element that matches a selector and contains the text.
func (v viewer) clickText(selector, text string) {
	v.t.Helper()
	v.Eval(fmt.Sprintf(`document.getElementById("wanted")?.removeAttribute("id");
		[...document.querySelectorAll(%q)].find(e => e.textContent.includes(%q)).id = "wanted"`, selector, text), nil)
	v.Click("#wanted")
}

func (v viewer) wantText(selector string, parts ...string) {
	v.t.Helper()
	text := strings.Join(strings.Fields(v.Text(selector)), " ")
	for _, part := range parts {
		if !strings.Contains(text, part) {
			v.t.Errorf("%s lacks %q: %s", selector, part, text)
		}
	}
}

func (v viewer) wantDrawn(parts ...string) {
	v.t.Helper()
	texts := strings.Join(v.frame().Texts, "|")
	for _, part := range parts {
		if !strings.Contains(texts, part) {
			v.t.Errorf("the canvas lacks %q: %s", part, texts)
		}
	}
}

func (v viewer) wantShown(names ...string) {
	v.t.Helper()
	if got, want := v.frame().Shown, v.s.all(names...); !slices.Equal(got, want) {
		v.t.Errorf("shown: %v, want %v %q", got, want, names)
	}
}

func (v viewer) wantSelected(name string) {
	v.t.Helper()
	if got := v.frame().Selected; got != v.s.ids[name] {
		v.t.Errorf("selected: %d, want %d (%s)", got, v.s.ids[name], name)
	}
}
