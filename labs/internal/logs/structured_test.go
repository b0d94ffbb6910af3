package logs

import "testing"

func TestAStructuredLogLineIsMadeReadable(t *testing.T) {
	for line, want := range map[string]string{
		`{"level":"INFO","ts":1.5,"caller":"a.go:1","msg":"opened","path":"/db","why":"a b","n":7}`: `info: opened path=/db why="a b" n=7`,
		`{"@message":"voted","peers":["a"],"none":null}`:                                            `voted peers=["a"] none=null`,
		`{"type":"init"}`:   `{"type":"init"}`,
		`{"msg":"cut short`: `{"msg":"cut short`,
		`plain`:             `plain`,
	} {
		if got := Readable(line); got != want {
			t.Errorf("%s became %s, want %s", line, got, want)
		}
	}
}
