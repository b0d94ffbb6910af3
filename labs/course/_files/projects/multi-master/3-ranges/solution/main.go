// Stage 3: each group replicates one range, and a node forwards the transactions on the other range.
package main

import "time"

// wait is shorter than the clients' timeout of 1 s.
const wait = 800 * time.Millisecond

func main() {
	Serve(func(c *Cluster) {
		replica := Replicate(c, NewStore().Execute)

		route := func(t Txn) (Answer, error) {
			group := t.Ranges()[0]
			if group == c.Group {
				return replica.Submit(t, wait)
			}
			// Ask may deliver the transaction to several members. The owner's sessions make that harmless.
			return Ask[Answer](c, group, Body{"type": "execute", "txn": t}, wait)
		}

		Handle(c, "txn", func(_ string, t Txn) (Body, error) {
			answer, err := route(t)
			if err != nil {
				return nil, err
			}
			return answer.Reply()
		})

		Handle(c, "execute", func(_ string, request struct{ Txn Txn }) (Body, error) {
			answer, err := replica.Submit(request.Txn, wait)
			body := Decode[Body](answer)
			body["type"] = "execute_ok"
			return body, err
		})
	})
}
