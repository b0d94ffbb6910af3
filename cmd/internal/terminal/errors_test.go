package terminal

import "testing"

func TestWrapErrorBreaksOnlyBetweenClauses(t *testing.T) {
	for _, test := range []struct{ name, message, want string }{
		{"short", "lab: no such run", "lab: no such run"},
		{"list", "lab: unknown fault (kill, pause, partition)", "lab: unknown fault\n  (kill, pause,\n  partition)"},
		{"command", "no node; use lab run queue --bin ./node", "no node;\n  use lab run queue --bin ./node"},
		{"double quotes", `bad value "one, \"two, three, four"`, `bad value "one, \"two, three, four"`},
		{"apostrophe", "lab's hint: sh -c 'one, two, three'", "lab's hint:\n  sh -c 'one, two, three'"},
		{"path", "open /home/me/runs, old (2)/a: denied", "open /home/me/runs, old (2)/a:\n  denied"},
		{"later lines", "failed\n\tone, two, three, four, five", "failed\n\tone, two, three, four, five"},
	} {
		if got := WrapError(test.message, 20); got != test.want {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}
