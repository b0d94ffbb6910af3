package settlement

import (
	"errors"
	"strconv"

	"faultlab/labs"
	s "faultlab/nodes/designs/settlement"
)

// The load does not use the holder "me". An account @issue can always pay.
var manualRequests = []string{"pay EU1/@issue/EUR EU1/me/EUR 100", "balance EU1/me/EUR"}

// Manual returns a payment under a new key, or a read of a balance. The ledger itself rejects an invalid account.
func (w *workload) Manual(c *labs.Client, words []string) (labs.Request, error) {
	p := w.payer(c)
	switch {
	case p.audits:
		return labs.Request{}, nil
	case words[0] == "balance" && len(words) == 2:
		return w.request(s.GetBalance{Account: words[1]}, nil), nil
	case words[0] != "pay" || len(words) != 4:
		return labs.Request{}, errors.New("use pay FROM TO AMOUNT or balance ACCOUNT, as in balance EU1/me/EUR")
	}
	amount, err := strconv.ParseInt(words[3], 10, 64)
	if err != nil {
		return labs.Request{}, errors.New("the amount must be a whole number of cents")
	}
	body := s.Pay{Client: p.own.name, Key: w.newKey(p.own.name), From: words[1], To: words[2], Amount: amount}
	p.own.remember(body)
	return w.request(body, nil), nil
}
