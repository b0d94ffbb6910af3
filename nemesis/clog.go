package nemesis

import (
	"context"
	"math/rand/v2"
	"slices"

	"faultlab/nodes"
)

// formMessage is the form of a clog that holds one message, and the rest of its connection.
const formMessage = "message"

var clog = Kind{
	Name:  "clog",
	Code:  "N1",
	About: "links between nodes hold all messages, and deliver them in one burst when the fault ends",
	Works: has[Links],
	Check: needQuality(`holds no messages: set "hold"`, func(q nodes.Quality) bool { return q.Hold }),
	Links: defaultLinks,
	Refuses: func(cluster any, f Fault) string {
		if f.Form == formMessage && !has[messageSelector](cluster) {
			return "containers cannot hold a single message: use the simulator, or another form of clog"
		}
		return ""
	},
	Inject: func(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		if f.Form == formMessage {
			return holdMessage(ctx, t, f)
		}
		return degrade(ctx, t, f)
	},
}.with(
	form{"one", linkFault(one, around, stalled)},
	form{"region", linkFault(region, around, stalled)},
	form{"link", linkFault(oneLink, inside, stalled)},
	form{"one-way", func(r *rand.Rand, g Ground) Fault {
		f := one(r, g)
		f.Links = between(f.Nodes, others(g, f.Nodes))
		if len(f.Links) == 0 {
			return Fault{}
		}
		f.Quality, f.Aim = stalled(r), "from "+join(f.Nodes)
		return f
	}},
).named(form{formMessage, linkFault(one, around, stalled)})

func stalled(*rand.Rand) *nodes.Quality { return &nodes.Quality{Hold: true} }

// holdMessage holds the next message on any link of f. On a connection, it also holds the packets that follow the message.
// All other traffic passes, so later requests can overtake the message.
func holdMessage(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	var held []nodes.Link // the link of the message, once it has been sent
	var first nodes.Packet
	selects := func(l nodes.Link, body any) bool {
		packet, isPacket := body.(nodes.Packet)
		if held == nil && (packet.HasData || !isPacket) {
			held, first = []nodes.Link{l}, packet
			return true
		}
		return isPacket && slices.Contains(held, l) && packet.FromPort == first.FromPort && packet.ToPort == first.ToPort
	}
	links := f.Links
	if !t.Ground.policy().Servers { // only a machine's packets can be selected on the links of clients
		links = only(links, betweenNodes)
	}
	late := func(w *Strike) {
		if len(held) == 0 {
			w.Took, w.Why = false, "no message was sent on its links while it lasted"
			w.Idle = !t.packets().idleSince(nil, links)
			return
		}
		w.Hurts = held
	}
	heal, err := t.Cluster.(messageSelector).DegradeSelected(ctx, links, *f.Quality, selects)
	return heal, Strike{Nodes: f.Nodes, Hurts: links, Took: true, late: late}, err
}
