package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"faultlab/checker/ledger"
	"faultlab/nodes/designs/settlement"
	"faultlab/nodes/wire"
)

const (
	timeout  = 30 * time.Second // for a reply, and for a replica to catch up
	maxReply = 1 << 30          // bytes
)

// A badRequest is the error for the HTTP status 400.
type badRequest struct{ error }

// call posts a request to the node, and decodes a successful reply.
func (j Job) call(ctx context.Context, request, reply any) error {
	body, _ := wire.Must(request).Encode(request) // Must has checked the type
	post, err := http.NewRequestWithContext(ctx, http.MethodPost,
		"http://"+strings.TrimPrefix(j.Address, "http://"), bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := (&http.Client{Timeout: timeout}).Do(post)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxReply))
	if err != nil || response.StatusCode != http.StatusOK || json.Unmarshal(text, reply) != nil {
		err = fmt.Errorf("%s answered %s with %s: %s", j.Address, body, response.Status, wire.Short(bytes.TrimSpace(text)))
	}
	if response.StatusCode == http.StatusBadRequest {
		return badRequest{err}
	}
	return err
}

// currentLog returns the head and the base of the node's replica, once the replica has all committed entries.
func (j Job) currentLog(ctx context.Context) (log settlement.Entries, err error) {
	var committed settlement.Balance // any balance has the size of the log, and is linearizable
	if err := j.call(ctx, settlement.GetBalance{Account: j.Shard + "/@issue/EUR"}, &committed); err != nil {
		return log, err
	}
	for end := time.Now().Add(timeout); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		err := j.call(ctx, settlement.GetEntries{Shard: j.Shard, First: committed.Size}, &log)
		if err != nil || log.Head.Size >= committed.Size {
			return log, err
		}
	}
	return log, fmt.Errorf("%s has only %d of %d entries; use another node", j.Address, log.Head.Size, committed.Size)
}

// fetch returns the entries of the segment that starts at first, or ErrIncomplete if they are compacted.
func (j Job) fetch(ctx context.Context, first uint64) (entries []settlement.Entry, err error) {
	for len(entries) < segmentSize {
		have := uint64(len(entries))
		page, err := j.page(ctx, settlement.GetEntries{Shard: j.Shard, First: first + have, Count: segmentSize - have})
		switch {
		case err != nil:
			return nil, err
		case first < page.Base:
			return nil, ErrIncomplete
		case len(page.Entries) == 0:
			return entries, nil
		}
		for _, data := range page.Entries {
			if _, err := ledger.Decode(data); err != nil {
				return nil, fmt.Errorf("an entry %w: %w", ErrInvalid, err)
			}
			entries = append(entries, *settlement.ParseEntry(data))
		}
	}
	return entries, nil
}

// page returns the first page of the reply to a request. An older node rejects paging, so page then requests it whole.
func (j Job) page(ctx context.Context, request settlement.GetEntries) (page settlement.Entries, err error) {
	paged := request
	paged.Paged = true
	err = j.call(ctx, paged, &page)
	if errors.As(err, new(badRequest)) {
		err = j.call(ctx, request, &page)
	}
	return page, err
}
