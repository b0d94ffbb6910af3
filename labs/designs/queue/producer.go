package queue

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

// producerOf returns the name of a client's first producer. That of client c1 is p1, because c1 is also a node.
func producerOf(c *labs.Client) string { return "p" + string(c.ID[1:]) }

// A producer sends values under its own name, numbered from 1. It retries a send that got no reply under the same numbers,
// at once or later. It repeats no send for longer than bounds.retryFor.
type producer struct {
	name   string
	number uint64        // the last number that it used
	newest time.Duration // when it used that number
	crowd  int           // sends that are left of a burst
	hot    string        // the key of the burst
	owed   *q.Send       // the newest send, if it got no reply
	tries  int           // of owed
	late   []issued      // unanswered sends and skipped numbers, to be sent after a higher number
	first  *issued       // to be repeated when it has long left the deduplication window
	recent []issued      // to be repeated while the window has them, or has just dropped them
	turn   int           // the index in recent, when all are repeated
}

// An issued is a send and the time at which its numbers were first used.
type issued struct {
	q.Send
	at time.Duration
}

const (
	// keepsake is the value of a send that is repeated after it has left the deduplication window.
	keepsake = "keepsake"
	// lonely is the value of a send that goes to one gateway once, so that its reply is all that is known of it.
	lonely = "lonely"
	// dormant is the value of a producer's only send, which is repeated shortly before the producer expires.
	dormant = "dormant"
)

// apart reports whether a send is one that availability and latency do not count.
func apart(s q.Send) bool {
	return len(s.Values) == 1 && (s.Values[0] == keepsake || s.Values[0] == lonely)
}

func (p *producer) next(w *workload, c *labs.Client) any {
	if body := p.retry(w, c); body != nil {
		return body
	}
	if s := p.repeat(w, c.Rand); s != nil {
		return s.Send
	}
	if body := w.reuse(c); body != nil {
		return body
	}
	if body := w.unusual(c); body != nil {
		return body
	}
	return p.fresh(w, c)
}

// retry continues with the newest send if that got no reply. It returns nil if there is none, or if the producer gives up.
func (p *producer) retry(w *workload, c *labs.Client) any {
	if p.owed == nil || w.tooOld(p.newest) {
		p.owed = nil
		return nil
	}
	if w.phase == history.Safety && !w.foreign && c.Rand.IntN(3) == 0 { // a gateway may be cut off just now
		return w.glimpse(c)
	}
	p.tries++
	switch n := c.Rand.IntN(10); {
	case p.tries > 4 || n == 0:
		p.late, p.owed = append(p.late, issued{*p.owed, p.newest}), nil
	case n == 1: // the producer crashes, and its successor has another name
		*p = producer{name: fmt.Sprintf("%s-%d", producerOf(c), c.Number)}
	default:
		return *p.owed
	}
	return nil
}

// tooOld reports whether it is too late to repeat a send that was issued at a time.
func (w *workload) tooOld(at time.Duration) bool { return w.now-at > w.retryFor }

// repeat returns an earlier send to be sent now, or nil.
func (p *producer) repeat(w *workload, r *rand.Rand) *issued {
	p.late = slices.DeleteFunc(p.late, func(s issued) bool { return w.tooOld(s.at) })
	for len(p.recent) > 8*w.DedupWindow || len(p.recent) > 0 && w.tooOld(p.recent[0].at) {
		p.recent = p.recent[1:]
	}
	if len(p.late) > 0 && p.late[0].Number < p.number && r.IntN(3) == 0 {
		s := p.late[0]
		p.late = p.late[1:]
		return &s
	}
	if s := p.first; s != nil && p.number > s.Number+4*uint64(w.DedupWindow) && r.IntN(100) == 0 && !w.tooOld(s.at) {
		return s
	}
	if w.foreign || len(p.recent) == 0 {
		return nil
	}
	return p.repeatRecent(w, r)
}

// repeatRecent returns a send that is in the deduplication window or at its edge, or nil. After a forced promotion it goes
// through all recent sends to the promoted keyspace.
func (p *producer) repeatRecent(w *workload, r *rand.Rand) *issued {
	window := p.recent[max(0, len(p.recent)-w.DedupWindow):]
	if w.lending(w.seized) && r.IntN(3) > 0 {
		for range window {
			p.turn++
			if s := &window[p.turn%len(window)]; s.Home == w.seized && !w.isQuietKey(s.Key) {
				return s
			}
		}
	}
	if r.IntN(15) > 0 {
		return nil
	}
	if p.first != nil && r.IntN(3) == 0 {
		if s := p.nthLast(w.DedupWindow + r.IntN(4)); s != nil {
			return s
		}
	}
	if s := &window[r.IntN(len(window))]; !w.isQuietKey(s.Key) {
		return s
	}
	return nil
}

// nthLast returns the nth last send to the quarter that has the producer's busiest key, or nil. Each shard has its own window.
func (p *producer) nthLast(n int) *issued {
	busiest := quarterOf(p.first.Key)
	for i := len(p.recent) - 1; i >= 0; i-- {
		if s := &p.recent[i]; s.Home == p.first.Home && quarterOf(s.Key) == busiest {
			if n--; n == 0 {
				return s
			}
		}
	}
	return nil
}

// unusual occasionally returns a special request, and otherwise nil. Third-party nodes get only the lonely send.
func (w *workload) unusual(c *labs.Client) any {
	single := func(producer string, number uint64, value string) q.Send {
		k := key(c.Region, c.Rand.IntN(keys))
		return q.Send{Home: c.Region, Key: k, Producer: producer, Number: number, Values: []string{value}}
	}
	switch r := c.Rand; {
	case !w.foreign && r.IntN(100) == 0:
		return nextInvalid(w, c)
	case !w.foreign && w.phase == history.Recovery && r.IntN(12) == 0:
		return w.wakeDormant(c.Region)
	case w.phase != history.Safety:
	case r.IntN(12) == 0:
		return single(producerOf(c)+" "+lonely, c.Number+1, lonely)
	case w.foreign:
	case r.IntN(40) == 0:
		return w.glimpse(c)
	case r.IntN(40) == 0:
		return single(fmt.Sprintf("%s %s %d", producerOf(c), dormant, c.Number), 1, dormant)
	}
	return nil
}

// wakeDormant returns the send of the region's dormant producer that is closest to its expiry, or nil. No fault delays a
// request in the recovery phase, so the only margins are the request's deadline and 10% for clocks that ran fast.
func (w *workload) wakeDormant(region string) any {
	if w.now < w.healed+requestDeadline { // w.now is stale if all clients had crashed
		return nil
	}
	for len(w.dormant[region]) > 0 {
		s := w.dormant[region][0]
		w.dormant[region] = w.dormant[region][1:]
		if w.now+requestDeadline-s.at < w.remembered*9/10 && !w.isQuietKey(s.Key) {
			return s.Send
		}
	}
	return nil
}

// fresh returns a send with new numbers.
func (p *producer) fresh(w *workload, c *labs.Client) q.Send {
	r := c.Rand
	s := q.Send{Producer: p.name, Number: p.number + 1}
	s.Home, s.Key = w.target(c)
	values, repeatable := p.shape(w, c, &s)
	if len(p.late) == 0 && r.IntN(150) == 0 {
		for range 1 + r.IntN(2) { // these numbers are skipped now and sent too late
			skipped := q.Send{Home: s.Home, Key: s.Key, Producer: p.name, Number: s.Number, Values: []string{"late"}}
			p.late = append(p.late, issued{skipped, w.now})
			s.Number++
		}
	}
	if p.first == nil && s.Home == c.Region {
		s.Key, s.Values, values = key(s.Home, 0), []string{keepsake}, 0
		p.first = &issued{s, w.now}
	}
	for range values {
		s.Values = append(s.Values, payload(r))
	}
	p.number, p.newest = s.Number+uint64(len(s.Values))-1, w.now
	if repeatable {
		p.recent = append(p.recent, issued{s, w.now})
	}
	return s
}

// target picks the keyspace and the key of a send.
func (w *workload) target(c *labs.Client) (home, k string) {
	home = c.Region
	if c.Rand.IntN(7) == 0 {
		home = w.other(c)
	}
	k = key(home, c.Rand.IntN(keys))
	if w.phase == history.Recovery {
		k = w.thinned(home, k, c)
	}
	return home, k
}

// shape may turn a send into part of a flood or a burst, or move it to a special key. It returns the number of values to
// add, and whether the send may be repeated after its acknowledgement.
func (p *producer) shape(w *workload, c *labs.Client, s *q.Send) (values int, repeatable bool) {
	r, local := c.Rand, s.Home == c.Region
	switch size := r.IntN(10); {
	case w.eve(c.Region) && w.flooded < floods:
		w.flooded++
		s.Home, s.Key = c.Region, key(c.Region, 0)
		return floodMax/2 + r.IntN(floodMax/2), w.flooded%2 == 1 // the other half returns only if the tail is resent
	case p.crowd > 0 && local:
		p.crowd--
		s.Key = p.hot
		return burstMax/2 + r.IntN(burstMax/2), true
	case w.isQuietKey(s.Key):
		if local {
			w.remoteTurns[s.Home] = 0
		}
	case w.huge && w.phase == history.Recovery && w.now > w.healed+w.aloneAfter:
		w.huge, s.Values = false, []string{strings.Repeat("h", w.ReplyBytes+1024)}
		return 1, false
	case local && r.IntN(1000) == 0:
		p.crowd, p.hot = burst, s.Key
	case r.IntN(4) == 0:
		s.Key = key(s.Home, 0)
	case r.IntN(40) == 0 && w.phase == history.Safety:
		s.Key = edgeKey(s.Home, r)
	case r.IntN(40) == 0:
		s.Key = fmt.Sprintf("%s/once c%s", s.Home, name(p.name[1:], s.Number)) // stored seeds depend on the hash of this text
	case size == 0:
		return 2 + r.IntN(batchMax-2), true
	case size < 3:
		return 2 + r.IntN(3), true
	}
	return 1, true
}

// done records the outcome of a send.
func (p *producer) done(w *workload, s q.Send, op *history.Op) {
	out, acked := op.Out.(q.SendOK)
	if acked && s.Values[0] == dormant && op.Phase == history.Safety {
		w.dormant[s.Home] = append(w.dormant[s.Home], issued{s, op.Call})
	}
	if acked && s.Values[0] == original {
		w.noteReusable(s, op)
	}
	if s.Producer != p.name {
		return
	}
	newest := s.Number+uint64(len(s.Values)) > p.number
	if acked && newest {
		w.noteAppended(out, p.newest)
	}
	switch owed := p.owed != nil && p.owed.Number == s.Number; {
	case op.Outcome == history.Unknown && newest && !overQuota(op): // retries would crowd out the sends on rare routes
		if !owed {
			p.owed, p.tries = &s, 0
		}
	case owed:
		p.owed = nil
	}
}

// isQuietKey reports whether a key is in the quiet quarter during the recovery phase.
func (w *workload) isQuietKey(key string) bool {
	home, _, _ := strings.Cut(key, "/")
	_, quiet, _ := w.quarters(home)
	return w.phase == history.Recovery && quarterOf(key) == quiet
}

// thinned returns a key such that one in quietShare sends goes to the quiet quarter of a keyspace. R1 needs a local
// send there, so the turn passes to the next local producer once remote ones have had three turns in a row.
func (w *workload) thinned(home, at string, c *labs.Client) string {
	w.sent[home]++
	due := w.sent[home]%quietShare == 0
	switch {
	case !due || home == c.Region:
	case w.remoteTurns[home] < 3:
		w.remoteTurns[home]++
	default:
		w.sent[home]--
		due = false
	}
	for range 100 {
		if w.isQuietKey(at) == due {
			break
		}
		at = key(home, c.Rand.IntN(keys))
	}
	return at
}

// long holds values of 1, 4 and 8 KiB.
var long = [...]string{strings.Repeat("x", 1024), strings.Repeat("p", 4096), strings.Repeat("pq", 4096)}

// payload generates a value. Most are short, and some are empty, long, or have unusual characters.
func payload(r *rand.Rand) string {
	switch n := r.IntN(1000); {
	case n < 20:
		return ""
	case n < 40:
		return []string{"žluťoučký kůň", "日本語のテキスト", "\u0000\u0001\n\t\"\\", "a\u2028b", "🐎", " "}[r.IntN(6)]
	case n < 55:
		return long[0]
	case n < 60:
		return long[1]
	case n < 62:
		return long[2]
	}
	return "v" + strconv.Itoa(r.IntN(100000))
}
