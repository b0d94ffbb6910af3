package campaign

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// ErrRefused is wrapped by errors that waiting does not cure: the server rejected the credentials, or its
// configuration does not allow a request.
var ErrRefused = errors.New("the NATS server refused")

// Connect connects to the NATS server. Whenever the server is down, the connection waits for it and reports the wait to
// the "say" callback, which may be nil. Wrong credentials make Connect fail, or Work and Lead if the server comes up
// later.
func Connect(url, name string, say func(string)) (*nats.Conn, error) {
	if say == nil {
		say = func(string) {}
	}
	if err := checkURLs(url); err != nil {
		return nil, err
	}
	options := []nats.Option{
		nats.Name(name), nats.MaxReconnects(-1), nats.ReconnectWait(time.Second), nats.Timeout(5 * time.Second),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) {
			if err != nil {
				say("disconnected from the NATS server: " + err.Error())
			}
		}),
		nats.ReconnectHandler(func(*nats.Conn) { say("reconnected to the NATS server") }),
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}), // watch reports them; the default prints
	}
	c, err := nats.Connect(url, options...)
	if err != nil && !permanent(err) {
		c, err = nats.Connect(url, append(options, nats.RetryOnFailedConnect(true))...)
	}
	switch {
	case permanent(err):
		return nil, refused(err)
	case err != nil:
		return nil, fmt.Errorf("connect to the server: %w", err)
	case !c.IsConnected():
		say("waiting for the NATS server")
	}
	return c, nil
}

// The HTTP status of these JetStream errors does not tell whether a retry helps.
const (
	noStorage jetstream.ErrorCode = 10047 // status 500, but a configured limit
	noMemory  jetstream.ErrorCode = 10028 // status 500, but a configured limit
	noPeers   jetstream.ErrorCode = 10005 // status 400, but servers of the cluster may be down
)

// permanent reports whether a retry would fail with err again until the URL or the server's configuration changes.
func permanent(err error) bool {
	if api := (*jetstream.APIError)(nil); errors.As(err, &api) {
		return api.Code == http.StatusBadRequest && api.ErrorCode != noPeers || slices.Contains([]jetstream.ErrorCode{
			jetstream.JSErrCodeJetStreamNotEnabled, jetstream.JSErrCodeJetStreamNotEnabledForAccount, noStorage, noMemory,
		}, api.ErrorCode)
	}
	return errors.As(err, new(*tls.CertificateVerificationError)) || slices.ContainsFunc([]error{
		ErrRefused, nats.ErrAuthorization, nats.ErrAuthExpired, nats.ErrAuthRevoked, nats.ErrAccountAuthExpired,
		nats.ErrPermissionViolation, nats.ErrSecureConnWanted, nats.ErrMaxPayload,
	}, func(known error) bool { return errors.Is(err, known) })
}

// refused wraps a permanent error in ErrRefused.
func refused(err error) error {
	switch {
	case errors.Is(err, ErrRefused):
		return err
	case errors.Is(err, nats.ErrAuthorization):
		return fmt.Errorf("%w the credentials: check the token, or the user and password, in the URL (%w)", ErrRefused, err)
	}
	return fmt.Errorf("%w: %w", ErrRefused, err)
}

// watch returns a context that also ends when the client has given up on the server, or when the server denies a
// permission. Requests would only time out then. stop releases the context, and returns the error that ended it, if any.
func watch(ctx context.Context, c *nats.Conn) (_ context.Context, stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	found := make(chan error, 1)
	go func() {
		defer cancel()
		defer close(found)
		for ; ctx.Err() == nil; pause(ctx, 100*time.Millisecond) {
			closed, err := c.IsClosed(), c.LastError()
			switch {
			case closed && err == nil:
				found <- nats.ErrConnectionClosed
				return
			case closed, errors.Is(err, nats.ErrPermissionViolation):
				found <- refused(err)
				return
			}
		}
	}()
	return ctx, func() error {
		cancel()
		return <-found
	}
}
