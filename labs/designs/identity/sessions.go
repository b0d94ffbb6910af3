package identity

import (
	"errors"
	"fmt"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/identity"
)

// A family is the model's state of one session, which clients observe through its refresh tokens.
type family struct {
	live  int    // the number of the valid refresh token; 0 until the code is redeemed
	ended bool   // the session was revoked, or one of its credentials was reused
	done  string // the requests that got tokens, each with the number of its refresh token
}

// A renewal is the input of the session model: a refresh, a code redemption or a revocation. The field "with" is the
// number of the presented refresh token, or 0 for the authorization code. The field "request" is empty for a revocation.
type renewal struct {
	session, request string
	with             int
}

// denied is the model's output for a rejected request. The output of a successful request is the number of its new
// refresh token.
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
	// Each refresh token depends on the previous one. A rejection may depend on any other operation that changes the
	// session.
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

// oneLiveRefresh checks I2: the history of each session must be linearizable. A rejection does not show that earlier
// attempts of the request had no effect. A rejected request therefore also adds an operation with an unknown outcome.
func oneLiveRefresh(f *facts) history.Result {
	repeated, stolen := 0, 0
	seen := map[string]bool{}
	view := func(op *history.Op) (all []linear.Op) {
		switch in := op.In.(type) {
		case identity.Revoke:
			if f.refreshes[in.Token] == "" {
				return nil // a guessed token ends no session
			}
			return []linear.Op{linear.From(op, renewal{session: sessionOf(in.Token)}, nil)}
		case identity.Disable:
			for _, id := range f.of(in.Org + "/" + in.User) {
				all = append(all, linear.From(op, renewal{session: id}, nil))
			}
			return all
		case identity.Token:
			if f.missing[op.Index] != "" {
				return nil // an invalid request is rejected, and changes nothing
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
	return judging.Enough(r, stolen, 10, "refreshes reused a spent token")
}
