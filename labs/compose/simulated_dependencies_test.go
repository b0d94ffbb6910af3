//go:build linux && (amd64 || arm64)

package compose

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/gateway"
)

func loadProvider(t *testing.T, bug string) *System {
	t.Helper()
	s, err := Load(t.Context(), []string{"testdata/provider"}, Options{Simulated: true, Set: map[string]string{"bug": bug}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func TestDependencyFaultsFailOnlyTheBuggyService(t *testing.T) {
	correct, newKey, noDrain := loadProvider(t, ""), loadProvider(t, "new-key"), loadProvider(t, "no-drain")
	for _, c := range []struct {
		fault, log string
		buggy      *System
		signature  string
	}{
		{"http:status=429", `429 ""`, newKey, ""},
		{"http:status=500", `500 ""`, newKey, "C2/duplicate"},
		{"http:status=504", `504 ""`, newKey, "C2/duplicate"},
		{"hits", `"" <nil>`, newKey, "C2/duplicate"},
		{"http:cut-body", `200 "pa" unexpected EOF`, newKey, "C2/duplicate"},
		{"http:no-answer", "Client.Timeout", newKey, "C2/duplicate"},
		{"half-open:provider:for=2s", "Client.Timeout", newKey, ""},
		{"rolling-restart", `200 "paid"`, noDrain, "G1"},
		{"kill", `200 "paid"`, noDrain, ""},
	} {
		run := mustSimulate(t, correct, 4*time.Second, c.fault)
		if run.Verdict != history.Pass {
			t.Errorf("%s: %s: %s", c.fault, run.Verdict, run.Reason)
		}
		expectText(t, logOf(run, "api"), c.log)
		if got := strings.Join(mustSimulate(t, c.buggy, 4*time.Second, c.fault).Signatures(), " "); got != c.signature {
			t.Errorf("%s: the buggy service has the signatures %q, want %q", c.fault, got, c.signature)
		}
	}
	for _, fault := range []string{"http:api", "misses"} {
		expectText(t, mustSimulate(t, correct, 4*time.Second, fault).Reason, "never took effect", "api got no plain HTTP/1")
	}
}

func TestOnlyDependenciesGetHTTPFaultsAndOtherProtocolsAreReported(t *testing.T) {
	const services = "services: {a: &node {x-lab-go: bin/server, command: '-peers a,b'}, b: *node}"
	s, _ := loadSimulated(t, services+setClient+"  dependencies: [b]\n  drains: [a]\n", nil)
	isOther := func(spec string) bool { return !strings.HasPrefix(spec, "http") }
	if got := slices.DeleteFunc(s.Lab().Faults, isOther); !slices.Equal(got, []string{"http:b"}) {
		t.Errorf("all has %q", got)
	}
	run := mustSimulate(t, s, 5*time.Second, "http", "rolling-restart:a")
	expectText(t, fmt.Sprint(run.Verdict, run.Reason), "unknown", "x-lab.dependencies: b"+gateway.NotPlain)
	expectText(t, s.about.checkDrains(run.History).Reason, "a"+gateway.NotPlain)
}
