package host

import (
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"faultlab/nodes/wire"
)

func TestEvidenceIsQueuedUntilLabConnects(t *testing.T) {
	r := dialled(t, system(plain), t.TempDir(), "127.0.0.1:0")
	address := r.to.(net.Conn).RemoteAddr().String()
	r.lab(`{"type":"init","node_id":"a1","node_ids":["a1"]}`)
	r.want("*new 1 [] <nil>")
	r.to.(net.Conn).Close()
	other, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	dec := json.NewDecoder(other)
	heard := func() string {
		var m struct {
			Body struct {
				Type, Text string
				Event      struct{ Text string }
			}
		}
		if err := dec.Decode(&m); err != nil {
			t.Fatal(err)
		}
		return m.Body.Type + " " + m.Body.Text + m.Body.Event.Text
	}
	for i := range 20 { // the first few may have been written to the line that is gone
		fmt.Fprintf(other, `{"src":"c1","dest":"a1","body":{"type":"say","msg_id":%d,"Text":"*e%d <r%d"}}`+"\n", i+1, i, i)
		if got := heard(); got != fmt.Sprintf("say r%d", i) {
			t.Fatal(got)
		}
		time.Sleep(time.Millisecond)
	}
	fmt.Fprintln(other, `{"src":"lab","dest":"a1","body":{"type":"ctl","msg_id":9}}`)
	last := ""
	for last != "event e19" {
		last = heard()
	}
	if got := heard(); got != "ctl_ok " {
		t.Error(got)
	}
	r.end()
}

func TestFrameFaultsFollowControlMessage(t *testing.T) {
	pair := two(t, system(plain))
	a, b := pair[0], pair[1]
	say := func(words string) {
		t.Helper()
		a.tell(words)
	}
	say(">one >two")
	b.want("*a1 said one", "*a1 said two")
	a.lab(`{"type":"ctl","frames":[{"to":"a2","quality":{"duplicate_per_mille":1000}}]}`)
	say(">twice")
	b.want("*a1 said twice", "*a1 said twice")
	a.lab(`{"type":"ctl","frames":[{"to":"a2","quality":{"corrupt_per_mille":1000}}]}`)
	say(">bad >bad >bad")
	b.want("log dropped 1 corrupt frames from a1 so far", "log dropped 2 corrupt frames from a1 so far")
	a.lab(`{"type":"ctl","frames":[{"to":"a2","quality":{"cut":true}}]}`)
	say(">lost")
	a.lab(`{"type":"ctl","frames":[]}`)
	say(">whole")
	b.want("*a1 said whole")
	a.lab(`{"type":"ctl","frames":[{"to":"a2","quality":{"reorder_per_mille":1000}}]}`)
	var words []string
	for i := range 200 {
		words = append(words, fmt.Sprint(">", i))
	}
	say(strings.Join(words, " "))
	swapped, last := 0, -1
	for range words {
		_, said := b.next()
		var n int
		fmt.Sscanf(said, "*a1 said %d", &n)
		if n < last {
			swapped++
		}
		last = n
	}
	if swapped == 0 {
		t.Error("nothing was reordered")
	}
	for _, bad := range []string{`{"loss_per_mille":1001}`, `{"delay_ns":-1}`} {
		if got := a.lab(`{"type":"ctl","frames":[{"to":"a2","quality":` + bad + `}]}`); !strings.Contains(got, `"code":12`) {
			t.Error(got)
		}
	}
	a.end()
	b.end()
}

func TestHostReconnectsToRestartedPeer(t *testing.T) {
	pair := two(t, system(plain))
	a, b := pair[0], pair[1]
	a.tell(">one")
	b.want("*a1 said one")
	address := b.to.(net.Conn).RemoteAddr().String()
	b.end()
	b = dialled(t, system(plain), t.TempDir(), address)
	b.id = "a2"
	b.lab(fmt.Sprintf(`{"type":"init","node_id":"a2","node_ids":["a1","a2"],"addresses":{"a1":%q,"a2":%q}}`, a.to.(net.Conn).RemoteAddr(), address))
	b.want("*new 1 [] <nil>")
	heard := make(chan bool)
	go func() {
		b.until(func(m wire.Message) bool { return strings.Contains(string(m.Body), "said again") })
		close(heard)
	}()
	for done := false; !done; {
		a.tell(">again")
		select {
		case <-heard:
			done = true
		case <-time.After(20 * time.Millisecond):
		}
	}
	a.end()
	b.end()
}

func TestHostRejectsUnknownPeer(t *testing.T) {
	r := dialled(t, system(plain), t.TempDir(), "127.0.0.1:0")
	address := r.to.(net.Conn).RemoteAddr().String()
	r.lab(`{"type":"init","node_id":"a1","node_ids":["a1","a2"],"addresses":{"a2":"127.0.0.1:1"}}`)
	r.want("*new 1 [] <nil>")
	teller := "teller" + versionSeparator + versionOf(system(plain).Bodies)
	for h, why := range map[hello]string{
		{"a3", "a1", teller}: "not another member", {"a1", "a1", teller}: "not another member",
		{"a2", "a7", teller}: "expected node a7", {"a2", "a1", "other"}: "of system other",
		{"a2", "a1", "teller"}: "upgrade them together",
		{"a2", "a1", "teller" + versionSeparator + versionOf([]any{Say{}})}: "upgrade them together",
	} {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		conn.Write(appendPacket(h.append(nil), []byte(`{"type":"say","Text":"x"}`)))
		if _, said := r.next(); !strings.HasPrefix(said, "log rejected a connection from 127.0.0.1") || !strings.Contains(said, why) {
			t.Errorf("%+v: it says %q", h, said)
		}
		if n, err := conn.Read(make([]byte, 1)); err == nil {
			t.Errorf("%+v: %d bytes", h, n)
		}
		conn.Close()
	}
	r.end()
}
