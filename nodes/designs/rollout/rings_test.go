package rollout

import "testing"

// A hash assigns users to canaries and variants. The shares are as configured only if that hash spreads the users
// evenly for every version.
func TestRingsAndVariantsGetConfiguredShares(t *testing.T) {
	const users, regions = 100_000, 3
	near := func(n, ofTenThousand int) bool {
		return max(n-ofTenThousand*users/10_000, ofTenThousand*users/10_000-n) <= users/100
	}
	for version := 1; version <= 12; version++ {
		v := Version{Number: version, Config: Config{B: 30}}
		inRing, inBoth, b, bInRing := 0, 0, 0, 0
		for n := range uint64(users) {
			user := n * regions
			first, second := reached(version, few, user, regions), reached(version, some, user, regions)
			if first && !second {
				t.Fatalf("version %d: user %d is in the small canary, but not in the large one", version, user)
			}
			if first {
				inRing++
			}
			if second {
				inBoth++
			}
			if v.variant(user, "") == "b" {
				b++
				if first {
					bInRing++
				}
			}
			if !reached(version, whole, user, regions) || reached(version, whole, user+1, regions) || reached(version, shadow, user, regions) {
				t.Fatalf("version %d: the step whole must reach exactly the first region, and the shadow step no user", version)
			}
		}
		if !near(inRing, 500) || !near(inBoth, 2500) || !near(b, 3000) {
			t.Errorf("version %d, %d users: got canaries of %d and %d, and %d with variant b, want about 5%%, 25%% and 30%%", version, users, inRing, inBoth, b)
		}
		if bInRing < inRing*26/100 || bInRing > inRing*34/100 {
			t.Errorf("version %d, %d users in the small canary: got %d with variant b, want 26%% to 34%%", version, inRing, bInRing)
		}
	}
}
