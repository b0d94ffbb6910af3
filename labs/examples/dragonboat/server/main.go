// The server is a key-value store on one shard of dragonboat. POST /command runs a command on any node, GET /leader reports
// whether this node leads, and GET /state returns this node's own contents.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/statemachine"
)

const (
	dataDir  = "/data"
	raftPort = ":7000"
	shard    = 1

	requestTimeout = 1500 * time.Millisecond
	attemptTimeout = 400 * time.Millisecond // of one proposal in a client session
)

var nodes = strings.Split(os.Getenv("NODES"), ",")

type server struct {
	host     *dragonboat.NodeHost
	replica  atomic.Uint64        // the id of this node's replica
	joining  sync.Mutex           // held while the replica is replaced
	sessions chan *client.Session // idle client sessions; nil if proposals use the no-op session
}

func main() {
	name, err := os.Hostname()
	if err != nil {
		log.Fatal(err)
	}
	s := &server{}
	if s.host, err = dragonboat.NewNodeHost(hostConfig(name)); err != nil {
		log.Fatal(err)
	}
	if os.Getenv("SESSIONS") == "true" && os.Getenv("MACHINE") == "regular" { // an on-disk state machine has no sessions
		s.sessions = make(chan *client.Session, 64)
	}
	id, err := savedReplica(name)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.startReplica(id); err != nil {
		log.Fatal(err)
	}
	http.Handle("POST /command", handler(s.command))
	http.Handle("POST /admin/{operation}/{argument}", handler(s.administer))
	http.Handle("GET /leader", handler(func(context.Context, *http.Request) (any, error) {
		leader, _, known, _ := s.host.GetLeaderID(shard)
		return known && leader == s.replica.Load(), nil
	}))
	http.Handle("GET /state", handler(func(context.Context, *http.Request) (any, error) {
		return s.host.StaleRead(shard, nil)
	}))

	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	web := &http.Server{Addr: ":8000"}
	go func() {
		if err := web.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
			log.Fatal(err)
		}
	}()
	<-stop
	web.Shutdown(context.Background()) // no request may use the NodeHost while it closes
	s.host.Close()
}

func hostConfig(name string) config.NodeHostConfig {
	c := config.NodeHostConfig{
		NodeHostDir:    dataDir + "/raft",
		RTTMillisecond: 50,
		RaftAddress:    name + raftPort,
		ListenAddress:  "0.0.0.0" + raftPort,
	}
	// The defaults are made for thousands of shards: 16 log databases with 8 GiB of buffers, and 128 workers.
	c.Expert.LogDB = config.GetTinyMemLogDBConfig()
	c.Expert.LogDB.Shards = 1
	c.Expert.Engine = config.EngineConfig{ExecShards: 1, CommitShards: 1, ApplyShards: 1, SnapshotShards: 4, CloseShards: 1}
	if os.Getenv("LOGDB") == "tan" {
		c.Expert.LogDBFactory = tan.Factory
	}
	return c
}

// startReplica starts or restarts this node's replica. The initial members have the ids 1 to len(nodes).
func (s *server) startReplica(id uint64) error {
	members, join := map[uint64]dragonboat.Target{}, false
	switch {
	case s.host.HasNodeInfo(shard, id): // a restart takes no members, and does not join
	case id > uint64(len(nodes)):
		join = true
	default:
		for i, node := range nodes {
			members[uint64(i+1)] = node + raftPort
		}
	}
	c := config.Config{
		ShardID:             shard,
		ReplicaID:           id,
		HeartbeatRTT:        2,
		ElectionRTT:         20,
		CheckQuorum:         os.Getenv("CHECK_QUORUM") == "true",
		PreVote:             os.Getenv("PRE_VOTE") == "true",
		SnapshotEntries:     setting("SNAPSHOT_ENTRIES"),
		CompactionOverhead:  setting("COMPACTION_OVERHEAD"),
		OrderedConfigChange: true,
	}
	s.replica.Store(id)
	machine := os.Getenv("MACHINE")
	if !slices.Contains([]string{"regular", "on-disk", "on-disk-sync"}, machine) {
		return fmt.Errorf("MACHINE: unknown value %q", machine)
	}
	if machine == "regular" {
		return s.host.StartReplica(members, join, func(_, _ uint64) statemachine.IStateMachine {
			return regularStore{newStore()}
		}, c)
	}
	return s.host.StartOnDiskReplica(members, join, func(_, _ uint64) statemachine.IOnDiskStateMachine {
		return diskStore{newStore(), fmt.Sprintf("%s/store-%d.json", dataDir, id), machine == "on-disk-sync"}
	}, c)
}

// setting returns the number in an environment variable.
func setting(name string) uint64 {
	n, err := strconv.ParseUint(os.Getenv(name), 10, 64)
	if err != nil {
		log.Fatalf("%s: %v", name, err)
	}
	return n
}

// errNoEffect marks the error of a request that had no effect, and never will have.
var errNoEffect = errors.New("no effect")

// handler replies with the result of f as JSON, with 503 for errNoEffect, and with 504 for any other error.
func handler(f func(context.Context, *http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, request *http.Request) {
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		defer cancel()
		switch result, err := f(ctx, request); {
		case err == nil:
			json.NewEncoder(w).Encode(result)
		case errors.Is(err, errNoEffect):
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		default:
			http.Error(w, err.Error(), http.StatusGatewayTimeout)
		}
	}
}

// command returns the value for a read, and whether the key was set for a write or a cas.
func (s *server) command(ctx context.Context, request *http.Request) (any, error) {
	var c command
	if err := json.NewDecoder(request.Body).Decode(&c); err != nil {
		return nil, errors.Join(errNoEffect, err)
	}
	if c.Op == "read" {
		if os.Getenv("READS") == "stale" {
			return s.host.StaleRead(shard, c.Key)
		}
		return s.host.SyncRead(ctx, shard, c.Key)
	}
	entry, _ := json.Marshal(c)
	entry = append(entry, strings.Repeat(" ", int(setting("PADDING")))...)
	if s.sessions != nil {
		return s.proposeInSession(ctx, entry)
	}
	result, err := s.host.SyncPropose(ctx, s.host.GetNoOPSession(shard), entry)
	if errors.Is(err, dragonboat.ErrShardNotReady) { // the proposal was dropped
		err = errors.Join(errNoEffect, err)
	}
	return result.Value == 1, err
}

// proposeInSession repeats a proposal after each timeout. The session makes dragonboat apply it at most once. A session
// whose proposal did not complete is not used again.
func (s *server) proposeInSession(ctx context.Context, entry []byte) (_ bool, err error) {
	var session *client.Session
	select {
	case session = <-s.sessions:
	default:
		if session, err = s.host.SyncGetSession(ctx, shard); err != nil {
			return false, errors.Join(errNoEffect, err)
		}
	}
	for {
		attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
		result, err := s.host.SyncPropose(attempt, session, entry)
		cancel()
		if err == nil {
			session.ProposalCompleted()
			select {
			case s.sessions <- session:
			default:
			}
		}
		if !errors.Is(err, dragonboat.ErrTimeout) || ctx.Err() != nil {
			return result.Value == 1, err
		}
	}
}
