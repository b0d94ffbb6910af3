package serve

import (
	"errors"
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

func TestExplanationTabOpensThePageOfTheShrunkRun(t *testing.T) {
	dir := t.TempDir()
	save := func(folder, name, text string) {
		path := filepath.Join(dir, folder, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, []byte(text), 0o666)); err != nil {
			t.Fatal(err)
		}
	}
	for _, folder := range []string{"store/register/first", "store/register/shrunk", "outside"} {
		save(folder, "run.json", "{}")
		save(folder, "report.html", "<body>")
		save(folder, "explain.html", "")
	}
	web := served(t, Options{Store: filepath.Join(dir, "store")})
	for link, want := range map[string]string{"../shrunk": "shrunk", "../deleted": "first", "../../../outside": "first"} {
		save("store/register/first", "explain.html", `<link rel="next" href="`+link+`/explain.html"/>`)
		_, page := get(t, web.URL+"/run/register/first/")
		has(t, link, page, `href="/run/register/`+want+`/explain.html">Explanation`)
	}
}
