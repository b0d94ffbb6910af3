package multimaster_test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/internal/requestfuzz"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

func FuzzRequests(f *testing.F) {
	requestfuzz.Fuzz(f, requestfuzz.Design{
		Lab: multimaster.Lab(),
		Model: func(t nodes.Topology) requestfuzz.Model {
			return &model{nodes: t.IDs(), layout: mm.NewLayout(t), state: state{cells{}, map[string]any{}}}
		},
		Damages: func(request any) bool {
			_, flips := request.(mm.Flip)
			return flips
		},
	})
}

// cells holds the list and the integer of each key.
type cells map[string]mm.Row

// run executes a program on a copy of c. It returns an error if the program must abort.
func (c cells) run(ops []mm.Op) (cells, []mm.Result, error) {
	c = maps.Clone(c)
	results := make([]mm.Result, len(ops))
	set := func(key string, n int64) { c[key] = mm.Row{List: c[key].List, Int: n} }
	for i, op := range ops {
		switch old := c[op.Key]; op.F {
		case mm.Read:
			results[i] = mm.Result{List: old.List, Int: old.Int}
		case mm.Find:
			results[i].Rows = c.find(op)
		case mm.Append:
			c[op.Key] = mm.Row{List: append(slices.Clip(old.List), op.Value), Int: old.Int}
		case mm.Write, mm.CAS:
			if op.F == mm.CAS && old.Int != op.Old {
				return nil, nil, errors.New("its compare-and-set fails")
			}
			set(op.Key, op.Value)
		case mm.Transfer:
			if op.Value < 0 || old.Int < op.Value {
				return nil, nil, errors.New("its transfer is not covered")
			}
			set(op.Key, old.Int-op.Value)
			sum := new(big.Int).Add(big.NewInt(c[op.To].Int), big.NewInt(op.Value))
			if !sum.IsInt64() {
				return nil, nil, errors.New("its transfer overflows the destination")
			}
			set(op.To, sum.Int64())
		default:
			return nil, nil, errors.New("it has an unknown step")
		}
	}
	return c, results, nil
}

func (c cells) find(op mm.Op) (rows []mm.Row) {
	for key, r := range c {
		if op.Covers(key) && r.Int != 0 && op.Low <= r.Int && r.Int <= op.High {
			rows = append(rows, mm.Row{Key: key, Int: r.Int})
		}
	}
	slices.SortFunc(rows, func(a, b mm.Row) int { return cmp.Or(cmp.Compare(a.Int, b.Int), cmp.Compare(a.Key, b.Key)) })
	rows = rows[min(int(op.Skip), len(rows)):]
	return rows[:min(cmp.Or(int(op.Limit), len(rows)), len(rows))]
}

// agree returns an error if a key in read has another value in c.
func (c cells) agree(read cells) error {
	for _, key := range slices.Sorted(maps.Keys(read)) {
		if got, want := read[key], c[key]; got.Int != want.Int || !slices.Equal(got.List, want.List) {
			return fmt.Errorf("key %.60q holds %v, but the acknowledged transactions leave %v", key, got, want)
		}
	}
	return nil
}

// A state is the data of a sequential store, and its first reply to each transaction, by identity.
type state struct {
	cells
	replies map[string]any
}

// identity is equal for a transaction and its retries.
func identity(t mm.Txn) string {
	t.Ops = slices.Clone(t.Ops)
	for i, op := range t.Ops {
		if op.F != mm.Find {
			t.Ops[i] = mm.Op{F: op.F, Key: op.Key, To: op.To, Value: op.Value, Old: op.Old}
		}
	}
	return fmt.Sprintf("%#v", t)
}

func sameResults(a, b []mm.Result) bool {
	sameRow := func(a, b mm.Row) bool { return a.Key == b.Key && a.Int == b.Int }
	return slices.EqualFunc(a, b, func(a, b mm.Result) bool {
		return a.Int == b.Int && slices.Equal(a.List, b.List) && slices.EqualFunc(a.Rows, b.Rows, sameRow)
	})
}

// apply returns an error if the reply to a transaction is impossible in this state.
func (s *state) apply(t mm.Txn, reply any) error {
	id := identity(t)
	first, retried := s.replies[id]
	original, wasCommitted := first.(mm.TxnOK)
	ok, committed := reply.(mm.TxnOK)
	if retried && committed == wasCommitted && sameResults(ok.Results, original.Results) {
		return nil
	}
	if retried && slices.ContainsFunc(t.Ops, func(op mm.Op) bool { return op.F != mm.Read && op.F != mm.Find }) {
		return errors.New("a retry of a write did not get the original outcome")
	}
	if committed || !retried {
		s.replies[id] = reply
	}
	next, results, err := s.run(t.Ops)
	abort, _ := reply.(mm.TxnAborted)
	switch {
	case err == nil && abort.Key != "":
		return errors.New("a transaction was aborted for a step that succeeds")
	case !committed:
		return nil
	case err != nil:
		return fmt.Errorf("a transaction was acknowledged, but %w", err)
	case !sameResults(ok.Results, results):
		return errors.New("a transaction was acknowledged with wrong results")
	}
	s.cells = next
	return nil
}

// A model compares the store with a sequential one. Admin requests must not change any data.
type model struct {
	state
	nodes   []nodes.ID
	layout  *mm.Layout
	number  uint64 // of the model's own last transaction
	largest int64  // the largest amount that it has transferred
}

// Step also takes the round's largest integer as an amount: it deposits that in two accounts, and transfers it from one
// to the other. The generated transfers seldom meet accounts that hold money.
func (m *model) Step(round []requestfuzz.Exchange, send requestfuzz.Send) error {
	amount := m.largest
	for _, x := range round {
		t, _ := x.Request.(mm.Txn)
		for _, op := range t.Ops {
			amount = max(amount, op.Value, op.Old, op.Low, op.High)
		}
	}
	if err := m.explain(round, send); err != nil || amount == m.largest {
		return err
	}
	m.largest = amount
	ranges := m.layout.Ranges
	from, to := ranges[0].Name+"/payer", ranges[int(m.number)%len(ranges)].Name+"/payee"
	x := m.submit(send, mm.Op{F: mm.Write, Key: from, Value: amount}, mm.Op{F: mm.Write, Key: to, Value: amount},
		mm.Op{F: mm.Transfer, Key: from, To: to, Value: amount})
	return m.explain([]requestfuzz.Exchange{x}, send)
}

// explain applies a round in an order that agrees with its replies, and with the values of the keys that it writes.
func (m *model) explain(round []requestfuzz.Exchange, send requestfuzz.Send) error {
	named := cells{}
	for _, x := range round {
		t, _ := x.Request.(mm.Txn)
		for _, op := range t.Ops {
			if op.F != mm.Read && op.F != mm.Find {
				named[op.Key] = mm.Row{}
			}
			if op.F == mm.Transfer {
				named[op.To] = mm.Row{}
			}
		}
	}
	read, err := m.read(send, named)
	if err != nil {
		return err
	}
	for order := range requestfuzz.Orders(round) {
		s := state{m.cells, maps.Clone(m.replies)}
		err = nil
		for _, x := range order {
			if t, is := x.Request.(mm.Txn); is && err == nil {
				err = s.apply(t, x.Reply)
			}
		}
		err = cmp.Or(err, s.agree(read))
		if err == nil {
			m.state = s
			break
		}
	}
	return err
}

// submit sends a transaction of the model's own.
func (m *model) submit(send requestfuzz.Send, ops ...mm.Op) requestfuzz.Exchange {
	m.number++
	return send(m.nodes[int(m.number)%len(m.nodes)], mm.Txn{Session: "the model", Number: m.number, Ops: ops})
}

// commit submits a transaction, and tries again after an abort, which a move or a split may cause.
func (m *model) commit(send requestfuzz.Send, ops []mm.Op) ([]mm.Result, error) {
	var reply any
	for range 3 {
		reply = m.submit(send, ops...).Reply
		if ok, is := reply.(mm.TxnOK); is {
			return ok.Results, nil
		}
	}
	return nil, fmt.Errorf("an ordinary transaction got %+v", reply)
}

// read returns the store's values of some keys.
func (m *model) read(send requestfuzz.Send, keys cells) (cells, error) {
	byRange, read := map[*mm.Range][]mm.Op{}, cells{}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		r := m.layout.Find(key)
		byRange[r] = append(byRange[r], mm.Op{F: mm.Read, Key: key})
	}
	for _, r := range m.layout.Ranges {
		for ops := range slices.Chunk(byRange[r], 500) {
			results, err := m.commit(send, ops)
			if err != nil {
				return nil, err
			}
			for i, result := range results {
				read[ops[i].Key] = mm.Row{List: result.List, Int: result.Int}
			}
		}
	}
	return read, nil
}

// Verify writes to all ranges, and then reads all keys by transactions and from an analytics replica.
func (m *model) Verify(send requestfuzz.Send) error {
	var ops []mm.Op
	for _, r := range m.layout.Ranges {
		ops = append(ops, mm.Op{F: mm.Append, Key: r.Name + "/the model", Value: int64(m.number)})
	}
	if _, err := m.commit(send, ops); err != nil {
		return err
	}
	m.cells, _, _ = m.run(ops)
	read, err := m.read(send, m.cells)
	return cmp.Or(err, m.agree(read), m.verifyAnalytics(send))
}

func (m *model) verifyAnalytics(send requestfuzz.Send) error {
	replica, everything := m.nodes[len(m.nodes)-1], []mm.Span{{}}
	var scan mm.Scanned
	var err error
	for range 20 { // the replica may lag by some watermarks
		next := mm.Scan{Spans: everything, Limit: len(m.cells) + 1, After: scan.Watermark + 1}
		scan, _ = send(replica, next).Reply.(mm.Scanned)
		read := cells{}
		for _, r := range slices.Concat(scan.Pages...) {
			read[r.Key] = r
		}
		err = m.agree(read)
		if err == nil && read.agree(m.cells) == nil {
			return m.verifySum(send(replica, mm.Aggregate{Spans: everything}))
		}
	}
	return fmt.Errorf("scan all keys: %w", cmp.Or(err, errors.New("some are missing")))
}

// verifySum requires the exact sum of all integers, or a refusal if that sum overflows.
func (m *model) verifySum(x requestfuzz.Exchange) error {
	sum := new(big.Int)
	for _, r := range m.cells {
		sum.Add(sum, big.NewInt(r.Int))
	}
	a, answered := x.Reply.(mm.Aggregated)
	if answered && sum.Cmp(big.NewInt(a.Sum)) == 0 || !sum.IsInt64() && x.Outcome == history.Failed {
		return nil
	}
	return fmt.Errorf("the sum of all integers is %v, but the aggregate got %+v", sum, x.Reply)
}
