package browsertest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// The test runs itself again in a new network namespace, so it changes no interface of the machine.
func TestRequestsSurviveChangeOfNetworkInterface(t *testing.T) {
	const isolated = "BROWSERTEST_ISOLATED"
	if _, err := exec.LookPath("ip"); err != nil || find() == "" {
		t.Skip("SKIPPED: this test needs Chromium and iproute2")
	}
	if os.Getenv(isolated) == "" {
		self := exec.Command(os.Args[0], "-test.run", t.Name())
		self.Env = append(os.Environ(), isolated+"=1")
		self.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
		out, err := self.CombinedOutput()
		if self.Process == nil {
			t.Skipf("SKIPPED: cannot create a network namespace: %v", err)
		}
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	ip := func(args ...string) {
		if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
			t.Errorf("ip %v: %v: %s", args, err, out)
		}
	}
	ip("link", "set", "lo", "up")
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			ip("address", "replace", "192.0.2.1/32", "dev", "lo")
			time.Sleep(time.Second)
		}
	}))
	defer server.Close()
	b := Start(t)
	b.Open(server.URL)
	// Chromium opens six connections to a host. A change aborts the requests that wait for a connection.
	b.Eval(`void Promise.all([...Array(12).keys()].map(n => fetch("/slow?" + n))).
		then(() => "answered", String).then(result => document.body.textContent = result)`, nil)
	b.Until("document.body.textContent")
	if got := b.Text("body"); got != "answered" {
		t.Errorf("%s: %q", got, b.Errors())
	}
}
