package wire

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"reflect"
	"slices"

	"faultlab/nodes/pack"
)

// A packer is a pointer to a body that nodes send each other often, or that has many bytes. Such a body has a second
// form, which needs no reflection and no scan of its bytes:
//
//	{"type":"raft","packed":"BASE64"}
//
// The packed form is never stored, and clients never see it.
type packer interface{ PackMessage(*pack.Pack) }

const packedOpen, packedClose = `,"packed":"`, `"}`

// AppendPacked is like [Codec.Append] for a message between built-in nodes. It uses the body's packed form if it has one.
func (c *Codec) AppendPacked(dst []byte, body any) ([]byte, error) {
	t := reflect.TypeOf(body)
	tag := c.byType[t]
	if !tag.packs {
		return c.Append(dst, body)
	}
	v := reflect.New(t)
	v.Elem().Set(reflect.ValueOf(body))
	data := pack.Bytes(v.Interface().(packer).PackMessage)
	dst = slices.Grow(dst, len(tag.open)+len(packedOpen)+base64.StdEncoding.EncodedLen(len(data))+len(packedClose))
	dst = append(append(dst, tag.open...), packedOpen...)
	return append(base64.StdEncoding.AppendEncode(dst, data), packedClose...), nil
}

// packed returns the base64 text of a body in the packed form. ok is false for any other body.
func (t tag) packed(body []byte) (text []byte, ok bool) {
	text, opened := bytes.CutPrefix(body[min(len(t.open), len(body)):], []byte(packedOpen))
	text, closed := bytes.CutSuffix(text, []byte(packedClose))
	return text, t.packs && opened && closed
}

func unpack(text []byte, body packer) (err error) {
	data, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil {
		return err
	}
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("invalid packed form: %v", cause)
		}
	}()
	pack.Share(data, body.PackMessage)
	return nil
}
