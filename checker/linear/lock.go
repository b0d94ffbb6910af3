package linear

import (
	"fmt"
)

// Acquire takes the lock at Key. Its output is a bool, which is false if the lock was held. If Owner is set, only that owner
// may release the lock.
type Acquire struct{ Key, Owner string }

// Release releases the lock at Key. Its output is a bool, which is false if the lock was free or held by another Owner.
type Release struct{ Key, Owner string }

// A Holder is the state of a lock.
type Holder struct {
	Held bool
	By   string
}

// Mutex returns the model of one lock per key, initially free.
//
// It needs no exact check. Without owners, all acquisitions are equal and all releases are equal, and the search tries only
// one of each. The number of search states is therefore at most the stages times the unknown operations of either kind used
// so far.
func Mutex() Model[Holder] {
	return Model[Holder]{
		Name: "mutex",
		Key: func(in any) string {
			switch in := in.(type) {
			case Acquire:
				return in.Key
			case Release:
				return in.Key
			}
			panic(unsupportedOp(in))
		},
		Step: func(s Holder, in, out any) (Holder, error) {
			done := true
			switch in := in.(type) {
			case Acquire:
				if done = !s.Held; done {
					s = after(s, out, Holder{true, in.Owner})
				}
			case Release:
				if done = s.Held && s.By == in.Owner; done {
					s = after(s, out, Holder{})
				}
			default:
				return s, unsupportedOp(in)
			}
			if did, ok := out.(bool); ok && did != done {
				return s, fmt.Errorf("%s", s)
			}
			return s, nil
		},
		Say:  saySimple,
		Show: Holder.String,
		Binds: func(in, out any) (gives, needs []string) {
			if did, ok := out.(bool); ok && !did {
				return nil, []string{Everything}
			}
			switch in := in.(type) {
			case Acquire:
				return []string{"held by " + in.Owner}, []string{"free"}
			case Release:
				return []string{"free"}, []string{"held by " + in.Owner}
			}
			return nil, nil
		},
		Overwrites: true,
	}
}

// after returns next, or s if the output says that the operation had no effect.
func after(s Holder, out any, next Holder) Holder {
	if did, ok := out.(bool); ok && !did {
		return s
	}
	return next
}

func (h Holder) String() string {
	switch {
	case !h.Held:
		return "the lock is free"
	case h.By == "":
		return "the lock is held"
	}
	return h.By + " holds the lock"
}

// Take requests a lease. Its output is a fencing token, an int64 greater than all earlier tokens. Leases expire, so a
// new lease may be granted while a client still believes that it holds the old lease. The tokens distinguish the two
// clients.
type Take struct{ Key string }

// Use acts under a lease, with its token. Its output is a bool, which is false if a greater token has been used.
type Use struct {
	Key   string
	Token int64
}

// A Lease is the state of a fenced lease: the greatest token granted, and the greatest token used.
type Lease struct{ Given, Used int64 }

// FencedLease returns the model of one lease with fencing tokens per key (Kleppmann, "How to do distributed locking", 2016).
// Tokens are positive.
//
// It needs no exact check. Tokens order all Takes, and also all accepted Uses. The search therefore has at most two choices
// at each step, and at most one state for each pair of positions in the two orders.
func FencedLease() Model[Lease] {
	return Model[Lease]{
		Name: "fenced-lease",
		Key: func(in any) string {
			switch in := in.(type) {
			case Take:
				return in.Key
			case Use:
				return in.Key
			}
			panic(unsupportedOp(in))
		},
		Step: func(s Lease, in, out any) (Lease, error) {
			switch in := in.(type) {
			case Take:
				token, ok := out.(int64)
				if ok && token <= s.Given {
					return s, fmt.Errorf("token %d has been issued", s.Given)
				}
				if ok {
					s.Given = token
				}
				return s, nil
			case Use:
				accept := in.Token >= s.Used
				if in.Token > s.Given {
					return s, fmt.Errorf("no token above %d has been issued", s.Given)
				}
				if did, ok := out.(bool); ok && did != accept {
					return s, fmt.Errorf("token %d has been used", s.Used)
				}
				if accept {
					s.Used = in.Token
				}
				return s, nil
			}
			return s, unsupportedOp(in)
		},
		Say: saySimple,
		Binds: func(in, out any) (gives, needs []string) {
			switch in := in.(type) {
			case Take:
				if token, ok := out.(int64); ok {
					return []string{fmt.Sprint(token)}, nil
				}
				return nil, nil
			case Use:
				if did, ok := out.(bool); ok && !did {
					return nil, []string{Everything}
				}
				return []string{"use"}, []string{fmt.Sprint(in.Token)}
			}
			return nil, nil
		},
	}
}
