package postmortem

import (
	"bytes"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestRecoveredFindsEachPanicOfAHandlerOnce(t *testing.T) {
	for name, logger := range map[string]func(*bytes.Buffer) *log.Logger{
		"plain": func(out *bytes.Buffer) *log.Logger { return log.New(out, "", log.LstdFlags) },
		"JSON": func(out *bytes.Buffer) *log.Logger {
			return slog.NewLogLogger(slog.NewJSONHandler(out, nil), slog.LevelError)
		},
		"text": func(out *bytes.Buffer) *log.Logger {
			return slog.NewLogLogger(slog.NewTextHandler(out, nil), slog.LevelError)
		},
	} {
		var out bytes.Buffer
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/abort" {
				panic(http.ErrAbortHandler)
			}
			panic("out of seats")
		}))
		server.Config.ErrorLog = logger(&out)
		server.Start()
		for _, path := range []string{"/abort", "/sell", "/sell"} {
			if reply, err := server.Client().Get(server.URL + path); err == nil {
				reply.Body.Close()
				t.Errorf("%s: %s got a reply", name, path)
			}
		}
		server.Close()
		var r Recovered
		var found []string
		for line := range strings.SplitSeq("the panic serving plan is ready\n"+out.String(), "\n") {
			if crash := r.Line(line); crash != nil {
				found = append(found, crash.What)
			}
		}
		if len(found) != 1 || !strings.HasPrefix(found[0], "panic: out of seats (recovered_test.go:") {
			t.Errorf("%s: found %q in\n%s", name, found, &out)
		}
	}
}
