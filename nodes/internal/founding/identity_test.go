package founding

import "testing"

func TestCompareSeparatesFoundings(t *testing.T) {
	a1, a2, a3, other2 := Token(1, 7), Token(2, 8), Token(3, 9), Token(2, 5)
	for _, c := range []struct {
		name            string
		a, b            Identity
		same, different bool
	}{
		{"a common token", a1 + a2, a2 + a3, true, false},
		{"two tokens for one position", a1 + a2, a1 + other2, false, true},
		{"a late founder", a1 + a2, a3, false, false},
		{"an empty disk", a1 + a2, "", false, false},
		{"two upgraded members", Legacy + a1 + a2, Legacy + a3, false, false},
		{"an upgraded member of an earlier founding", a1 + a2, Legacy + a3, false, true},
		{"a late founder among upgraded members", Legacy + a1 + a2, a3, false, false},
		{"a founder that has not heard of a legacy member", Legacy + a1 + a2, a1 + a2, true, false},
		{"a truncated text", a1 + a2[:7], a2[:5], false, false},
	} {
		for _, pair := range [][2]Identity{{c.a, c.b}, {c.b, c.a}} {
			if same, different := pair[0].Compare(pair[1]); same != c.same || different != c.different {
				t.Errorf("%s: %q.Compare(%q) = %t, %t", c.name, pair[0], pair[1], same, different)
			}
		}
	}
}

func TestMergeSortsTheTokensOfBothIdentities(t *testing.T) {
	a, b := Token(1, 7)+Token(300, 1), Legacy+Token(1, 7)+Token(2, 0xffffffff)
	want := b + Token(300, 1)
	if a.Merge(b) != want || b.Merge(a) != want {
		t.Errorf("got %q and %q, want %q", a.Merge(b), b.Merge(a), want)
	}
}
