package serve

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/labs/tools/report"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func simulated(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }

// store makes a store with a set of four runs, in which a known bug breaks a promise, and a run that passes.
func store(t testing.TB) string {
	t.Helper()
	dir, lab := t.TempDir(), register.Lab()
	at := func(name string) string { return filepath.Join(dir, "register", name) }
	keep := func(stamp string) func(*labs.Run) (string, error) {
		return func(run *labs.Run) (string, error) {
			page := func(w io.Writer) error { return report.Write(w, run, report.Options{Files: labs.Files()}) }
			return run.Save(at(fmt.Sprintf("%s-%d", stamp, run.Options.Seed)), labs.Origin{}, lab.System, page)
		}
	}
	o := labs.Options{Seed: 1, Time: time.Minute, Calm: time.Second, On: "sim", Start: simulated, Bug: "ack-before-sync", Nemesis: []string{"power-loss:all"}}
	set, err := labs.DoSet(t.Context(), lab, o, 4, keep("20260101T030000Z"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if set.Verdict != history.Fail {
		t.Fatalf("the bug was not caught: %s", set.Reason)
	}
	write(t, at("20260101T030000Z-1-to-4/summary.json"), set)
	o.Bug, o.Seed, o.Nemesis = "", 7, []string{"none"}
	run, err := labs.Do(t.Context(), lab, o)
	if err == nil {
		_, err = keep("20260102T080000Z")(run)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func write(t testing.TB, path string, v any) {
	t.Helper()
	text, err := labs.JSON(v)
	if err == nil {
		err = errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path+".new", text, 0o666), os.Rename(path+".new", path))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// served serves a store on this machine.
func served(t testing.TB, o Options) *httptest.Server {
	t.Helper()
	o.Labs = []labs.Lab{register.Lab()}
	o.Typed = func(args ...string) string { return "lab " + strings.Join(args, " ") }
	o.Again = func(run *labs.Run, dir string) string {
		return fmt.Sprintf("lab run %s --seed %d", run.Lab, run.Options.Seed)
	}
	signedIn := o.Token == "" // the test is not about the token, so each request gets it
	o.Token = cmp.Or(o.Token, "secret")
	s, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if signedIn {
			r.Header.Set("Authorization", "Bearer "+o.Token)
		}
		s.ServeHTTP(w, r)
	}))
	t.Cleanup(func() {
		s.stop() // so that pages which are told of changes end
		web.Close()
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return web
}

// get returns a page as a reader finds it, after redirections.
func get(t testing.TB, url string) (status int, page string) {
	t.Helper()
	answer, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	return read(t, answer)
}

func read(t testing.TB, answer *http.Response) (int, string) {
	t.Helper()
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(text)
}

func has(t testing.TB, title, page string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(page, part) {
			t.Errorf("%s lacks %q", title, part)
		}
	}
}

func lacks(t testing.TB, title, page string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(page, part) {
			t.Errorf("%s has %q", title, part)
		}
	}
}

const (
	failed = "/run/register/20260101T030000Z-2/"
	passed = "/run/register/20260102T080000Z-7/"
	aSet   = "/set/register/20260101T030000Z-1-to-4"
)

func TestRunsAreListedAndFound(t *testing.T) {
	web := served(t, Options{Store: store(t)})
	_, all := get(t, web.URL)
	has(t, "the list", all, failed, passed, aSet, "4 failed of 4 runs")
	for _, c := range []struct{ query, has, lacks string }{
		{"verdict=fail", failed, passed},
		{"verdict=pass", passed, failed},
		{"q=2", failed, passed}, // a seed
		{"q=Power-Loss+ACK-before", failed, passed},
		{"q=20260102", "No run matches the search", passed},
		{"lab=register", passed, "No run"},
		{"lab=queue", "No run matches the search", passed},
		{"set=register/20260101T030000Z-1-to-4", failed, passed},
		{"from=50", "No run matches the search", passed},
	} {
		_, page := get(t, web.URL+"/?"+c.query)
		has(t, c.query, page, c.has)
		lacks(t, c.query, page, c.lacks)
	}
}

func TestListingFollowsAddedAndRemovedRuns(t *testing.T) {
	dir := store(t)
	web := served(t, Options{Store: dir})
	get(t, web.URL)
	time.Sleep(fresh)
	lab := filepath.Join(dir, "register")
	if err := errors.Join(os.Rename(filepath.Join(lab, "20260102T080000Z-7"), filepath.Join(lab, "20260103T080000Z-7")), os.RemoveAll(filepath.Join(lab, "20260101T030000Z-1-to-4"))); err != nil {
		t.Fatal(err)
	}
	_, page := get(t, web.URL)
	has(t, "the list", page, "20260103T080000Z-7", failed)
	lacks(t, "the list", page, "20260102T080000Z-7", "Latest sets")
}

func TestSetPageShowsFailuresAndReproductionCommand(t *testing.T) {
	web := served(t, Options{Store: store(t)})
	_, page := get(t, web.URL+aSet)
	has(t, "the set", page, "4 of 4 runs failed, for one reason", "R1 ", "lab run register --seed ", "Open the report")
}

func TestARunHasItsPageAndItsFiles(t *testing.T) {
	dir := store(t)
	web := served(t, Options{Store: dir})
	status, page := get(t, web.URL+strings.TrimSuffix(failed, "/"))
	has(t, "the page", page, "<title>✗ fail", `href="`+aSet+`"`, `<a href="history.jsonl">`)
	if status != 200 {
		t.Errorf("status %d", status)
	}
	_, plan := get(t, web.URL+"/plan/register/20260101T030000Z-2")
	has(t, "the plan", plan, "kind: power-loss")
	_, files := get(t, web.URL+failed+"files")
	has(t, "the files", files, failed+"run.json", failed+"nodes")
	_, log := get(t, web.URL+failed+"nodes/n1/log")
	has(t, "a node's log", log, "boot (new)")
	if err := os.Remove(filepath.Join(dir, "register", "20260101T030000Z-2", "report.html")); err != nil {
		t.Fatal(err)
	}
	_, page = get(t, web.URL+failed)
	has(t, "a page made anew", page, "<title>✗ fail", "lab run register --seed 2")
}

func TestTwoRunsAreComparedSideBySide(t *testing.T) {
	web := served(t, Options{Store: store(t)})
	a, b := strings.Trim(strings.TrimPrefix(failed, "/run/"), "/"), strings.Trim(strings.TrimPrefix(passed, "/run/"), "/")
	_, page := get(t, web.URL+"/compare?run="+a+"&run="+b)
	has(t, "the comparison", page, "<td>ack-before-sync</td><td>none</td>", "power-loss", "R1</span>")
	_, page = get(t, web.URL+"/compare?run="+a)
	has(t, "the choice", page, "run="+strings.Replace(b, "/", "%2f", 1))
	if status, _ := get(t, web.URL+"/compare"); status != http.StatusBadRequest {
		t.Errorf("of none: status %d", status)
	}
	_, chart := get(t, web.URL+passed+"chart")
	has(t, "the chart", chart, "Operations per second", ".plots{")
}

// What stands in files of the store may have been written by anybody.
func TestPagesEscapeRunData(t *testing.T) {
	dir := store(t)
	evil := `<script>alert(1)</script>"'><img src=x onerror=alert(2)>`
	s := labs.Set{Format: 1, Lab: evil, On: evil, Nemesis: evil, Bug: evil, Seeds: 1, Verdict: history.Fail, Reason: evil,
		Guarantees: []labs.Count{{ID: evil, Name: evil, Statement: evil, Fail: 1}},
		Runs:       []labs.Line{{Verdict: history.Fail, Reason: evil, Findings: []labs.Finding{{ID: evil, Name: evil, Verdict: history.Fail, Reason: evil}}, Folder: evil}}}
	write(t, filepath.Join(dir, "register", "20260104T000000Z-0-to-0", "summary.json"), s)
	write(t, filepath.Join(dir, "register", "20260105T000000Z-0-to-0", "campaign.json"), map[string]any{
		"format": 1, "lab": evil, "state": "running", "updated": time.Now(), "verdict": "fail", "command": evil, "seeds": 1, "failed": 1, "runs": 1,
		"groups": []any{map[string]any{"verdict": "fail", "id": evil, "reason": evil, "command": evil, "shrunk": evil, "regression": evil, "runs": 1}},
	})
	web := served(t, Options{Store: dir})
	for _, path := range []string{"/", "/sets", "/set/register/20260104T000000Z-0-to-0", "/set/register/20260105T000000Z-0-to-0", "/?q=" + url.QueryEscape(evil), "/run/x/" + url.PathEscape(evil) + "/"} {
		_, page := get(t, web.URL+path)
		has(t, path, page, "alert(1)")
		lacks(t, path, page, "<script>alert", "<img")
	}
	// A page of a run is shown as it is, and a browser is told to run nothing in it.
	answer, err := http.Get(web.URL + failed)
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	if policy := answer.Header.Get("Content-Security-Policy"); !strings.Contains(policy, "default-src 'none'") || strings.Contains(policy, "script-src") {
		t.Errorf("the policy of a run's page is %q", policy)
	}
}

func TestNoFileOutsideTheStoreIsServed(t *testing.T) {
	dir := store(t)
	secret := filepath.Join(t.TempDir(), "secret")
	run := filepath.Join(dir, "register", "20260101T030000Z-2")
	if err := errors.Join(
		os.WriteFile(secret, []byte("the secret"), 0o666), os.WriteFile(filepath.Join(dir, "beside"), []byte("the secret"), 0o666),
		os.Symlink(secret, filepath.Join(run, "link")), os.Symlink(filepath.Dir(secret), filepath.Join(run, "out")), os.Symlink(secret, filepath.Join(run, "nodes", "log")),
		os.Rename(filepath.Join(run, "report.html"), filepath.Join(run, "page")), os.Symlink(secret, filepath.Join(run, "report.html")),
	); err != nil {
		t.Fatal(err)
	}
	web := served(t, Options{Store: dir})
	up := "%2e%2e%2f"
	for _, path := range []string{
		"link", "out/secret", "out", "nodes/log", "", "chart", "..%2f..%2fbeside", up + up + "beside", strings.Repeat(up, 12) + strings.TrimPrefix(secret, "/"), "%2f" + secret, `..\..\beside`,
	} {
		status, page := get(t, web.URL+failed+path)
		lacks(t, path, page, "the secret")
		if status != http.StatusNotFound {
			t.Errorf("%q: status %d", path, status)
		}
	}
	for _, path := range []string{"/run/%2e%2e/x/", "/run/register/%2e%2e/beside", "/run/" + up + "a/b/", "/again/register/" + up + up, "/plan/%2e%2e/%2e%2e", "/compare?run=../../x&run=..", "/set/../..%2f"} {
		if status, page := get(t, web.URL+path); status != http.StatusNotFound || strings.Contains(page, "the secret") {
			t.Errorf("%q: status %d", path, status)
		}
	}
}

// ask sends a request with headers of its own.
func ask(t *testing.T, method, url, host string, headers ...string) *http.Response {
	t.Helper()
	r, err := http.NewRequest(method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Host = host
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	answer, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	return answer
}

func TestCrossOriginRequestsAreRejected(t *testing.T) {
	begun := 0
	web := served(t, Options{Store: store(t), Begin: func(context.Context, []string, io.Writer) error { begun++; return nil }})
	own := strings.TrimPrefix(web.URL, "http://")
	for _, c := range []struct {
		title   string
		want    int
		headers []string
	}{
		{"a page of another site, in a browser of today", 403, []string{"Sec-Fetch-Site", "cross-site", "Origin", "http://evil.example"}},
		{"another port of this machine", 403, []string{"Sec-Fetch-Site", "same-site", "Origin", "http://127.0.0.1:1"}},
		{"a page of another site, in an older one", 403, []string{"Origin", "http://evil.example"}},
		{"a page that is nobody's", 403, []string{"Origin", "null"}},
		{"a page of this server", 303, []string{"Sec-Fetch-Site", "same-origin", "Origin", "http://" + own}},
	} {
		if got := ask(t, "POST", web.URL+"/job/1", "", c.headers...).StatusCode; got != c.want {
			t.Errorf("%s: status %d", c.title, got)
		}
	}
	if begun > 0 {
		t.Error("something was begun")
	}
}

func TestEveryRequestNeedsTheToken(t *testing.T) {
	web := served(t, Options{Store: store(t), Token: "right"})
	for path, want := range map[string]int{"/": 401, "/style.css": 401, "/?token=wrong": 401, "/?token=": 401} {
		if got := ask(t, "GET", web.URL+path, "localhost").StatusCode; got != want {
			t.Errorf("%s: status %d", path, got)
		}
	}
	answer := ask(t, "GET", web.URL+"//evil.example/?q=x&token=right", "lab.example")
	if to := answer.Header.Get("Location"); answer.StatusCode != 303 || to != "/evil.example/?q=x" {
		t.Errorf("with the token: status %d, to %q", answer.StatusCode, to)
	}
	cookie := answer.Header.Get("Set-Cookie")
	has(t, "the cookie", cookie, "HttpOnly", "SameSite=Lax")
	cookie, _, _ = strings.Cut(cookie, ";")
	if got := ask(t, "GET", web.URL, "lab.example", "Cookie", cookie).StatusCode; got != 200 {
		t.Errorf("with the cookie: status %d", got)
	}
	if got := ask(t, "GET", web.URL, "lab.example", "Authorization", "Bearer right").StatusCode; got != 200 {
		t.Errorf("with a header: status %d", got)
	}
}

// waitUntil loads a page until it has something.
func waitUntil(t *testing.T, url, part string) (page string) {
	t.Helper()
	for range 400 {
		if _, page = get(t, url); strings.Contains(page, part) {
			return page
		}
		time.Sleep(50 * time.Millisecond)
	}
	t.Fatalf("%s never had %q:\n%s", url, part, page)
	return ""
}

func TestRunIsStartedShownAndStopped(t *testing.T) {
	dir := store(t)
	var args []string
	web := served(t, Options{Store: dir, Begin: func(ctx context.Context, a []string, out io.Writer) error {
		args = a
		fmt.Fprint(out, "simulated\n\r 34 %  20s of 60s\x1b[K")
		<-ctx.Done()
		fmt.Fprint(out, "\r\x1b[Kverdict: unknown\n")
		folder := filepath.Join(dir, "register", "20260102T080000Z-7")
		write(t, strings.TrimPrefix(a[len(a)-2], "--format=job="), map[string]any{"folder": folder})
		return nil
	}})
	form := url.Values{"lab": {"register"}, "seed": {"12"}, "nemesis": {"kill,pause"}, "seeds": {"1"}, "time": {"5s"}, "on": {"sim"}, "bug": {""}}
	answer, err := http.PostForm(web.URL+"/new", form)
	if err != nil {
		t.Fatal(err)
	}
	_, page := read(t, answer)
	has(t, "the page after it", page, "lab run register --nemesis=kill,pause --seed=12 --time=5s --on=sim")
	waitUntil(t, web.URL+"/job/1", "34 %  20s of 60s")
	has(t, "the first page", waitUntil(t, web.URL, "Running"), "/job/1")
	if _, err := http.Post(web.URL+"/job/1", "", nil); err != nil {
		t.Fatal(err)
	}
	has(t, "its end", waitUntil(t, web.URL+"/job/1", "Open the report"), passed, "verdict: unknown")
	if want := "--store=" + dir; args[len(args)-1] != want {
		t.Errorf("it was begun with %q", args)
	}
	form.Set("lab", "--help")
	if answer, err = http.PostForm(web.URL+"/new", form); err != nil {
		t.Fatal(err)
	}
	if status, page := read(t, answer); status != 400 || !strings.Contains(page, "There is no lab") {
		t.Errorf("a wrong lab: status %d", status)
	}
}

func TestRunningCampaignReportsProgress(t *testing.T) {
	dir := store(t)
	path := filepath.Join(dir, "register", "20260105T000000Z-1-to-900", "campaign.json")
	campaign := map[string]any{
		"format": 1, "lab": "register", "seed": 1, "seeds": 900, "state": "running", "started": time.Now().Add(-time.Minute), "updated": time.Now(),
		"verdict": "pass", "runs": 300, "passed": 300, "command": "lab run register --seeds 900", "later": true,
	}
	write(t, path, campaign)
	web := served(t, Options{Store: dir})
	address := web.URL + "/set/register/20260105T000000Z-1-to-900"
	_, page := get(t, address)
	has(t, "the campaign", page, "300 of 900 done, about 2 min left", "lab run register --seeds 900")
	answer, err := http.Get(address + "?live=1")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	lines := bufio.NewScanner(answer.Body)
	until := func(part string) {
		t.Helper()
		for lines.Scan() {
			if strings.Contains(lines.Text(), part) {
				return
			}
		}
		t.Fatalf("%q never came: %v", part, lines.Err())
	}
	until("300 of 900")
	campaign["runs"], campaign["failed"], campaign["verdict"], campaign["updated"] = 500, 200, "fail", time.Now()
	campaign["groups"] = []any{map[string]any{"verdict": "fail", "id": "R1", "name": "durable", "reason": "it was lost", "runs": 200, "seeds": []int{301}, "command": "lab run register --seed 301", "shrunk": "register/20260101T030000Z-2"}}
	write(t, path, campaign)
	until("500 of 900")
	until("lab run register --seed 301")
	campaign["state"] = "done"
	write(t, path, campaign)
	until("event: end")
	_, page = get(t, address)
	has(t, "the campaign that is done", page, `href="`+failed+`"`, "200 of 500 runs failed")
	campaign["state"], campaign["updated"] = "running", time.Now().Add(-time.Hour)
	write(t, filepath.Join(dir, "register", "20260106T000000Z-1-to-900", "campaign.json"), campaign)
	has(t, "one that was killed", waitUntil(t, web.URL+"/set/register/20260106T000000Z-1-to-900", "interrupted after"), "Resume with")
}

func TestManualFaultsAreInjectedAndSaved(t *testing.T) {
	dir := store(t)
	var kept *labs.Run
	web := served(t, Options{Store: dir, Places: []Place{{Name: "sim", Start: simulated, Kind: (*sim.Cluster)(nil)}},
		Save: func(run *labs.Run, lab labs.Lab) (string, error) {
			kept = run
			return run.Save(filepath.Join(dir, "register", "20260106T000000Z-5"), labs.Origin{}, lab.System, nil)
		}})
	answer, err := http.PostForm(web.URL+"/hand", url.Values{"lab": {"register"}, "on": {"sim"}, "seed": {"5"}})
	if err != nil {
		t.Fatal(err)
	}
	if status, _ := read(t, answer); status != 200 {
		t.Fatalf("status %d", status)
	}
	page := web.URL + "/hand/1"
	waitUntil(t, page, "Client success rate")
	order := func(do, fault, want string) {
		t.Helper()
		r, _ := http.NewRequest("POST", page, strings.NewReader(url.Values{"do": {do}, "fault": {fault}}.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.Header.Set("Accept", "text/plain")
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		if _, said := read(t, answer); !strings.Contains(said, want) || want == "" && said != "" {
			t.Errorf("%s %s: %q", do, fault, said)
		}
	}
	order("speed 0", "", "")
	order("kill n1", "", "")
	order("kill n99", "", `There is no node or role "n99"`)
	order("fault", "slow:delay=90ms:for=2s", "")
	order("fault", "slwo", "is not a fault")
	order("fault", "", "Name a fault")
	order("dance", "", "Unknown command")
	has(t, "the cluster", waitUntil(t, page, ">Restart<"), "kill one n1", "heal 1")
	order("step", "", "")
	time.Sleep(200 * time.Millisecond)
	order("heal 1", "", "")
	order("speed 5000", "", "")
	time.Sleep(200 * time.Millisecond)
	order("end", "", "")
	has(t, "the ended run", waitUntil(t, page, "Open the report"), ">Playground</a>", "</span>playground</p>")
	if len(kept.Schedule) != 2 || kept.Schedule[0].For.Truncate(time.Microsecond) != time.Second || kept.Schedule[1].Kind != "slow" {
		t.Errorf("what was done is %v", kept.Schedule)
	}
	order("kill n1", "", "The cluster is not running")
}

func TestRequestThatStopsClusterGetsReply(t *testing.T) {
	h := &hand{orders: make(chan order), gone: make(chan struct{}), state: handState{Phase: "running"}}
	go func() {
		<-h.orders // and a node panics
		close(h.gone)
	}()
	if err := h.command(t.Context(), func(*labs.Helm) error { return nil }); err == nil {
		t.Error("it was done")
	}
}

func TestSetPageShowsCommonestErrorsAsText(t *testing.T) {
	dir := t.TempDir()
	for name, errors := range map[string]labs.ErrorCounts{"1-to-1": {{Node: "n1", Text: "<b>stuck", Times: 2200}}, "2-to-2": nil} {
		set := labs.Set{Format: 1, Lab: "register", Seeds: 1, Verdict: history.Undetermined,
			Runs: []labs.Line{{Verdict: history.Undetermined, Reason: "no operation succeeded", Errors: errors}}}
		write(t, filepath.Join(dir, "register", "20260104T000000Z-"+name, "summary.json"), set)
	}
	sets := served(t, Options{Store: dir}).URL + "/set/register/20260104T000000Z-"
	_, page := get(t, sets+"1-to-1")
	has(t, "the set with errors", page, "Commonest errors", "&lt;b&gt;stuck", "(2200 times)")
	_, page = get(t, sets+"2-to-2")
	has(t, "the set without errors", page, "no operation succeeded")
	lacks(t, "the set without errors", page, "Commonest errors")
}

func TestSetPagesNameGuaranteesAndCallNoInterruptAViolation(t *testing.T) {
	dir := t.TempDir()
	set := labs.Set{
		Format: 1, Lab: "register", Seeds: 3, Verdict: history.Fail,
		Guarantees: []labs.Count{{ID: "R1", Name: "keeps"}, {ID: "R3", Name: "outlives-power"}},
		Runs: []labs.Line{
			{Seed: 1, Verdict: history.Fail, Signatures: []string{"R1/lost", "R3"}, Findings: []labs.Finding{
				{ID: "R1", Name: "keeps", Verdict: history.Fail}, {ID: "R3", Name: "outlives-power", Verdict: history.Fail},
			}},
			{Seed: 2, Verdict: history.Undetermined, Reason: "the run was interrupted"},
		},
	}
	write(t, filepath.Join(dir, "register", "20260104T000000Z-1-to-3", "summary.json"), set)
	web := served(t, Options{Store: dir})
	_, page := get(t, web.URL+"/set/register/20260104T000000Z-1-to-3")
	has(t, "the set", page, "Also in some of these runs: R3 outlives-power", "R1/lost (keeps)")
	_, page = get(t, web.URL+"/?verdict=unknown")
	has(t, "the list", page, "the run was interrupted")
	lacks(t, "the list", page, ">Violation<")
}
