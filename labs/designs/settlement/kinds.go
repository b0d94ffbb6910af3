package settlement

import (
	"faultlab/checker/history"
	"faultlab/checker/ledger"
	s "faultlab/nodes/designs/settlement"
)

// requestKind names the kind of a successful request, or returns ""; see labs.Lab.Display.KindOf.
func requestKind(op *history.Op) string {
	switch in := op.In.(type) {
	case s.Pay:
		home, from, to := ledger.Shard(in.Client), ledger.Shard(in.From), ledger.Shard(in.To)
		switch {
		case ledger.Region(from) != ledger.Region(home) || ledger.Region(to) != ledger.Region(home):
			return "payment between regions"
		case from != home || to != home:
			return "payment between shards of one region"
		case in.Quote == nil && ledger.Currency(in.From) != ledger.Currency(in.To):
			return "payment in one shard, for which the ledger gets a quote"
		}
		return "payment in one shard"
	case s.GetBalance:
		if ledger.Region(ledger.Shard(in.Account)) == op.Region {
			return "balance in the client's region"
		}
		return "balance in another region"
	case s.GetStatement:
		return "account statement"
	case s.GetQuote:
		return "quote"
	}
	return ""
}
