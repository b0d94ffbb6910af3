package serve

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestExplanationIsLinkedAndRunsInASandbox(t *testing.T) {
	dir := t.TempDir()
	run := filepath.Join(dir, "register", "20260101T030000Z-2")
	if err := os.MkdirAll(run, 0o777); err != nil {
		t.Fatal(err)
	}
	save := func(name, text string) {
		if err := os.WriteFile(filepath.Join(run, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	save("run.json", "{}")
	save("report.html", "<body>")
	const at = "/run/register/20260101T030000Z-2/"
	web := served(t, Options{Store: dir})
	_, page := get(t, web.URL+at)
	lacks(t, at, page, "explain.html")

	save("explain.html", "<script></script>")
	_, page = get(t, web.URL+at)
	has(t, at, page, `href="`+at+`explain.html"`)
	answer, err := http.Get(web.URL + at + "explain.html")
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	policy := answer.Header.Get("Content-Security-Policy")
	has(t, "the policy", policy, "sandbox allow-scripts;", "default-src 'none'", "script-src 'unsafe-inline'")
	if kind := answer.Header.Get("Content-Type"); !strings.HasPrefix(kind, "text/html") {
		t.Errorf("the page is served as %s", kind)
	}
}
