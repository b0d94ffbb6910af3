package bulkjson

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"
)

type message struct {
	Name string `json:"name"`
	Data []byte `json:"data,omitempty"`
	N    int    `json:"n"`
}

func TestEncodingEqualsStandardJSON(t *testing.T) {
	for _, m := range []message{{}, {"data", []byte{0}, 1}, {`","data":"AA==`, bytes.Repeat([]byte{255}, 100), 2}} {
		want, _ := json.Marshal(m)
		if got, err := Marshal(&m, "data", &m.Data); err != nil || !bytes.Equal(got, want) {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestDecodingEqualsStandardJSON(t *testing.T) {
	for _, text := range []string{
		`{"name":"x","data":"AQID","n":3}`, `{"data": "AQID"}`, `{"data":"\/\/\/\/"}`, `{"data":""}`, `{}`,
		`{"name":"\"data\":\"AA==\"","data":"AQID"}`, `{"data":"AQID"`, `{"data":"AQI`, `{"data":"?"}`,
	} {
		var got, want message
		gotErr, wantErr := Unmarshal([]byte(text), &got, "data", &got.Data), json.Unmarshal([]byte(text), &want)
		if (gotErr == nil) != (wantErr == nil) || gotErr == nil && !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, %v; want %v, %v", text, got, gotErr, want, wantErr)
		}
	}
}
