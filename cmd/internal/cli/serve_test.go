package cli

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

// browser keeps the cookies with the tokens of the servers.
var browser = func() *http.Client {
	jar, _ := cookiejar.New(nil) // it fails only for invalid options
	return &http.Client{Jar: jar}
}()

// serving starts lab serve, signs the browser in, and returns the server's address and a function that stops it.
func serving(t *testing.T, args ...string) (address string, end func() int) {
	t.Helper()
	out, in := io.Pipe()
	ctx, stop := context.WithCancel(t.Context())
	status := make(chan int, 1)
	go func() {
		a := &app{labs: []labs.Lab{register.Lab()}, name: "./lab", out: in, err: in, screen: terminal.Screen{Width: 80}}
		status <- a.run(ctx, append([]string{"serve", "--listen", "127.0.0.1:0"}, args...))
		in.Close()
	}()
	lines := bufio.NewReader(out)
	line, err := lines.ReadString('\n')
	_, address, ok := strings.Cut(strings.TrimSpace(line), ": ")
	if err != nil || !ok {
		t.Fatalf("it said %q, %v", line, err)
	}
	go io.Copy(io.Discard, lines)
	bare, _, _ := strings.Cut(address, "/?token=")
	if answer, err := http.Get(bare); err != nil || answer.Body.Close() != nil || answer.StatusCode != http.StatusUnauthorized {
		t.Errorf("without the token: %v, %v", answer, err)
	}
	if answer, err := browser.Get(address); err != nil || answer.Body.Close() != nil || answer.StatusCode != http.StatusOK {
		t.Fatalf("at the printed address: %v, %v", answer, err)
	}
	return bare, func() int { stop(); return <-status }
}

// servedPage reloads a page until it contains part.
func servedPage(t *testing.T, address, part string) string {
	t.Helper()
	text := ""
	for range 600 {
		answer, err := browser.Get(address)
		if err != nil {
			t.Fatal(err)
		}
		all, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		if text = string(all); strings.Contains(text, part) {
			return text
		}
		time.Sleep(50 * time.Millisecond)
	}
	t.Fatalf("%s never had %q:\n%s", address, part, text)
	return ""
}

func post(t *testing.T, address string, form url.Values) {
	t.Helper()
	answer, err := browser.PostForm(address, form)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if text, _ := io.ReadAll(answer.Body); answer.StatusCode != 200 {
		t.Fatalf("%s %v: status %d: %s", address, form, answer.StatusCode, text)
	}
}

func TestServeStartsRunFromPage(t *testing.T) {
	t.Setenv(nodeArgs, "typed")
	dir := t.TempDir()
	address, end := serving(t, "--store", dir)
	post(t, address+"/new", url.Values{"lab": {"register"}, "nemesis": {"power-loss:all"}, "bug": {"ack-before-sync"}, "seed": {"3"}, "time": {"1m"}})
	servedPage(t, address+"/job/1", "Open the report")
	servedPage(t, address+"/job/1", "✗</span> fail") // the index may show the run a moment later
	servedPage(t, address, "seed 3")
	post(t, address+"/new", url.Values{"lab": {"register"}, "time": {"no time"}})
	servedPage(t, address+"/job/2", "expected a duration such as 90s or 2m")
	if status := end(); status != Held {
		t.Errorf("it ended with status %d", status)
	}
}

func TestInteractiveFaultsAreReproducedByTheirPlan(t *testing.T) {
	dir := t.TempDir()
	address, end := serving(t, "--store", dir)
	post(t, address+"/hand", url.Values{"lab": {"register"}, "on": {"sim"}, "seed": {"4"}, "bug": {"ack-before-sync"}})
	servedPage(t, address+"/hand/1", "Client success rate")
	for _, do := range []string{"speed 0", "power-loss n1", "cut n2 n3", "step"} {
		post(t, address+"/hand/1", url.Values{"do": {do}})
	}
	servedPage(t, address+"/hand/1", ">Play<")
	post(t, address+"/hand/1", url.Values{"do": {"heal all"}})
	post(t, address+"/hand/1", url.Values{"do": {"end"}})
	text := servedPage(t, address+"/hand/1", "Open the report")
	_, folder, _ := strings.Cut(text, `href="/run/`)
	folder, _, _ = strings.Cut(folder, `/"`)
	end()

	folder = filepath.Join(dir, folder)
	report, err := os.ReadFile(filepath.Join(folder, "report.html"))
	if err != nil {
		t.Fatal(err)
	}
	_, command, ok := strings.Cut(string(report), "<code>./lab ")
	if command, _, _ = strings.Cut(command, "</code>"); !ok || !strings.Contains(command, "--plan") {
		t.Fatalf("the page says to repeat it with %q", command)
	}
	_, out, _ := lab(t, append(strings.Fields(command), "--store", dir, "--quiet")...)
	again, err := store.Store{Dir: dir}.Find(nil)
	if err != nil {
		t.Fatal(err)
	}
	if differ, err := compare(folder, again); err != nil || len(differ) > 0 || again == folder {
		t.Errorf("%s: %v differ, %v: %s", command, differ, err, out)
	}
}

func TestServeReportsInvalidStoreAndAddress(t *testing.T) {
	address, end := serving(t, "--store", t.TempDir(), "--read-only")
	defer end()
	if answer, err := browser.Get(address + "/new"); err != nil || answer.StatusCode != http.StatusNotFound {
		t.Errorf("runs can be begun where they should not: %v %v", answer, err)
	}
	for _, c := range []struct{ args, want string }{
		{"serve --listen 127.0.0.1:0 --store nowhere/at/all", "lab: --store nowhere/at/all: no such file or directory\n"},
		{"serve --listen " + strings.TrimPrefix(address, "http://") + " --store .", "address already in use"},
		{"serve --listen here --store .", "missing port in address"},
		{"serve more", `lab serve takes no arguments: "more" is one argument too many`},
	} {
		status, _, err := lab(t, strings.Fields(c.args)...)
		if status != Usage || !strings.Contains(err, c.want) {
			t.Errorf("%s: status %d, %q", c.args, status, err)
		}
	}
}
