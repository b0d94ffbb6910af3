package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// state returns the last sequence number of the node's own replica, and a summary of its messages. The monitoring port
// never forwards a request. The leader chooses a message's timestamp, so replicas with the same last message agree on it.
func state(ctx context.Context, node string) ([]any, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+node+":8222/jsz?streams=true", nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var report struct {
		Accounts []struct {
			Streams []struct {
				Name  string
				State jetstream.StreamState
			} `json:"stream_detail"`
		} `json:"account_details"`
	}
	if err := json.NewDecoder(response.Body).Decode(&report); err != nil {
		return nil, err
	}
	for _, account := range report.Accounts {
		for _, replica := range account.Streams {
			if s := replica.State; replica.Name == stream {
				if s.LastSeq == 0 { // an empty replica has no last time, or that of its creation
					s.LastTime = time.Time{}
				}
				return []any{s.LastSeq, fmt.Sprintf("%d messages, %d bytes, last %s", s.Msgs, s.Bytes, s.LastTime.Format("04:05.000000"))}, nil
			}
		}
	}
	return nil, Fail(fmt.Errorf("%s has no replica of the stream", node))
}
