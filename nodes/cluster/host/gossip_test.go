package host

import (
	"strings"
	"testing"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

func TestGossipNotifiesWatcherOfMembership(t *testing.T) {
	pair := two(t, system(func() nodes.Node { return watcher{} }))
	a, b := pair[0], pair[1]
	a.until(func(m wire.Message) bool { return strings.Contains(string(m.Body), "a2 is alive") })
	b.until(func(m wire.Message) bool { return strings.Contains(string(m.Body), "a1 is alive") })
	b.end()
	a.until(func(m wire.Message) bool { return strings.Contains(string(m.Body), "a2 is gone") })
	a.lab(`{"type":"ctl","members":[{"id":"a2","state":"suspect"}]}`)
	if got := a.lab(`{"type":"ctl","members":[{"id":"a2","state":"odd"}]}`); !strings.Contains(got, "use alive, suspect or gone") {
		t.Error(got)
	}
	a.end()
}
