package words

import "testing"

func TestMessageTypeIgnoresNumbersAndHeaders(t *testing.T) {
	for start, want := range map[string]string{
		"POST /kv/17?ttl=5 HTTP/1.1\r\nHost: db1\r\n":     "db.post.ttl",
		"*3\r\n$3\r\nSET\r\n$4\r\nlock\r\n$4\r\nab12\r\n": "db.set.lock",
		`{"method":"write","body":{"key":3}}`:             "db.method.write.body",
		"\x00\x01\xff":                                    "db",
	} {
		if got := MessageType("db-1", []byte(start)); got != want {
			t.Errorf("%q has the type %s, want %s", start, got, want)
		}
	}
}
