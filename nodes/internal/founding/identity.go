package founding

import (
	"fmt"
	"strings"
)

// An Identity distinguishes one founding of a Raft group from all others, as etcd's cluster id does. Raft needs that: it takes
// two entries with the same index and term for equal, and every founding starts at index 1 in term 1.
//
// Founders cannot agree on an id before they have a log, so an Identity is a set of tokens. Each founder picks a random
// token for its position in the topology, and members merge their sets from the first election on. A member that has an
// entry therefore knows the tokens of a majority of the founders. Two majorities share a position, so members of two
// foundings have different tokens for it.
//
// The text is the sorted tokens. Each has a position in 4 hexadecimal digits, and a random number in 8.
type Identity string

const (
	positionDigits = 4
	tokenDigits    = positionDigits + 8
)

// Legacy marks a founding in which a release without identities took part. Its members pick their tokens when they are
// upgraded, so their sets may at first have no position in common.
const Legacy Identity = "000000000000"

// Token returns the identity with one founder's token. Positions count from 1.
func Token(position uint16, random uint32) Identity {
	return Identity(fmt.Sprintf("%04x%08x", position, random))
}

// Len returns the number of tokens, including Legacy.
func (a Identity) Len() int { return len(a) / tokenDigits }

// has reports whether the identity has a token for the position of the given token.
func (a Identity) has(token Identity) bool { return a.at(token) != "" }

// at returns the identity's token for the position of the given token, or "".
func (a Identity) at(token Identity) Identity {
	for ; len(a) >= tokenDigits; a = a[tokenDigits:] {
		if a[:positionDigits] == token[:positionDigits] {
			return a[:tokenDigits]
		}
	}
	return ""
}

// Compare reports whether two identities are known to belong to the same founding, or to different foundings. Both
// results are false if the identities have too few tokens to tell.
func (a Identity) Compare(b Identity) (same, different bool) {
	for rest := Identity(strings.TrimPrefix(string(b), string(Legacy))); len(rest) >= tokenDigits; rest = rest[tokenDigits:] {
		switch a.at(rest) {
		case "":
		case rest[:tokenDigits]:
			same = true
		default:
			return false, true
		}
	}
	if a.has(Legacy) {
		a, b = b, a
	}
	// Founders that have held an election without a legacy member belong to a later founding than any legacy member.
	return same, !same && b.has(Legacy) && !a.has(Legacy) && a.Len() > 1
}

// Merge returns the tokens of both identities, which must not belong to different foundings.
func (a Identity) Merge(b Identity) Identity {
	for ; len(b) >= tokenDigits; b = b[tokenDigits:] {
		if a.has(b) {
			continue
		}
		i := 0
		for i < a.Len()*tokenDigits && a[i:] < b {
			i += tokenDigits
		}
		a = a[:i] + b[:tokenDigits] + a[i:]
	}
	return a
}
