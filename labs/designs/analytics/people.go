package analytics

import (
	"strings"

	"faultlab/nodes/pack"
)

// people is the number of users in each region, or 3000 in all. It does not include the malicious users.
const people = 1000

// name returns the name of user n of a region. If cheat is true, the user is malicious, and the part after the slash
// starts with x.
func name(region string, n int, cheat bool) string {
	first := byte('k')
	if cheat {
		first = 'x'
	}
	word := [8]byte{first}
	for i, rest := 1, n*7919+104729; i < len(word); i++ {
		word[i] = byte('a' + rest%23)
		rest /= 23
		rest += n
	}
	return region + "/" + string(word[:])
}

func cheats(user string) bool { return strings.Contains(user, "/x") }

// truth returns a user's true bucket for a metric. The lab knows this value, and the system must keep it private.
func truth(user, metric string) int { return int(pack.Hash(user+" "+metric) >> 32 % 8) }
