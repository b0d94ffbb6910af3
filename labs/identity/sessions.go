package identity

import (
	"errors"
	"fmt"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/identity"
)

// A family is a session as its clients know it, by its refresh tokens.
type family struct {
	live  int    // the number of the refresh token that is good; 0: the code has not been spent
	ended bool   // by whoever may
	done  string // the requests that were given tokens, each with their number
}

// A renewal is a request with one of the refresh tokens; the code is number 0. An empty one ends the session.
type renewal struct {
	session, request string
	with             int
}

// The answers that the model tells apart, beside the number of the refresh token that was given.
type denied struct{}

func (denied) String() string { return "rejected" }

var model = linear.Model[family]{
	Name: "session",
	Key:  func(in any) string { return "session " + in.(renewal).session },
	Step: renew,
	Say: func(in, out any) string {
		r := in.(renewal)
		switch {
		case r.request == "":
			return "revocation"
		case out == nil:
			return fmt.Sprintf("request %q with refresh token %d: outcome unknown", r.request, r.with)
		}
		if given, tells := out.(int); tells {
			return fmt.Sprintf("request %q with refresh token %d: got refresh token %d", r.request, r.with, given)
		}
		return fmt.Sprintf("request %q with refresh token %d: %v", r.request, r.with, out)
	},
	// A token is given for the one before it, and what is refused may be so for all that came before.
	Binds: func(in, out any) (gives, needs []string) {
		r := in.(renewal)
		if r.request == "" {
			return []string{"end"}, nil
		}
		gives, needs = []string{fmt.Sprint("token ", r.with+1)}, []string{fmt.Sprint("token ", r.with)}
		if _, tells := out.(int); !tells {
			gives = append(gives, "end")
		}
		if _, no := out.(denied); no {
			needs = []string{linear.Everything}
		}
		return gives, needs
	},
}

func renew(s family, in, out any) (family, error) {
	r := in.(renewal)
	if r.request == "" {
		s.ended = true
		return s, nil
	}
	given, tells := out.(int)
	_, no := out.(denied)
	_, before, known := strings.Cut(s.done, "\n"+r.request+"=")
	switch {
	case s.ended:
		if tells {
			return s, errors.New("the session had ended")
		}
		return s, nil
	case known:
		number, _, _ := strings.Cut(before, "\n")
		if no || tells && number != fmt.Sprint(given) {
			return s, fmt.Errorf("this request had already got refresh token %s", number)
		}
		return s, nil
	case r.with < s.live:
		if tells {
			return s, fmt.Errorf("the valid refresh token was %d", s.live)
		}
		s.ended = true
		return s, nil
	case r.with > s.live || no || tells && given != s.live+1:
		return s, fmt.Errorf("the session was live with refresh token %d", s.live)
	}
	s.live++
	s.done += fmt.Sprintf("\n%s=%d\n", r.request, s.live)
	return s, nil
}

// oneLiveRefresh judges each session by the model. That a request was refused says nothing of its earlier tries, one of which may
// have been done: that is an operation of its own, of which nothing is known.
func oneLiveRefresh(f *facts) history.Result {
	repeated, stolen := 0, 0
	seen := map[string]bool{}
	view := func(op *history.Op) (all []linear.Op) {
		switch in := op.In.(type) {
		case identity.Revoke:
			if f.refreshes[in.Token] == "" {
				return nil // guessed
			}
			return []linear.Op{linear.From(op, renewal{session: sessionOf(in.Token)}, nil)}
		case identity.Disable:
			for _, id := range f.of(in.Org + "/" + in.User) {
				all = append(all, linear.From(op, renewal{session: id}, nil))
			}
			return all
		case identity.Token:
			if f.missing[op.Index] != "" {
				return nil // who is refused, and changes nothing
			}
			r := renewal{f.cameOf(in.Code + in.RefreshToken), f.named(in.ClientAssertion), numberOf(in.RefreshToken)}
			if f.sessions[r.session] == nil {
				return nil
			}
			if out, ok := op.Out.(identity.Tokens); ok {
				if r.with > 0 && seen[r.request] {
					repeated++
				}
				seen[r.request] = true
				return []linear.Op{linear.From(op, r, numberOf(out.RefreshToken))}
			}
			perhaps := linear.From(op, r, nil)
			perhaps.Outcome = history.Unknown
			if !refused(op) {
				return []linear.Op{perhaps}
			}
			if r.with > 0 && len(f.buys[in.RefreshToken]) > 1 {
				stolen++
			}
			no := linear.From(op, r, nil)
			no.Out, no.Outcome = denied{}, history.OK
			return []linear.Op{no, perhaps}
		}
		return nil
	}
	r := checker.Linearizable[family]{Model: model, View: view, AtLeast: 50}.Check(f.h)
	r = judging.Enough(r, repeated, 20, "refreshes were retried")
	return judging.Enough(r, stolen, f.minimum(10), "refreshes reused a spent token")
}
