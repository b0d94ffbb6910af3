// Package ledger reads the logs of a double-entry settlement ledger from their canonical bytes, replays them, and reports
// violations of the ledger's rules. It is written from the description of the format and shares no code with the nodes that
// write the logs. It therefore checks their replies and their disks independently.
package ledger

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"faultlab/checker/merkle"
)

// A Hash is a SHA-256 digest.
type Hash = merkle.Hash

// An Entry is one leaf of a shard's log; which fields matter depends on Kind.
type Entry struct {
	Shard    string
	Index    uint64
	Time     int64
	Kind     string
	Payment  string
	Body     Hash
	Client   string
	Key      string
	From     string
	To       string
	Amount   int64
	Memo     string
	Expires  int64
	Reverses string
	Quote    Quote
	Region   string
	Verdict  string
	State    string
	Why      string
	Windows  []Place
	Legs     []Leg
	Nets     []Net
	Item     string
	Size     uint64

	Leaf Hash // the leaf hash of its bytes
}

// A Quote is a rate for one payment of one client, signed by the FX engine.
type Quote struct {
	ID, Client, From, To string
	Rate, Issued, Until  int64
	Sig                  string
}

// A Place identifies the region and the settlement window in which a payment is posted.
type Place struct {
	Region string
	Window uint64
}

// A Leg is a change of an account's balance.
type Leg struct {
	Account string
	Amount  int64
}

// A Net holds the totals that a region's accounts paid and received in one currency during one settlement window.
type Net struct {
	Currency string
	Count    uint64
	Out, In  int64
}

// A Block covers consecutive entries, and is chained to the previous block.
type Block struct {
	Shard      string
	Number     uint64
	Size       uint64
	Root, Prev Hash
	Time       int64
}

// A reader decodes fields from bytes. After the first invalid field, all fields read as zero.
type reader struct {
	data []byte
	bad  bool
}

func (r *reader) number() uint64 {
	v, n := binary.Uvarint(r.data)
	if n <= 0 || n > 1 && r.data[n-1] == 0 { // invalid, or not the shortest encoding
		r.bad, r.data = true, nil
		return 0
	}
	r.data = r.data[n:]
	return v
}

func (r *reader) signed() int64 {
	u := r.number()
	return int64(u>>1) ^ -int64(u&1)
}

func (r *reader) text() string {
	n := r.number()
	if n > uint64(len(r.data)) {
		r.bad, r.data = true, nil
		return ""
	}
	s := string(r.data[:n])
	r.data = r.data[n:]
	return s
}

func (r *reader) hash() (h Hash) {
	if len(r.data) < len(h) {
		r.bad, r.data = true, nil
		return h
	}
	r.data = r.data[copy(h[:], r.data):]
	return h
}

// count reads the length of a list. Each item takes at least one byte, which bounds the length.
func (r *reader) count() int {
	n := r.number()
	if n > uint64(len(r.data)) {
		r.bad, r.data = true, nil
		return 0
	}
	return int(n)
}

func (r *reader) end(what string) error {
	switch {
	case r.bad:
		return fmt.Errorf("the bytes are not a valid %s", what)
	case len(r.data) > 0:
		return fmt.Errorf("there are extra bytes after the %s", what)
	}
	return nil
}

func (r *reader) quote() Quote {
	return Quote{
		ID: r.text(), Client: r.text(), From: r.text(), To: r.text(),
		Rate: r.signed(), Issued: r.signed(), Until: r.signed(), Sig: r.text(),
	}
}

// Decode decodes an entry. It accepts only the canonical encoding.
func Decode(data []byte) (*Entry, error) {
	r := reader{data: data}
	e := &Entry{
		Shard: r.text(), Index: r.number(), Time: r.signed(), Kind: r.text(), Payment: r.text(), Body: r.hash(),
		Client: r.text(), Key: r.text(), From: r.text(), To: r.text(), Amount: r.signed(), Memo: r.text(), Expires: r.signed(), Reverses: r.text(),
		Quote: r.quote(), Region: r.text(), Verdict: r.text(), State: r.text(), Why: r.text(),
	}
	for range r.count() {
		e.Windows = append(e.Windows, Place{r.text(), r.number()})
	}
	for range r.count() {
		e.Legs = append(e.Legs, Leg{r.text(), r.signed()})
	}
	for range r.count() {
		e.Nets = append(e.Nets, Net{r.text(), r.number(), r.signed(), r.signed()})
	}
	e.Item, e.Size = r.text(), r.number()
	e.Leaf = merkle.Leaf(data)
	return e, r.end("entry")
}

// Canonical returns the encoding of an entry. Decode is its inverse.
func (e *Entry) Canonical() []byte {
	q := &e.Quote
	fields := []any{
		e.Shard, e.Index, e.Time, e.Kind, e.Payment, e.Body, e.Client, e.Key, e.From, e.To, e.Amount, e.Memo, e.Expires, e.Reverses,
		q.ID, q.Client, q.From, q.To, q.Rate, q.Issued, q.Until, q.Sig, e.Region, e.Verdict, e.State, e.Why, uint64(len(e.Windows)),
	}
	for _, w := range e.Windows {
		fields = append(fields, w.Region, w.Window)
	}
	fields = append(fields, uint64(len(e.Legs)))
	for _, l := range e.Legs {
		fields = append(fields, l.Account, l.Amount)
	}
	fields = append(fields, uint64(len(e.Nets)))
	for _, n := range e.Nets {
		fields = append(fields, n.Currency, n.Count, n.Out, n.In)
	}
	return Write(append(fields, e.Item, e.Size)...)
}

// Canonical returns the encoding of a block.
func (b *Block) Canonical() []byte { return Write(b.Shard, b.Number, b.Size, b.Root, b.Prev, b.Time) }

// DecodeBlock reads a block.
func DecodeBlock(data []byte) (*Block, error) {
	r := reader{data: data}
	b := &Block{Shard: r.text(), Number: r.number(), Size: r.number(), Root: r.hash(), Prev: r.hash(), Time: r.signed()}
	return b, r.end("block")
}

// BlockHash returns the hash of an encoded block, which the next block has as Prev.
func BlockHash(canonical []byte) Hash { return sha256.Sum256(append([]byte{2}, canonical...)) }

// Write returns the canonical encoding of fields. Each must be a string, uint64, int64 or Hash.
func Write(fields ...any) []byte {
	var b []byte
	for _, f := range fields {
		switch v := f.(type) {
		case string:
			b = append(binary.AppendUvarint(b, uint64(len(v))), v...)
		case uint64:
			b = binary.AppendUvarint(b, v)
		case int64:
			b = binary.AppendVarint(b, v)
		case Hash:
			b = append(b, v[:]...)
		default:
			panic(fmt.Sprintf("ledger: a field of type %T", f))
		}
	}
	return b
}

// Key returns the public key of a node.
func Key(node string) ed25519.PublicKey {
	seed := sha256.Sum256([]byte("settlement key of " + node))
	private := ed25519.NewKeyFromSeed(seed[:])
	public := private.Public().(ed25519.PublicKey)
	privateKeys.LoadOrStore(string(public), private)
	return public
}

// privateKeys maps the public keys that [Key] has derived to their private keys. Its content affects no result.
var privateKeys sync.Map

// verified has digests of recent valid arguments of verify, because several checks read the same head or quote. Its
// content affects no result.
var verified [1 << 16]atomic.Pointer[[sha256.Size]byte]

// verify returns the same as [ed25519.Verify]. Signing is deterministic and takes 40% of the time of verifying, so
// verify first compares the signature with its own.
func verify(public ed25519.PublicKey, data, signature []byte) bool {
	digest := sha256.Sum256(Write("verified", string(public), string(data), string(signature)))
	slot := &verified[binary.BigEndian.Uint16(digest[:])]
	if last := slot.Load(); last != nil && *last == digest {
		return true
	}
	private, known := privateKeys.Load(string(public))
	valid := known && bytes.Equal(ed25519.Sign(private.(ed25519.PrivateKey), data), signature) ||
		ed25519.Verify(public, data, signature)
	if valid {
		slot.Store(new(digest))
	}
	return valid
}

// engine returns the key of the FX engine. It is cached, because deriving it takes as long as a signature.
var engine = sync.OnceValue(func() ed25519.PublicKey { return Key("fx") })

// Signed reports whether the quote has a valid signature by the given engine key.
func (q *Quote) Signed(engine ed25519.PublicKey) bool {
	data := Write("settlement quote", q.ID, q.Client, q.From, q.To, q.Rate, q.Issued, q.Until, "")
	return len(q.Sig) == ed25519.SignatureSize && verify(engine, data, []byte(q.Sig))
}

// A Head is a signed tree head: one node's signed description of a shard's Merkle tree.
type Head struct {
	Shard       string
	Size        uint64
	Root, Chain Hash
	Time        int64
	Node        string
	Sig         []byte
}

// Signed reports whether the head has a valid signature by the given node key.
func (h *Head) Signed(node ed25519.PublicKey) bool {
	data := Write("settlement head", h.Shard, h.Size, h.Root, h.Chain, h.Time, h.Node)
	return len(h.Sig) == ed25519.SignatureSize && verify(node, data, h.Sig)
}

// PayBody returns the hash of a client's payment request.
func PayBody(client, key, from, to string, amount int64, memo string, within int64, quote string) Hash {
	return sha256.Sum256(Write("pay", client, key, from, to, amount, memo, within, quote))
}

// ReverseBody returns the hash of a client's reversal request.
func ReverseBody(client, key, payment string) Hash {
	return sha256.Sum256(Write("reverse", client, key, payment))
}

// SignedBlock verifies a stored block, which is its canonical bytes followed by the node's signature, and returns those
// bytes.
func SignedBlock(data []byte, node ed25519.PublicKey) (canonical []byte, err error) {
	if len(data) < ed25519.SignatureSize {
		return nil, errors.New("the record is shorter than a signature")
	}
	canonical = data[: len(data)-ed25519.SignatureSize : len(data)-ed25519.SignatureSize]
	if !verify(node, append(Write("settlement block"), canonical...), data[len(canonical):]) {
		return nil, errors.New("the block is not signed by the node")
	}
	return canonical, nil
}
