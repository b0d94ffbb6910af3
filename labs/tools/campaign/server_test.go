package campaign

import (
	"context"
	"errors"
	"net"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"faultlab/labs"
)

// serve starts a server on loopback, with JetStream.
func serve(t *testing.T, o *server.Options) *server.Server {
	t.Helper()
	o.Host, o.JetStream, o.StoreDir, o.NoSigs = "127.0.0.1", true, t.TempDir(), true
	if o.Port == 0 {
		o.Port = server.RANDOM_PORT
	}
	s, err := server.NewServer(o)
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(func() { s.Shutdown(); s.WaitForShutdown() })
	if !s.ReadyForConnections(time.Minute) {
		t.Fatal("the server does not start")
	}
	return s
}

func connect(t *testing.T, url string) *nats.Conn {
	t.Helper()
	c, err := Credentials{}.Connect(url, "test", nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// start runs a leader of two seeds and a worker, and returns the channels of their errors.
func start(t *testing.T, url string) (leader, worker chan error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	l := &Leader{Dir: t.TempDir(), Campaign: &Campaign{ID: "c", Seed: 1, Seeds: 2, Portion: 1}}
	pass := func(context.Context, Task) (Result, error) {
		return Result{Sum: &labs.Sum{Runs: 1, Passed: 1, Reached: map[string]int{strings.Repeat("x", 1000): 1}}}, nil
	}
	leader, worker = make(chan error, 1), make(chan error, 1)
	a, b := connect(t, url), connect(t, url)
	go func() { leader <- errors.Join(l.Lead(ctx, a), ctx.Err()) }()
	go func() { worker <- Work(ctx, b, "w", "", pass, func(string) {}) }()
	t.Cleanup(cancel)
	return leader, worker
}

func wantRefused(t *testing.T, err error, cause string) {
	t.Helper()
	if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), cause) || strings.Contains(err.Error(), "WRONG") {
		t.Errorf("got %v, want a refusal with %q", err, cause)
	}
}

func TestWrongCredentialsAreRefusedAtOnce(t *testing.T) {
	t.Parallel()
	address := serve(t, &server.Options{Authorization: "right"}).Addr().String()
	for _, user := range []string{"WRONG@", "u:WRONG@", ""} {
		_, err := Credentials{}.Connect(user+address, "test", nil)
		wantRefused(t, err, "token")
	}
}

func TestClientWaitsForUnavailableServer(t *testing.T) {
	t.Parallel()
	s := serve(t, &server.Options{})
	address := s.Addr().(*net.TCPAddr)
	s.Shutdown()
	s.WaitForShutdown()
	right, _ := start(t, "right@"+address.String())
	leader, worker := start(t, "WRONG@"+address.String())
	serve(t, &server.Options{Port: address.Port, Authorization: "right"})
	if err := <-right; err != nil {
		t.Errorf("with the right token: %v", err)
	}
	wantRefused(t, <-leader, "token")
	wantRefused(t, <-worker, "token")
}

func TestAMissingPermissionIsReported(t *testing.T) {
	t.Parallel()
	denied := &server.Permissions{Publish: &server.SubjectPermission{Deny: []string{"$JS.API.STREAM.CREATE.>"}}}
	s := serve(t, &server.Options{Users: []*server.User{{Username: "u", Password: "p", Permissions: denied}}})
	leader, worker := start(t, "u:p@"+s.Addr().String())
	wantRefused(t, <-leader, "STREAM.CREATE")
	wantRefused(t, <-worker, "STREAM.CREATE")
}

// administer creates both streams with limits, and the workers' consumer. It returns a function that reads their configuration.
func administer(t *testing.T, url string, messageSize int32) func() []any {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	js, err := jetstream.New(connect(t, url))
	check(err)
	for name, prefix := range map[string]string{workStream: workPrefix, resultStream: resultPrefix} {
		_, err := js.CreateStream(t.Context(), jetstream.StreamConfig{
			Name: name, Subjects: []string{prefix + ">"}, Retention: jetstream.WorkQueuePolicy,
			MaxAge: time.Hour, MaxBytes: 1 << 20, MaxMsgSize: messageSize,
			ConsumerLimits: jetstream.StreamConsumerLimits{MaxAckPending: 50, InactiveThreshold: time.Hour},
		})
		check(err)
	}
	workers, err := js.CreateConsumer(t.Context(), workStream, jetstream.ConsumerConfig{
		Durable: "workers-" + buildToken(""), AckWait: time.Minute, MaxAckPending: 7,
	})
	check(err)
	return func() []any {
		work, results, err := streams(t.Context(), js)
		check(err)
		info, err := workers.Info(t.Context())
		check(err)
		return []any{work.CachedInfo().Config.MaxBytes, results.CachedInfo().Config.MaxAge, info.Config.MaxAckPending}
	}
}

func TestAdministratorsLimitsArePreserved(t *testing.T) {
	t.Parallel()
	url := serve(t, &server.Options{}).ClientURL()
	limits := administer(t, url, 10_000)
	if leader, _ := start(t, url); <-leader != nil {
		t.Error("the campaign failed")
	}
	if got, want := limits(), []any{int64(1 << 20), time.Hour, 7}; !reflect.DeepEqual(got, want) {
		t.Errorf("the limits are %v, want %v", got, want)
	}
}

func TestAResultAboveTheSizeLimitEndsTheCampaign(t *testing.T) {
	t.Parallel()
	url := serve(t, &server.Options{}).ClientURL()
	administer(t, url, 500)
	leader, _ := start(t, url)
	if err := <-leader; err == nil || !strings.Contains(err.Error(), "refused a message of") {
		t.Errorf("got %v", err)
	}
}
