package main

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/lni/dragonboat/v4/statemachine"
)

// A command is a request of a client. A read is a query, and any other command is an entry of the Raft log.
type command struct {
	Op              string // read, write or cas
	Key, Old, Value int
	Padding         string `json:",omitempty"` // only enlarges the entry
}

// contents is the replicated state. A key without a value reads as 0.
type contents struct {
	Index  uint64 // of the last command that was applied
	Count  uint64 // of the commands that were applied; it shows a replica that skipped or repeated a command
	Values map[int]int
}

// A store has the methods that both kinds of state machine share.
type store struct {
	mu sync.Mutex
	contents
}

func newStore() *store { return &store{contents: contents{Values: map[int]int{}}} }

// apply runs a write or a cas. The result's value is 1 if the key was set.
func (s *store) apply(entry statemachine.Entry) (statemachine.Result, error) {
	var c command
	if err := json.Unmarshal(entry.Cmd, &c); err != nil {
		return statemachine.Result{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Index = entry.Index
	s.Count++
	if c.Op == "cas" && s.Values[c.Key] != c.Old {
		return statemachine.Result{}, nil
	}
	s.Values[c.Key] = c.Value
	return statemachine.Result{Value: 1}, nil
}

// Lookup returns the value of a key, or all contents as JSON if the query is nil.
func (s *store) Lookup(query any) (any, error) {
	if query == nil {
		return s.encode()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.Values[query.(int)], nil
}

func (s *store) Close() error { return nil }

func (s *store) encode() (json.RawMessage, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return json.Marshal(s.contents)
}

func (s *store) restore(from io.Reader) error {
	data, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	var restored contents
	if err := json.Unmarshal(data, &restored); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.contents = restored
	return nil
}

// A regularStore is an IStateMachine. It starts empty, and dragonboat rebuilds it from a snapshot and the log.
type regularStore struct{ *store }

func (s regularStore) Update(entry statemachine.Entry) (statemachine.Result, error) {
	return s.apply(entry)
}

func (s regularStore) SaveSnapshot(to io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	data, err := s.encode()
	if err == nil {
		_, err = to.Write(data)
	}
	return err
}

func (s regularStore) RecoverFromSnapshot(from io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	return s.restore(from)
}

// A diskStore is an IOnDiskStateMachine. It keeps its contents, with their index, in one file that it replaces atomically.
// The interface allows both values of syncUpdates.
type diskStore struct {
	*store
	path        string
	syncUpdates bool // write the file in each Update, and not only in Sync
}

func (s diskStore) Open(<-chan struct{}) (uint64, error) {
	file, err := os.Open(s.path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	defer file.Close()
	// A killed process may have renamed the file without syncing the folder.
	err = errors.Join(s.restore(file), syncDir(filepath.Dir(s.path)))
	return s.Index, err
}

func (s diskStore) Update(entries []statemachine.Entry) (_ []statemachine.Entry, err error) {
	for i, entry := range entries {
		if entries[i].Result, err = s.apply(entry); err != nil {
			return nil, err
		}
	}
	if s.syncUpdates {
		err = s.Sync()
	}
	return entries, err
}

func (s diskStore) Sync() error {
	data, err := s.encode()
	if err != nil {
		return err
	}
	return replaceFile(s.path, data)
}

func (s diskStore) PrepareSnapshot() (any, error) { return s.encode() }

func (s diskStore) SaveSnapshot(prepared any, to io.Writer, _ <-chan struct{}) error {
	_, err := to.Write(prepared.(json.RawMessage))
	return err
}

// RecoverFromSnapshot does not write the file, because the interface does not require that.
func (s diskStore) RecoverFromSnapshot(from io.Reader, _ <-chan struct{}) error {
	return s.restore(from)
}

// replaceFile replaces a file atomically and durably.
func replaceFile(path string, data []byte) error {
	file, err := os.Create(path + ".tmp")
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	return syncDir(filepath.Dir(path))
}

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
