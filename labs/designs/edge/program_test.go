package edge

import (
	"errors"
	"strings"
	"testing"

	"faultlab/internal/wasm"
)

var host = &wasm.Host{Module: "edge", Imports: []string{"kv_get", "kv_put", "call", "get", "set"}, Pages: 64}

func run(tb testing.TB, m *wasm.Module, memory *wasm.Memory, body string) (string, uint64, error) {
	r := &wasm.Run{Steps: 1_000_000, Memory: memory}
	r.Import = func(name string, a, b []byte) int32 {
		if name == "kv_put" || name == "set" {
			return 0
		}
		return int32(copy(b, "["+name+" "+string(a)+"]"))
	}
	out, err := r.Handle(m, "handle", []byte(body))
	return string(out), r.Took, err
}

func TestGuestDispatchesOnFirstLetter(t *testing.T) {
	m, err := host.Compile(module(fails))
	if err != nil {
		t.Fatal(err)
	}
	memory := &wasm.Memory{}
	for _, tc := range []struct {
		body, want string
		err        error
	}{
		{"hello, world", "HELLO, WORLD", nil},
		{"v k3 text", "[kv_get k3]", nil},
		{"c o3 add 1", "[call o3 add 1]", nil},
		{"s", "", wasm.ErrSteps},
		{"i", "", wasm.ErrSteps},
		{"r", "[call o5 add 1]", nil}, // one run stays within the step limit; only a rerun exceeds it
		{"m", "", wasm.ErrMemory},
		{"x", "", wasm.ErrTrap},
	} {
		got, steps, err := run(t, m, memory, tc.body)
		if got != tc.want || !errors.Is(err, tc.err) || steps > 1_000_000 {
			t.Errorf("body %s: got %q, %v after %d steps; want %q, %v", tc.body, got, err, steps, tc.want, tc.err)
		}
	}
	memory.Unwiped = true
	run(t, m, memory, "secret")
	if got, _, _ := run(t, m, memory, "hello"); !strings.HasPrefix(got, leak+"secret") {
		t.Errorf("guest with reused memory: got %q, want the leaked data", got)
	}
}

func BenchmarkGuest(b *testing.B) {
	m, err := host.Compile(module(fails))
	if err != nil {
		b.Fatal(err)
	}
	for _, body := range []string{"hello", "s"} {
		b.Run(body, func(b *testing.B) {
			memory := &wasm.Memory{}
			for b.Loop() {
				run(b, m, memory, body)
			}
		})
	}
}

func TestCompilerRejectsCodeThatEscapesLimits(t *testing.T) {
	head := []byte("\x00asm\x01\x00\x00\x00")
	plain := join(section(1, vector(join(0x60, vector(), vector()))), section(3, vector(one(0))))
	for _, tc := range []struct {
		module []byte
		want   string
	}{
		{[]byte("#!/bin/sh"), "it does not begin as a WebAssembly module"},
		{join(head, plain, section(8, one(0)), section(10, vector(body(nil)))), "it has a start function"},
		{join(head, plain, section(5, vector(join(0, 65))), section(10, vector(body(nil)))), "it begins with more memory than it may have"},
		{join(head, plain, section(10, vector(body(join(number(1), 0x24, 0))))), "function 0: it names a global that there is not"},
		{join(head, section(1, vector(join(0x60, vector(), vector()))), section(2, vector(join(text("edge"), text("exec"), 0, 0)))), "it imports edge.exec, which nobody offers"},
	} {
		if _, err := host.Compile(tc.module); err == nil || !strings.HasPrefix(err.Error(), tc.want) {
			t.Errorf("Compile: got the error %v, want %s", err, tc.want)
		}
	}
}
