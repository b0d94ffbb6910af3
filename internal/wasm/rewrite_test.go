package wasm

import "testing"

// FuzzRewrite holds that whatever bytes come, Rewrite ends, with a program or an error.
func FuzzRewrite(f *testing.F) {
	f.Add([]byte("\x00asm\x01\x00\x00\x00\x0a\x06\x01\x04\x00\x03\x40\x0b\x0b"))
	f.Fuzz(func(t *testing.T, text []byte) {
		Rewrite(append([]byte("\x00asm\x01\x00\x00\x00"), text...))
	})
}
