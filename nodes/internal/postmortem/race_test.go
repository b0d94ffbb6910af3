package postmortem

import (
	"fmt"
	"testing"
)

func TestARaceHasTheSameCauseInEitherOrder(t *testing.T) {
	const report = "fatal error: data race\n\ngoroutine 9 [%s]:\n%s\nearlier %s by another goroutine:\n%s\n"
	const get, put = "kv.get()\n\tkv/kv.go:7\n", "runtime.mapassign()\n\truntime/map.go:1\nkv.put.func1()\n\tkv/kv.go:12\n"
	one, other := Parse(fmt.Sprintf(report, "read", get, "write", put)), Parse(fmt.Sprintf(report, "write", put, "read", get))
	if want := "kv.get and kv.put: data race"; one.Cause() != want || other.Cause() != want {
		t.Errorf("the causes are %q and %q", one.Cause(), other.Cause())
	}
	if got := one.Message + one.Place(); got != "data race between an earlier write (kv.go:12) and this read (kv.go:7)" {
		t.Error(got)
	}
	if got := one.Stack(); got != "kv.get\n\tkv/kv.go:7\nearlier write by another goroutine:\nkv.put.func1\n\tkv/kv.go:12\n" {
		t.Error(got)
	}
}
