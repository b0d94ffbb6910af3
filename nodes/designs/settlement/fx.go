package settlement

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// staleAfter is the number of missed updates after which rates are no longer quoted.
const staleAfter = 4

// An engine is the FX engine, which issues quotes. Its state is lost in a crash and rebuilt. Only its signatures bind it.
type engine struct {
	service
	signer
	tuning *Tuning
	rates  map[string]int64 // by "EUR/USD", times RateUnit
	age    int              // consecutive updates that the rate source has missed
	issued uint64
	life   uint64 // random per boot, so that quote ids are unique across restarts
}

// pairs holds the initial rates, in minor units of the second currency per minor unit of the first, times RateUnit.
var pairs = []struct {
	name string
	rate int64
}{
	{"EUR/USD", 1_084_300}, {"EUR/JPY", 1_687_100}, {"USD/JPY", 1_555_900},
}

// traded reports whether the engine has a rate between two currencies.
func traded(from, to string) bool {
	for _, p := range pairs {
		if p.name == from+"/"+to || p.name == to+"/"+from {
			return true
		}
	}
	return false
}

func newEngine(env nodes.Env, tuning *Tuning) *engine {
	e := &engine{tuning: tuning, rates: map[string]int64{}, service: newService(), life: env.Rand().Uint64() >> 24}
	for _, p := range pairs {
		e.rates[p.name] = p.rate
	}
	env.After(e.tuning.RateInterval, "rates")
	return e
}

// renew updates the rates from the simulated source. They move a little each time.
func (e *engine) renew(env nodes.Env) {
	env.After(e.tuning.RateInterval, "rates")
	if e.be == "down" {
		e.age++
		return
	}
	e.age = 0
	for _, p := range pairs {
		e.rates[p.name] += env.Rand().Int64N(p.rate/500) - p.rate/1000
	}
}

// rate returns the minor units of to that are paid per minor unit of from, times RateUnit. It returns 0 for an unknown pair.
func (e *engine) rate(from, to string) int64 {
	if r := e.rates[from+"/"+to]; r > 0 {
		return r
	}
	if r := e.rates[to+"/"+from]; r > 0 {
		return RateUnit * RateUnit / r
	}
	return 0
}

// price replies to a ledger node's request for a quote.
func (e *engine) price(env nodes.Env, from nodes.ID, b PriceQuote) {
	p := Priced{Shard: b.Shard, Request: b.Request}
	switch rate := e.rate(b.From, b.To); {
	case e.age >= staleAfter:
		env.Reached("settlement: rates were stale")
		p.Why = "the rates are stale"
	case rate == 0:
		p.Why = fmt.Sprintf("no rate for %.40s to %.40s", b.From, b.To)
	default:
		e.issued++
		q := Quote{
			ID: fmt.Sprintf("q%x.%d", e.life, e.issued), Client: b.Client, From: b.From, To: b.To, Rate: rate,
			Issued: b.AsOf, Until: b.AsOf + int64(e.tuning.QuoteLifetime),
		}
		q.Sig = e.sign(env, QuoteBytes(&q))
		env.Emit(Issued{q})
		p.Quote = &q
	}
	e.answer(env, from, p)
}

// price requests a quote from the engine for a waiting client.
func (l *leader) price(env nodes.Env, a replicated.Asker, b GetQuote) {
	l.counter++
	name := fmt.Sprintf("client %x.%d", l.started, l.counter)
	l.group.Wait(name, a, b)
	l.askPrice(env, name, b.Client, b.From, b.To)
}

func (l *leader) askPrice(env nodes.Env, name, client, from, to string) {
	if l.layout.FX != "" {
		env.Send(l.layout.FX, PriceQuote{l.Name, name, client, from, to, l.ledgerTime(env)})
	}
}

// priced passes a quote to the client or the payment that waits for it.
func (l *leader) priced(env nodes.Env, b Priced) {
	waited := l.group.Reply(env, b.Request, func(*replicated.Waiter) any {
		if b.Quote == nil {
			return NoQuote{b.Why}
		}
		return *b.Quote
	})
	if d := l.drive(b.Request); !waited && d != nil && b.Quote != nil && !d.p.priced() && d.p.State == Accepted {
		l.propose(env, &command{Do: quote, Payment: b.Request, Quote: *b.Quote})
	}
}
