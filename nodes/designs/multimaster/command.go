package multimaster

import (
	"slices"

	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// A command is one entry of a group's log. The comment on each kind lists the fields that it uses.
type command struct {
	Kind        kind   `cbor:"1,keyasint"`
	ID          ID     `cbor:"2,keyasint"`
	Attempt     uint64 `cbor:"3,keyasint,omitempty"`
	Ops         []Op   `cbor:"4,keyasint,omitempty"`
	Priority    int64  `cbor:"5,keyasint,omitempty"`
	Coordinator string `cbor:"6,keyasint,omitempty"`
	Commit      bool   `cbor:"7,keyasint,omitempty"`
	Again       bool   `cbor:"8,keyasint,omitempty"`
	Reply       Reply  `cbor:"10,keyasint,omitempty"`
	IDs         []ID   `cbor:"11,keyasint,omitempty"`

	Range string   `cbor:"12,keyasint,omitempty"` // the target range; used by all kinds
	Keys  uint64   `cbor:"13,keyasint,omitempty"`
	Parts []string `cbor:"14,keyasint,omitempty"`
	Epoch uint64   `cbor:"15,keyasint,omitempty"`
	To    string   `cbor:"16,keyasint,omitempty"`
	State []byte   `cbor:"17,keyasint,omitempty"`
	Mark  uint64   `cbor:"18,keyasint,omitempty"`

	// Checked subjects an execute, begin, prepare or resolve to the rules on reused numbers, overflow and sizes. The
	// entries of earlier releases lack it, and so replay to the state that their clients saw.
	Checked bool `cbor:"19,keyasint,omitempty"`
}

type kind uint8

const (
	execute kind = iota + 1 // ID, Ops: run a single-range transaction
	begin                   // ID, Ops, Priority, Parts: create a pending record
	decide                  // ID, Attempt, Commit, Reply, Mark: the record's outcome; or, with Again and Parts, the next attempt
	forget                  // IDs: drop records whose participants all know the outcome
	prepare                 // ID, Attempt, Ops, Priority, Coordinator, Keys: lock this range's part
	resolve                 // ID, Attempt, Commit, Coordinator, Mark: the outcome of a prepared part
	fence                   // Epoch: nothing runs under a lower epoch from now on
	seal                    // Epoch, To: stop serving the range; the group To will own it from Epoch on
	adopt                   // Epoch, State: this group owns the range
	release                 // Epoch: the new owner has the whole state
	split                   // Epoch, To: the keys from To on are a range of their own
	raise                   // Mark: later writes get a higher mark
	agree                   // Epoch, Mark: after the entry at index Epoch, a majority's state had the checksum Mark
	receive                 // Epoch, State: store a rangePart; after the last one, this group owns the range
	abandon                 // drop the parts of a range that has not arrived completely
	kinds
)

// pack defines the log encoding of a command.
func (c *command) pack(p *pack.Pack) {
	more := len(c.Parts) > 0 || c.Epoch > 0 || c.Mark > 0
	p.Octet((*byte)(&c.Kind))
	p.Flag(&c.Commit)
	c.packMode(p)
	p.Flag(&more)
	p.Text(&c.Range)
	c.ID.pack(p)
	p.Number(&c.Attempt)
	p.Signed(&c.Priority)
	p.Text(&c.Coordinator)
	p.Number(&c.Keys)
	pack.List(p, &c.Ops, (*Op).pack)
	p.Text(&c.Reply.Abort)
	pack.List(p, &c.Reply.Results, (*Result).pack)
	pack.List(p, &c.IDs, (*ID).pack)
	if more {
		pack.List(p, &c.Parts, func(name *string, p *pack.Pack) { p.Text(name) })
		p.Number(&c.Epoch)
		p.Text(&c.To)
		state := string(c.State)
		p.Text(&state)
		c.State = []byte(state)
		p.Number(&c.Mark)
	}
}

// packMode encodes Again and Checked, which exclude each other, in one byte. Stored entries have no other byte for Checked.
func (c *command) packMode(p *pack.Pack) {
	const again, checked = 1, 2
	var mode byte
	if c.Again {
		mode = again
	} else if c.Checked {
		mode = checked
	}
	p.Octet(&mode)
	c.Again, c.Checked = mode == again, mode == checked
}

// asLogged returns a program without the fields that the log omits: those of Find in other steps.
func asLogged(ops []Op) []Op {
	logged := func(op Op) Op {
		if op.F != Find {
			op.Low, op.High, op.Skip, op.Limit = 0, 0, 0, 0
		}
		return op
	}
	if !slices.ContainsFunc(ops, func(op Op) bool { return op != logged(op) }) {
		return ops
	}
	list := make([]Op, len(ops))
	for i, op := range ops {
		list[i] = logged(op)
	}
	return list
}

func (id *ID) pack(p *pack.Pack) {
	p.Text(&id.Session)
	p.Number(&id.Number)
}

func (op *Op) pack(p *pack.Pack) {
	pack.Name(p, &op.F)
	p.Text(&op.Key)
	p.Text(&op.To)
	p.Signed(&op.Value)
	p.Signed(&op.Old)
	if op.F == Find {
		p.Signed(&op.Low)
		p.Signed(&op.High)
		skip, limit := uint64(op.Skip), uint64(op.Limit)
		p.Number(&skip)
		p.Number(&limit)
		op.Skip, op.Limit = uint32(skip), uint32(limit)
	}
}

// pack omits Rows: a Result in the log belongs to a multi-range transaction, which cannot have a find step.
func (r *Result) pack(p *pack.Pack) {
	p.Signed(&r.Int)
	p.Number(&r.Epoch)
	pack.List(p, &r.List, func(v *int64, p *pack.Pack) { p.Signed(v) })
}

func (c *command) encode() []byte { return pack.Bytes(c.pack) }

func decodeCommand(data []byte) *command {
	c := new(command)
	pack.Share(data, c.pack)
	return c
}

// commands is the codec of the log. Each entry is one command. An agree command stands for a replicated.Agreed.
type commands struct{}

// Encode implements replicated.Codec.
func (commands) Encode(requests []any) []byte {
	if a, agrees := requests[0].(replicated.Agreed); agrees {
		return (&command{Kind: agree, Epoch: a.Index, Mark: a.Sum}).encode()
	}
	return requests[0].(*command).encode()
}

// Decode implements replicated.Codec.
func (commands) Decode(entry []byte) []any {
	c := decodeCommand(entry)
	if c.Kind == agree {
		return []any{replicated.Agreed{Index: c.Epoch, Sum: c.Mark}}
	}
	return []any{c}
}
