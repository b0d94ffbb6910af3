package raftlog

import (
	"reflect"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes/internal/founding"
	"faultlab/nodes/wire"
)

func TestEveryFieldOfAMessageSurvivesBothWireForms(t *testing.T) {
	offer := Offer{Index: 7, Size: 1 << 30, Sum: 1<<32 - 1}
	codec := wire.Must(Bodies()...)
	for _, body := range []any{
		Raft{
			Group: "A1", Message: &raftpb.Message{Type: raftpb.MsgApp, Term: 3, Entries: []raftpb.Entry{{Data: []byte("x")}}},
			Seq: 9, Offer: &offer, identity: founding.Token(1, 2), report: report{4, true}, lag: time.Second, unsettled: true,
		},
		raftPart{Group: "A1", Offer: offer, Offset: 5, Data: []byte("y")},
	} {
		for field, value := range reflect.ValueOf(body).Fields() {
			if value.IsZero() {
				t.Errorf("the test does not set %T.%s", body, field.Name)
			}
		}
		for _, encode := range []func([]byte, any) ([]byte, error){codec.Append, codec.AppendPacked} {
			text, _ := encode(nil, body)
			if got, err := codec.Decode(text); err != nil || !reflect.DeepEqual(got, body) {
				t.Errorf("%s gives %#v, %v; want %#v", text, got, err, body)
			}
		}
	}
}
