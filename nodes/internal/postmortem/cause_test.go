package postmortem

import "testing"

func TestCauseOmitsValuesThatDifferBetweenRuns(t *testing.T) {
	const goroutine = "\n\ngoroutine 7 [running]:\n"
	for want, outputs := range map[string][]string{
		"store.(*Log).apply: index out of range with length": {
			"panic: runtime error: index out of range [3] with length 3" + goroutine +
				"example.com/store.(*Log).apply(0xc000012345)\n\texample.com/store/log.go:41 +0x1d\n",
			"http: panic serving a client" + goroutine + "main.handle()\n\tmain.go:9\n" +
				"panic: runtime error: index out of range [1] with length 0" + goroutine +
				"example.com/store.(*Log).apply()\n\texample.com/store/log.go:41\n",
			"a new log line\npanic: runtime error: index out of range [9] with length 2" + goroutine +
				"slices.Insert[...](...)\n\t/go/src/slices/slices.go:9\n" +
				"example.com/store.(*Log).apply.func2()\n\t/src/moved.go:77 +0x2f\n",
		},
		"handle: KeyError": {
			"Traceback (most recent call last):\n  File \"a.py\", line 9, in <module>\n    main()\n" +
				"  File \"a.py\", line 3, in handle\n    d[k]\n    ~^^^\nKeyError: 'x'\n",
			"  File \"b.py\", line 5, in handle\n    d[k]\nKeyError: 7",
		},
		"exit: cannot open bad checksum": {
			"started\n2026/01/02 03:04:05 n1: cannot open /data/wal: bad checksum 0xfe\n",
			"1:M 28 Dec 2026 03:04:05.678 # cannot open \"x\": bad checksum",
			`{"level":"fatal","ts":1.5,"msg":"cannot open: bad checksum","path":"x"}`,
			"cannot open: bad checksum\n    at read (/a.js:1:2)\n\nNode.js v22.1.0\n",
		},
		"exit": {"", "\n", "42"},
	} {
		for _, output := range outputs {
			if got := Cause(output); got != want {
				t.Errorf("Cause(%q) = %q, want %q", output, got, want)
			}
		}
	}
}
