package settlement

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/limits"
	"faultlab/nodes/replicated"
)

// The design's knobs. Those of consensus come from package replicated.
var (
	keyWindow = durationKnob("idempotency-window", Retention, 4*time.Second, 10*time.Minute,
		"minimum time for which a shard keeps a payment and its key after the payment ends")
	paymentExpiry = durationKnob("payment-expiry", DefaultExpiry, 2*time.Second, MaxExpiry,
		"ledger time after which an undecided payment expires, unless its client sets a time")
	quoteLifetime = durationKnob("quote-lifetime", QuoteFor, 500*time.Millisecond, time.Minute,
		"ledger time for which an FX quote is valid")
	quoteTimeout = durationKnob("quote-timeout", 600*time.Millisecond, 300*time.Millisecond, 700*time.Millisecond,
		"time without a reply from the FX engine after which a leader answers that there is no quote")
	rateInterval = durationKnob("rate-interval", 500*time.Millisecond, 100*time.Millisecond, time.Second,
		"interval between updates of the exchange rates")
	windowLength = durationKnob("window-length", WindowLength, time.Second, time.Minute,
		"ledger time after which a settlement window closes automatically")
	resendInterval = durationKnob("resend-interval", 400*time.Millisecond, 200*time.Millisecond, time.Second,
		"time without a reply after which a leader repeats a step of a payment or a window")
	queryDelay = durationKnob("query-delay", time.Second, 200*time.Millisecond, 5*time.Second,
		"time for which a participant holds a reservation before it queries the coordinator")
	earlyReply = durationKnob("early-reply-delay", 600*time.Millisecond, 100*time.Millisecond, time.Second,
		"time after which a leader answers an unfinished payment with the state accepted")
	scrubInterval = durationKnob("scrub-interval", ScrubEvery, 200*time.Millisecond, time.Second,
		"interval at which a node verifies one segment on disk and retries its repairs")
	blockEntries = nodes.Knob{
		Name: "block-entries", Default: BlockSize, Min: 8, Max: 256, Fixed: true, // it defines the chain of hashes
		About: "ledger entries in one signed block",
	}
	keptSegments = nodes.IntKnob("kept-segments", 2, 1, 4,
		"full segments of entries that compaction retains")
	retentionPeriod = nodes.Knob{
		Name: "retention-period", IsDuration: true, Operated: 24 * time.Hour,
		Default: int64(20 * time.Second), Min: int64(15 * time.Second), Max: int64(2 * time.Minute),
		About: "minimum time for which a shard keeps an entry before it compacts the entry automatically",
	}

	knobs = []nodes.Knob{
		keyWindow, paymentExpiry, quoteLifetime, quoteTimeout, rateInterval, windowLength, resendInterval, queryDelay,
		earlyReply, scrubInterval, blockEntries, keptSegments, retentionPeriod, limits.Quota,
	}
)

// durationKnob returns a knob whose range includes its default.
func durationKnob(name string, value, least, most time.Duration, about string) nodes.Knob {
	return nodes.DurationKnob(name, value, min(least, value), max(most, value), about)
}

// A Tuning holds the timeouts and sizes that the nodes use in one run. Workloads and checkers derive their bounds from it.
type Tuning struct {
	KeyWindow     time.Duration // idempotency-window
	PaymentExpiry time.Duration // payment-expiry
	QuoteLifetime time.Duration // quote-lifetime
	QuoteTimeout  time.Duration // quote-timeout
	RateInterval  time.Duration // rate-interval
	RateLifetime  time.Duration // time after its last update at which a rate is no longer quoted
	WindowLength  time.Duration // window-length
	Resend        time.Duration // resend-interval
	QueryDelay    time.Duration // query-delay
	EarlyReply    time.Duration // early-reply-delay
	ScrubInterval time.Duration // scrub-interval
	Tick          time.Duration // the resolution of a leader's timeouts
	Election      time.Duration // a shard's election timeout at the default of raft-election-timeout

	RetentionPeriod time.Duration // retention-period

	BlockEntries    uint64 // block-entries
	KeptSegments    uint64 // kept-segments
	SnapshotEntries uint64 // raft-snapshot-entries

	transferBytes int // transfer-bytes
}

// TuningOf returns the tuning of the run that has topology t.
func TuningOf(t nodes.Topology) Tuning {
	return Tuning{
		KeyWindow:     keyWindow.Duration(t),
		PaymentExpiry: paymentExpiry.Duration(t),
		QuoteLifetime: quoteLifetime.Duration(t),
		QuoteTimeout:  quoteTimeout.Duration(t),
		RateInterval:  rateInterval.Duration(t),
		RateLifetime:  staleAfter * rateInterval.Duration(t),
		WindowLength:  windowLength.Duration(t),
		Resend:        resendInterval.Duration(t),
		QueryDelay:    queryDelay.Duration(t),
		EarlyReply:    earlyReply.Duration(t),
		ScrubInterval: scrubInterval.Duration(t),
		Tick:          replicated.TickInterval,
		Election:      election,

		RetentionPeriod: retentionPeriod.Duration(t),

		BlockEntries:    uint64(blockEntries.Int(t)),
		KeptSegments:    uint64(keptSegments.Int(t)),
		SnapshotEntries: uint64(design().SnapshotKnob().Int(t)),

		transferBytes: limits.Transfer.Int(t),
	}
}

// ticks returns the number of whole ticks in d, and at least 1.
func ticks(d time.Duration) int { return max(1, int(d/replicated.TickInterval)) }
