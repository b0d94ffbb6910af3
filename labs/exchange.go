package labs

import (
	"fmt"
	"strings"

	"faultlab/labs/internal/protocol"
	"faultlab/nodes"
)

// An Exchange is an example of a client request and its reply. Both are message bodies, without msg_id and in_reply_to.
type Exchange struct {
	About  string // one sentence
	Ask    string // {"type":"read","key":1}
	Answer string // {"type":"read_ok","value":3}
}

// Exchanged returns the Exchange of a request and a reply. It panics if the system's codec cannot encode them.
func Exchanged(s nodes.System, about string, ask, answer any) Exchange {
	codec, err := historyCodec(s)
	if err != nil {
		panic(err)
	}
	text := func(body any) string {
		b, err := codec.Encode(body)
		if err != nil {
			panic(err)
		}
		return string(b)
	}
	return Exchange{about, text(ask), text(answer)}
}

// Exchanges derives [Lab.Messages] from [Lab.Protocol]. Each exchange has the first paragraph of an endpoint's description,
// its request, and its usual reply.
func Exchanges(endpoints []Endpoint) []Exchange {
	var all []Exchange
	for _, e := range endpoints {
		about, _, _ := strings.Cut(e.About, "\n\n")
		about = strings.Join(strings.Fields(about), " ")
		all = append(all, Exchange{strings.TrimSuffix(about, "."), protocol.Encode(e.Request), protocol.Encode(e.Replies[0])})
	}
	return all
}

// Markdown returns the exchange formatted for a guide.
func (x Exchange) Markdown() string {
	return fmt.Sprintf("%s:\n\n    %s\n    %s\n", strings.ToUpper(x.About[:1])+x.About[1:], x.Ask, x.Answer)
}
