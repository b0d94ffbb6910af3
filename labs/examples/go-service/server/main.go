// The server is a replicated key-value store over HTTP, with quorum reads and writes (the ABD algorithm).
// GET /kv/KEY returns a value, and PUT /kv/KEY stores one. Every node accepts both.
package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

// A record is one version of a key. Writer is a random id that orders the records of one version.
type record struct {
	Key, Value, Writer string
	Version            int
}

func (r record) newerThan(other record) bool {
	return cmp.Or(cmp.Compare(r.Version, other.Version), cmp.Compare(r.Writer, other.Writer)) > 0
}

type node struct {
	nodes []string // all nodes, including this one
	bug   bool

	mu      sync.Mutex
	records map[string]record
	file    *os.File // the log of records
}

func main() {
	n := &node{nodes: strings.Split(os.Getenv("NODES"), ","), bug: os.Getenv("BUG") == "true"}
	n.load("/data")
	http.HandleFunc("GET /kv/{key}", n.get)
	http.HandleFunc("PUT /kv/{key}", n.put)
	http.HandleFunc("POST /merge", n.merge)
	log.Printf("listening with %d keys", len(n.records))
	log.Fatal(http.ListenAndServe(":8000", nil))
}

// must stops the node at a disk error, after which the content of the log is unknown.
func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// load reads the log, and replaces it with a durable copy that lacks a torn last record.
func (n *node) load(dir string) {
	data, err := os.ReadFile(dir + "/log")
	if !errors.Is(err, fs.ErrNotExist) {
		must(err)
	}
	n.records = map[string]record{}
	n.file, err = os.Create(dir + "/log.new")
	must(err)
	var r record
	for in := json.NewDecoder(bytes.NewReader(data)); in.Decode(&r) == nil; {
		n.records[r.Key] = r
	}
	for _, r := range n.records {
		must(json.NewEncoder(n.file).Encode(r))
	}
	must(n.file.Sync())
	must(os.Rename(dir+"/log.new", dir+"/log"))
	folder, err := os.Open(dir)
	must(err)
	must(errors.Join(folder.Sync(), folder.Close()))
}

// merge stores a record if it is newer than this node's record, and replies with the newer of the two.
func (n *node) merge(w http.ResponseWriter, request *http.Request) {
	var r record
	if err := json.NewDecoder(request.Body).Decode(&r); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if r.newerThan(n.records[r.Key]) {
		must(json.NewEncoder(n.file).Encode(r))
		if !n.bug { // The planted bug: without fsync, a power loss destroys acknowledged writes.
			must(n.file.Sync())
		}
		n.records[r.Key] = r
	}
	json.NewEncoder(w).Encode(n.records[r.Key])
}

// quorum merges a record on all nodes, and returns the newest record of the first majority that replies.
func (n *node) quorum(ctx context.Context, r record) (record, error) {
	body, _ := json.Marshal(r)
	replies := make(chan record, len(n.nodes))
	for _, peer := range n.nodes {
		go func() {
			client := http.Client{Timeout: time.Second}
			response, err := client.Post("http://"+peer+":8000/merge", "application/json", bytes.NewReader(body))
			if err != nil {
				return
			}
			defer response.Body.Close()
			var reply record
			if response.StatusCode == http.StatusOK && json.NewDecoder(response.Body).Decode(&reply) == nil {
				replies <- reply
			}
		}()
	}
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	for count := 0; count <= len(n.nodes)/2; count++ {
		select {
		case reply := <-replies:
			if reply.newerThan(r) {
				r = reply
			}
		case <-ctx.Done():
			log.Printf("key %s: only %d of %d nodes replied", r.Key, count, len(n.nodes))
			return r, errors.New("no majority")
		}
	}
	return r, nil
}

func (n *node) get(w http.ResponseWriter, request *http.Request) {
	newest, err := n.quorum(request.Context(), record{Key: request.PathValue("key")})
	if err == nil {
		_, err = n.quorum(request.Context(), newest) // so that no later read returns an older value
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	io.WriteString(w, newest.Value)
}

// put replies with 503 if no node has stored the value, and with 504 if some nodes may have stored it.
func (n *node) put(w http.ResponseWriter, request *http.Request) {
	value, readErr := io.ReadAll(request.Body)
	r, err := n.quorum(request.Context(), record{Key: request.PathValue("key")})
	if err = errors.Join(readErr, err); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	r.Value, r.Writer, r.Version = string(value), rand.Text(), r.Version+1
	if _, err := n.quorum(request.Context(), r); err != nil {
		http.Error(w, err.Error(), http.StatusGatewayTimeout)
	}
}
