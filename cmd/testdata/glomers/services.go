package main

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// A kv is a client of a key-value service.
type kv struct {
	n       *Node
	service string
}

func (s kv) call(request Body) (Body, error) { return s.n.Call(s.service, request, 5*time.Second) }

func hasCode(err error, code int) bool {
	var e *Error
	return errors.As(err, &e) && e.Code == code
}

// read returns nil for a missing key.
func (s kv) read(key string) (any, error) {
	reply, err := s.call(Body{"type": "read", "key": key})
	if hasCode(err, KeyNotFound) {
		return nil, nil
	}
	return reply["value"], err
}

func (s kv) write(key string, value any) error {
	_, err := s.call(Body{"type": "write", "key": key, "value": value})
	return err
}

// update replaces the value of a key with f of that value, and returns the old value. It uses compare-and-set unless
// blind is true, in which case it loses concurrent updates.
func (s kv) update(key string, blind bool, f func(old any) any) (any, error) {
	for {
		old, err := s.read(key)
		if err != nil {
			return nil, err
		}
		if blind {
			return old, s.write(key, f(old))
		}
		_, err = s.call(Body{"type": "cas", "key": key, "from": old, "to": f(old), "create_if_not_exists": true})
		if !hasCode(err, Precondition) {
			return old, err
		}
	}
}

// counter configures a node for challenge 4, which keeps the sum in seq-kv.
type counter struct {
	blindWrite bool // bug: an add writes without compare-and-set
	staleRead  bool // bug: a read trusts seq-kv to be up to date
}

func (c counter) serve(n *Node) {
	store := kv{n, "seq-kv"}
	var reads atomic.Int64
	n.Handle("add", func(m Message) (Body, error) {
		_, err := store.update("sum", c.blindWrite, func(old any) any { return number(old) + number(m.Body["delta"]) })
		return Body{"type": "add_ok"}, err
	})
	n.Handle("read", func(Message) (Body, error) {
		if !c.staleRead { // a write of a new value moves this client to the latest state
			if err := store.write(n.ID, reads.Add(1)); err != nil {
				return nil, err
			}
		}
		sum, err := store.read("sum")
		return Body{"type": "read_ok", "value": number(sum)}, err
	})
}

// kvLog configures a node for challenge 5b, which keeps its logs in lin-kv.
type kvLog struct {
	blindWrite bool // bug: a send takes its offset without compare-and-set
}

func (l kvLog) serve(n *Node) {
	store := kv{n, "lin-kv"}
	entry := func(key string, offset int) string { return fmt.Sprint("entry/", key, "/", offset) }
	n.Handle("send", func(m Message) (Body, error) {
		key := m.Body["key"].(string)
		offset, err := store.update("next/"+key, l.blindWrite, func(old any) any { return number(old) + 1 })
		if err != nil {
			return nil, err
		}
		return Body{"type": "send_ok", "offset": number(offset)}, store.write(entry(key, number(offset)), m.Body["msg"])
	})
	n.Handle("poll", func(m Message) (Body, error) {
		found := map[string][]any{}
		for key, from := range m.Body["offsets"].(Body) {
			for offset := number(from); len(found[key]) < pollLimit; offset++ {
				msg, err := store.read(entry(key, offset))
				if err != nil {
					return nil, err
				}
				if msg == nil {
					break
				}
				found[key] = append(found[key], []any{offset, msg})
			}
		}
		return Body{"type": "poll_ok", "msgs": found}, nil
	})
	n.Handle("commit_offsets", func(m Message) (Body, error) {
		for key, offset := range m.Body["offsets"].(Body) {
			_, err := store.update("committed/"+key, false, func(old any) any { return max(number(old), number(offset)) })
			if err != nil {
				return nil, err
			}
		}
		return Body{"type": "commit_offsets_ok"}, nil
	})
	n.Handle("list_committed_offsets", func(m Message) (Body, error) {
		found := Body{}
		for _, key := range m.Body["keys"].([]any) {
			offset, err := store.read("committed/" + key.(string))
			if err != nil {
				return nil, err
			}
			if offset != nil {
				found[key.(string)] = offset
			}
		}
		return Body{"type": "list_committed_offsets_ok", "offsets": found}, nil
	})
}
