package logs

import "testing"

func TestPatternIgnoresOnlyNumbersIDsAndTimes(t *testing.T) {
	for _, test := range []struct {
		a, b string
		same bool
	}{
		{"1:M 31 Dec 2026 23:59:59.1 * saved 5 keys", "12:M 01 Jan 2027 00:00:00.123 * saved 512 keys", true},
		{"session 8e9e05c5-beef-4f2a expired on node-1", "session deadbeef-11aa-cafe expired on node-2", true},
		{`{"level":"warn","ts":"a","caller":"x.go:1","msg":"slow","took":"1s"}`, "warn: slow took=20ms", true},
		{"saved 5 keys", "lost 5 keys", false},
		{`{"msg":"open","error":"no such file"}`, `{"msg":"open","error":"bad checksum"}`, false},
	} {
		if same := Pattern(test.a) == Pattern(test.b); same != test.same {
			t.Errorf("%q and %q have the same pattern: %t", test.a, test.b, same)
		}
	}
}
