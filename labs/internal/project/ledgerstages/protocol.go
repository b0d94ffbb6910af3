package ledgerstages

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/merkle"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

// protocol returns the requests of a stage.
func (s stage) protocol() []labs.Endpoint {
	entry := Entry{Index: 0, Key: "k1", State: posted, Legs: []Leg{{"A/@bank", -30}, {"A/anna", 30}}}
	final, states := s.states()
	all := []labs.Endpoint{{
		About: "Makes a payment, at most once for each key. The reply is paid if the payment has a final state, " +
			"and conflict if the key belongs to a payment with other legs. The final states are " + codeList(final) + ".",
		Request: Pay{Key: entry.Key, Legs: entry.Legs},
		Replies: []any{Paid{State: posted}, Conflict{}},
		Errors:  []labs.ErrorReply{{Code: wire.Malformed, When: "The amounts of the legs do not sum to zero."}},
	}, {
		About:   "Reads the balance of an account. An account that no payment has used has the balance 0.",
		Request: GetBalance{Account: "A/anna"},
		Replies: []any{Balance{Posted: 30, Size: 1}},
	}, {
		About:   "Reads a part of the journal of the node's group. The states of entries are " + codeList(states) + ".",
		Request: GetEntries{First: 0, Count: 10},
		Replies: []any{Entries{Entries: []Entry{entry}, Size: 1}},
	}}
	if s.proofs {
		head := Head{Size: 1, Root: fmt.Sprintf("%x", leaf(entry))}
		next := leaf(Entry{Index: 1, Key: "k2", State: voided, Legs: []Leg{{"A/anna", -50}, {"A/ben", 50}}})
		all = append(all, labs.Endpoint{
			About:   "Reads the size of the journal and the root hash of its Merkle tree.",
			Request: GetHead{}, Replies: []any{head},
		}, labs.Endpoint{
			About:   "Returns the final entry of a payment, with the proof that the entry is in the journal.",
			Request: GetReceipt{Key: entry.Key}, Replies: []any{Receipt{Entry: entry, Head: head, Proof: []string{}}},
			Errors: []labs.ErrorReply{{Code: wire.KeyNotFound, When: "The journal has no final entry with this key."}},
		}, labs.Endpoint{
			About:   "Returns the proof that the tree of size old is a prefix of the tree of size new.",
			Request: GetConsistency{Old: 1, New: 2}, Replies: []any{Consistency{Proof: []string{fmt.Sprintf("%x", next)}}},
		})
	}
	if s.holds {
		all = append(all, labs.Endpoint{
			About:   "Sets or lifts the hold on an account, at most once for each key.",
			Request: SetHold{Key: "k3", Account: "A/anna", Held: true}, Replies: []any{HoldSet{Index: 2}},
		})
	}
	return all
}

// codeList joins two or more words in Markdown: "`a`, `b` and `c`".
func codeList(words []string) string {
	last := len(words) - 1
	return "`" + strings.Join(words[:last], "`, `") + "` and `" + words[last] + "`"
}

// states returns the final states of a payment in this stage, and the states of all entries.
func (s stage) states() (final, all []string) {
	final = []string{posted, voided}
	if s.crossRegion() {
		final, all = append(final, expired), append(all, reserved)
	}
	if s.holds {
		final, all = append(final, parked), append(all, held, lifted)
	}
	return final, slices.Concat(final, all)
}

// malformed returns why a reply breaks the protocol, or "".
func (s stage) malformed(in, out any) string {
	if size, _ := sizeIn(out); size < 0 {
		return "size must not be negative"
	}
	final, all := s.states()
	switch out := out.(type) {
	case Paid:
		if !slices.Contains(final, out.State) || out.Index < 0 {
			return fmt.Sprintf("state must be one of %q, and index must not be negative", final)
		}
	case HoldSet:
		if out.Index < 0 {
			return "index must not be negative"
		}
	case Entries:
		in := in.(GetEntries)
		if want := max(0, min(in.Count, out.Size-in.First)); len(out.Entries) != want {
			return fmt.Sprintf("a journal of size %d has %d of the requested entries, but the reply has %d", out.Size, want, len(out.Entries))
		}
		for i, e := range out.Entries {
			if e.Index != in.First+i || !slices.Contains(all, e.State) {
				return fmt.Sprintf("entry %d of the reply must have the index %d, and one of the states %q", i, in.First+i, all)
			}
		}
	case Head:
		return malformedHashes(out.Root)
	case Receipt:
		if out.Entry.Index < 0 || out.Entry.Index >= out.Head.Size {
			return "the index of the entry must be from 0 to the head's size minus 1"
		}
		return malformedHashes(append([]string{out.Head.Root}, out.Proof...)...)
	case Consistency:
		return malformedHashes(out.Proof...)
	}
	return ""
}

func malformedHashes(texts ...string) string {
	for i, hash := range hashes(texts) {
		if fmt.Sprintf("%x", hash) != texts[i] {
			return fmt.Sprintf("a hash must be %d lowercase hexadecimal digits, not %.70q", 2*len(merkle.Hash{}), texts[i])
		}
	}
	return ""
}

// rejected reports whether a reply is a refusal that the protocol prescribes.
func rejected(in, out any) bool {
	switch in := in.(type) {
	case Pay:
		_, conflict := out.(Conflict)
		return conflict || isError(out, wire.Malformed) && sum(in.Legs) != 0
	case GetReceipt:
		return isError(out, wire.KeyNotFound)
	}
	return false
}

// isError reports whether a reply is an error with the code.
func isError(out any, code wire.Code) bool {
	e, ok := out.(wire.Error)
	return ok && e.Code == code
}
