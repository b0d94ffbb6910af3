package replicated

import (
	"reflect"
	"testing"

	"faultlab/nodes/pack"
)

func TestPackedRelaysKeepEveryField(t *testing.T) {
	type packer interface{ PackMessage(*pack.Pack) }
	body := parcel{bytes: []byte("body")}
	for _, sent := range []packer{
		&Relay{"g", 1, 2, body, 3},
		&Relayed{"g", 1, 2, body, "a1", 3, true, false},
		&Relayed{"g", 1, 2, body, "a1", 3, false, true},
	} {
		got := reflect.New(reflect.TypeOf(sent).Elem())
		pack.Share(pack.Bytes(sent.PackMessage), got.Interface().(packer).PackMessage)
		if !reflect.DeepEqual(got.Interface(), sent) {
			t.Errorf("got %+v, want %+v", got.Interface(), sent)
		}
	}
}
