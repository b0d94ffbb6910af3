package diagnose

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

func TestAHeaderIsReadPastAnyPayload(t *testing.T) {
	line := `{"body": {"x": [{"type": "inner"}, "\"}", 1], "type": "gr\u00fc\u00df", "y": {"code": 3}, "msg_id": 7 },` +
		` "other": {"type": "no"}, "dest": "n1", "src":"c1"}` + "\n"
	want := header{kind: "grüß", src: []byte(`"c1"`), dest: []byte(`"n1"`), id: []byte("7")}
	if got := readHeader([]byte(line)); !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for i := range line { // malformed lines must not panic
		readHeader([]byte(line[:i]))
		readHeader([]byte(line[i:]))
	}
}

func TestAHeaderAgreesWithTheJSONDecoder(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	words := []string{"type", "body", "msg_id", "src", "a", `"`, `\`, "{", "],", ":", "ü", ""}
	word := func() string { return words[r.IntN(len(words))] }
	var value func(depth int) any
	value = func(depth int) any {
		switch kind := r.IntN(4); {
		case kind == 0 && depth > 0:
			return []any{value(depth - 1), value(depth - 1)}
		case kind == 1 && depth > 0:
			return map[string]any{word(): value(depth - 1), word(): value(depth - 1)}
		case kind == 2:
			return r.IntN(100)
		}
		return word() + word()
	}
	for range 2000 {
		kind, id, src := word()+word(), r.IntN(100), word()
		body := map[string]any{word(): value(3), word(): value(3), "type": kind, "msg_id": id}
		line, _ := json.Marshal(map[string]any{word(): value(3), "src": src, "body": body})
		quotedSrc, _ := json.Marshal(src)
		if h := readHeader(line); h.kind != kind || string(h.id) != fmt.Sprint(id) || string(h.src) != string(quotedSrc) {
			t.Fatalf("got %q from %s", h, line)
		}
	}
}

func TestDiagnosticsAreBounded(t *testing.T) {
	d := New()
	long := strings.Repeat("x", 1000)
	for i := range 3 * maxRequests {
		d.Tap(nil)("n0", false, fmt.Appendf(nil, `{"src":"n1","body":{"type":"%d%s","msg_id":%[1]d}}`, i, long))
	}
	for i := range 10 {
		d.Log(0, "n0", tracebackHeader)
		for range 100 {
			d.Log(0, "n0", fmt.Sprintf(`  File "%d%s"`, i, long))
		}
		d.Log(0, "n0", "RecursionError")
	}
	counts, exceptions := d.Results()
	if len(counts) != maxTypes+1 || len(exceptions) != maxExceptions || len(d.recent)+len(d.older) > 2*maxRequests {
		t.Errorf("%d types, %d exceptions, %d requests", len(counts), len(exceptions), len(d.recent)+len(d.older))
	}
	if text, _ := json.MarshalIndent([]any{counts, exceptions}, "", "  "); len(text) > 20_000 {
		t.Errorf("%d bytes", len(text))
	}
}
