package analytics

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/cloudflare/circl/hpke"
	"github.com/cloudflare/circl/kem"
	"github.com/cloudflare/circl/vdaf/prio3/arith/fp128"
	"github.com/cloudflare/circl/vdaf/prio3/histogram"
	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
)

// Sealed holds several people's reports in a form that no single node can read. Each report is split with Prio3, an
// IETF VDAF, once for each of the three pairs of nodes in its region. All shares for one node are encrypted with HPKE
// to that node's key.
type Sealed struct {
	To     []nodes.ID `json:"to" doc:"The nodes that get shares."`
	Keys   [][]byte   `json:"keys" doc:"The public key of each of those nodes."`
	Boxes  [][]byte   `json:"boxes" doc:"The sealed shares for each of those nodes."`
	Public [][]byte   `json:"public" doc:"The public shares, by report and then by pair of nodes."`

	// Nonces has one random nonce for each element of Public. Prio3's privacy needs them to be random, not only unique.
	Nonces [][]byte `json:"nonces,omitempty" doc:"One random nonce for each public share. Prio3's privacy needs them to be random, not only unique."`
}

// pairs lists the three pairs of a region's nodes, by the nodes' positions. The first node of a pair is the leader in
// Prio3's terms.
var pairs = [3][2]int{{0, 1}, {1, 2}, {2, 0}}

// newPrio returns a Prio3 histogram, which splits, verifies and aggregates reports. It is not safe for concurrent use,
// so parallel runs cannot share one.
func newPrio() *histogram.Histogram {
	h, err := histogram.New(2, Buckets, 3, []byte("faultlab analytics"))
	must(err)
	return h
}

//lint:ignore SA1019 the library prefers a post-quantum algorithm, but this one is part of the protocol and of stored shares
const kemID = hpke.KEM_X25519_HKDF_SHA256

func suite() hpke.Suite {
	return hpke.NewSuite(kemID, hpke.KDF_HKDF_SHA256, hpke.AEAD_AES128GCM)
}

// A key is an HPKE key pair, together with the seed from which it is derived.
type key struct {
	seed, public []byte
	private      kem.PrivateKey
}

func newKey(seed []byte) key {
	open, private := kemID.Scheme().DeriveKeyPair(seed)
	data, err := open.MarshalBinary()
	must(err)
	return key{seed, data, private}
}

const nonceSize = len(histogram.Nonce{})

// describes reports whether s has the right number of public shares and well-formed nonces for n reports. Each report
// needs one public share and one nonce for each pair of nodes.
func (s *Sealed) describes(n int) bool {
	return len(s.Public) == n*len(pairs) && len(s.Nonces) == len(s.Public) &&
		!slices.ContainsFunc(s.Nonces, func(nonce []byte) bool { return len(nonce) != nonceSize })
}

// nonce returns the nonce of a report for a pair, or nil if it is missing or malformed.
func (s *Sealed) nonce(report, pair int) *histogram.Nonce {
	if at := report*len(pairs) + pair; at < len(s.Nonces) && len(s.Nonces[at]) == nonceSize {
		return (*histogram.Nonce)(s.Nonces[at])
	}
	return nil
}

// Split creates one secret-shared report for each element of buckets, sealed to the given public keys. A negative
// bucket creates an invalid report, as a malicious client would. The encrypted shares are bound to the batch ID id, so
// they cannot be replayed in another batch.
func Split(r *rand.Rand, id string, keys map[nodes.ID][]byte, buckets []int) (s Sealed) {
	s.To = slices.Sorted(maps.Keys(keys))
	shares := make([][][]byte, len(s.To))
	prio := newPrio()
	params := prio.Params()
	for _, bucket := range buckets {
		for _, pair := range pairs {
			random := make([]byte, params.RandSize())
			fill(r, random)
			checkSecret("the randomness of a report", int(params.RandSize()), random)
			nonce := new(histogram.Nonce)
			fill(r, nonce[:])
			open, split, err := prio.Shard(uint64(max(bucket, 0)), nonce, random)
			must(err)
			s.Public, s.Nonces = append(s.Public, open), append(s.Nonces, nonce[:])
			for j, at := range pair {
				data, err := split[j].MarshalBinary()
				must(err)
				if bucket < 0 && j == 0 {
					data[0] ^= 1 // changes the first bucket's count by 1
				}
				shares[at] = append(shares[at], data)
			}
		}
	}
	for i, node := range s.To {
		key, err := kemID.Scheme().UnmarshalBinaryPublicKey(keys[node])
		must(err)
		sender, err := suite().NewSender(key, nil)
		must(err)
		head, sealer, err := sender.Setup(reader{r})
		must(err)
		data, err := cbor.Marshal(shares[i])
		must(err)
		box, err := sealer.Seal(data, []byte(id))
		must(err)
		s.Keys, s.Boxes = append(s.Keys, keys[node]), append(s.Boxes, append(head, box...))
	}
	return s
}

const head = 32 // bytes of the HPKE encapsulated key at the start of a box

// open decrypts and returns the shares that were encrypted for the node s.To[at]. There are two shares for each report.
// The result fits is true if the shares were encrypted to one of the given keys. No shares are returned if no key
// matches, or if a malicious client sent a ciphertext that cannot be decrypted.
func (s *reports) open(at int, keys []key) (shares [][]byte, fits bool) {
	for _, k := range keys {
		if string(k.public) != string(s.Keys[at]) {
			continue
		}
		if len(s.Boxes[at]) < head {
			return nil, true
		}
		receiver, err := suite().NewReceiver(k.private, nil)
		must(err)
		opener, err := receiver.Setup(s.Boxes[at][:head])
		if err != nil {
			return nil, true
		}
		data, err := opener.Open(s.Boxes[at][head:], []byte(s.ID))
		if err != nil || cbor.Unmarshal(data, &shares) != nil {
			return nil, true
		}
		return shares, true
	}
	return nil, false
}

// pairOf returns the index in pairs of the pair that two nodes form, and the first node's index within that pair. The
// parameters me and other are the positions of the first and the second node in their region.
func pairOf(me, other int) (pair int, as uint8) {
	for p, x := range pairs {
		if x == [2]int{me, other} {
			return p, 0
		}
		if x == [2]int{other, me} {
			return p, 1
		}
	}
	panic("analytics: a pair of aggregators must be 2 of the region's 3 nodes")
}

// A preparation is one node's Prio3 state for verifying one report.
type preparation struct {
	state *histogram.PrepState
	share *histogram.PrepShare
}

// prepare starts the verification of a report. It returns the zero preparation if this first step shows that the report
// is invalid.
func prepare(prio *histogram.Histogram, key []byte, nonce *histogram.Nonce, as uint8, open, share []byte) (p preparation) {
	params := prio.Params()
	in := new(histogram.InputShare).New(&params, uint(as))
	if nonce == nil || in.UnmarshalBinary(share) != nil {
		return p
	}
	state, prep, err := prio.PrepInit((*histogram.VerifyKey)(key), nonce, as, open, *in)
	if err != nil {
		return p
	}
	return preparation{state, prep}
}

// finish completes the verification with the other node's preparation share. It returns this node's output share, or
// nil if the report is invalid.
func (p preparation) finish(prio *histogram.Histogram, as uint8, theirs []byte) *histogram.OutShare {
	params := prio.Params()
	other := new(histogram.PrepShare).New(&params)
	if p.share == nil || other.UnmarshalBinary(theirs) != nil {
		return nil
	}
	both := []histogram.PrepShare{*p.share, *other}
	if as == 1 {
		both[0], both[1] = both[1], both[0]
	}
	message, err := prio.PrepSharesToPrep(both)
	if err != nil {
		return nil
	}
	out, err := prio.PrepNext(p.state, message)
	if err != nil {
		return nil
	}
	return out
}

// vector adds noise to an encoded share of a sum, and returns the encoded result.
func vector(share []byte, noise []int) []byte {
	v := make(fp128.Vec, Buckets)
	must(v.UnmarshalBinary(share))
	for i, n := range noise {
		var x fp128.Fp
		must(x.SetUint64(uint64(max(n, -n))))
		if n < 0 {
			v[i].SubAssign(&x)
		} else {
			v[i].AddAssign(&x)
		}
	}
	data, err := v.MarshalBinary()
	must(err)
	return data
}

const shift = 1 << 20 // added before a count is decoded, because noise can make the count negative

// join combines the two shares of a sum, and returns the count of each bucket.
func join(a, b []byte) (counts []int) {
	x, y := make(fp128.Vec, Buckets), make(fp128.Vec, Buckets)
	must(x.UnmarshalBinary(a))
	must(y.UnmarshalBinary(b))
	var up fp128.Fp
	must(up.SetUint64(shift))
	x.AddAssign(y)
	for i := range x {
		x[i].AddAssign(&up)
		n, err := x[i].GetUint64()
		must(err)
		counts = append(counts, int(n)-shift)
	}
	return counts
}

// A reader is an io.Reader that returns bytes from a random number generator.
type reader struct{ *rand.Rand }

func (r reader) Read(p []byte) (int, error) {
	fill(r.Rand, p)
	return len(p), nil
}

func fill(r *rand.Rand, p []byte) {
	var word [8]byte
	for len(p) > 0 {
		binary.LittleEndian.PutUint64(word[:], r.Uint64())
		p = p[copy(p, word[:]):]
	}
}
