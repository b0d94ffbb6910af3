package browsertest

import (
	"fmt"
	"strings"
	"testing"
)

// Other tests assert that a page has no errors and makes no requests, so the browser must report both.
func TestErrorsAndRequestsAreReported(t *testing.T) {
	b := Start(t)
	const page = `<button onclick="this.textContent = 'clicked'">new</button><img src="missing.png">
		<script>console.error("logged"); throw new Error("thrown")</script>`
	b.OpenHTML(page)
	if errors := strings.Join(b.Errors(), "\n"); !strings.Contains(errors, "logged") || !strings.Contains(errors, "thrown") {
		t.Errorf("errors: %s", errors)
	}
	if requests := b.Requests(); len(requests) != 1 || !strings.HasSuffix(requests[0], "/missing.png") {
		t.Errorf("requests: %q", requests)
	}
	if b.Click("button"); b.Text("button") != "clicked" {
		t.Error("the click had no effect")
	}
	b.Scripts(false)
	b.OpenHTML(page)
	if errors := strings.Join(b.Errors(), "\n"); strings.Contains(errors, "thrown") {
		t.Errorf("a script ran: %s", errors)
	}
}

func TestCentreIsMeasuredAfterPendingFrame(t *testing.T) {
	b := Start(t)
	b.OpenHTML(`<button>moves</button>`)
	for i := range 5 {
		before := b.Centre("button")
		b.Eval(fmt.Sprintf(`requestAnimationFrame(() => document.body.style.paddingTop = "%dpx")`, 100*(i+1)), nil)
		if after := b.Centre("button"); after.Y != before.Y+100 {
			t.Errorf("the button moved from %v to %v, want 100 pixels down", before, after)
		}
	}
}
