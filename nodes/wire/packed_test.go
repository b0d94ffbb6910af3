package wire

import (
	"reflect"
	"testing"

	"faultlab/nodes/pack"
)

type Part struct {
	Offset int    `json:"offset"`
	Data   []byte `json:"data"`
}

func (b *Part) PackMessage(p *pack.Pack) {
	pack.Int(p, &b.Offset)
	p.Slice(&b.Data)
}

type Unpacked struct {
	Packed string `json:"packed"`
}

func TestBothFormsOfAPackedBodyDecodeAlike(t *testing.T) {
	c := Must(Part{}, Unpacked{})
	for body, want := range map[*Part]string{
		{}:                   `{"type":"part","packed":"AAA="}`,
		{-1, []byte("\"\n")}: `{"type":"part","packed":"AQIiCg=="}`,
	} {
		packed, err := c.AppendPacked(nil, *body)
		if err != nil || string(packed) != want {
			t.Errorf("%v is packed as %s, %v; want %s", *body, packed, err, want)
		}
		plain, _ := c.Encode(*body)
		for _, text := range [][]byte{packed, plain} {
			if got, err := c.Decode(text); err != nil || !reflect.DeepEqual(got, *body) {
				t.Errorf("%s gives %v, %v; want %v", text, got, err, *body)
			}
		}
	}
	text, _ := c.AppendPacked(nil, Unpacked{"x"})
	if got, err := c.Decode(text); err != nil || got != (Unpacked{"x"}) {
		t.Errorf("%s gives %v, %v", text, got, err)
	}
}

func TestAnInvalidPackedFormIsRejected(t *testing.T) {
	c := Must(Part{})
	for name, text := range map[string]string{"not base64": "*", "truncated": "AQIi", "too long": "AAAA", "huge": "AP////////8B"} {
		if got, err := c.Decode([]byte(`{"type":"part","packed":"` + text + `"}`)); err == nil {
			t.Errorf("%s: decoded %v", name, got)
		}
	}
}
