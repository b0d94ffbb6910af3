package campaign

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// ErrRefused is wrapped by errors that waiting does not cure: the server rejected the credentials, or its
// configuration does not allow a request.
var ErrRefused = errors.New("the NATS server refused")

// Credentials are the paths of the files with which a client and a server authenticate each other. Each may be "".
type Credentials struct {
	File string // a NATS credentials file, with a user's JWT and seed
	Cert string // the client's certificate, in PEM
	Key  string // the private key of Cert, unless that file has it too
	CA   string // the authorities that may sign the server's certificate, in place of the system's
}

// options checks the files, so that a wrong one is not taken for a server that is down.
func (cr Credentials) options() (options []nats.Option, err error) {
	use := func(what string, option nats.Option) {
		var o nats.Options
		wrong := option(&o)
		if wrong == nil && o.SignatureCB != nil {
			_, wrong = o.SignatureCB(nil)
		}
		if wrong != nil && err == nil {
			err = fmt.Errorf("read %s: %w", what, wrong)
		}
		options = append(options, option)
	}
	if cr.File != "" {
		use("the credentials file "+cr.File, nats.UserCredentials(cr.File))
	}
	if cr.CA != "" {
		use("the certificate authority "+cr.CA, nats.RootCAs(cr.CA))
	}
	if cr.Cert != "" {
		use("the client certificate "+cr.Cert+" and its key", nats.ClientCert(cr.Cert, cmp.Or(cr.Key, cr.Cert)))
	} else if cr.Key != "" {
		return nil, fmt.Errorf("the key %s needs a client certificate", cr.Key)
	}
	return options, err
}

// Connect connects to the NATS server. Whenever the server is down, the connection waits for it and reports the wait to
// the "say" callback, which may be nil. Wrong credentials make Connect fail, or Work and Lead if the server comes up
// later. The files are read again for each reconnection.
func (cr Credentials) Connect(url, name string, say func(string)) (*nats.Conn, error) {
	if say == nil {
		say = func(string) {}
	}
	if err := checkURLs(url); err != nil {
		return nil, err
	}
	options, err := cr.options()
	if err != nil {
		return nil, err
	}
	options = append(options,
		nats.Name(name), nats.MaxReconnects(-1), nats.ReconnectWait(time.Second), nats.Timeout(5*time.Second),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) {
			if err != nil {
				say("disconnected from the NATS server: " + err.Error())
			}
		}),
		nats.ReconnectHandler(func(*nats.Conn) { say("reconnected to the NATS server") }),
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}), // watch reports them; the default prints
	)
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
	if api, ok := errors.AsType[*jetstream.APIError](err); ok {
		return api.Code == http.StatusBadRequest && api.ErrorCode != noPeers || slices.Contains([]jetstream.ErrorCode{
			jetstream.JSErrCodeJetStreamNotEnabled, jetstream.JSErrCodeJetStreamNotEnabledForAccount, noStorage, noMemory,
		}, api.ErrorCode)
	}
	return badCertificate(err) || slices.ContainsFunc([]error{
		ErrRefused, nats.ErrAuthorization, nats.ErrAuthExpired, nats.ErrAuthRevoked, nats.ErrAccountAuthExpired,
		nats.ErrPermissionViolation, nats.ErrSecureConnWanted, nats.ErrMaxPayload,
	}, func(known error) bool { return errors.Is(err, known) })
}

// badCertificate reports whether one side of a TLS connection has rejected the other.
func badCertificate(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	alert := ok && op.Op == "remote error" // crypto/tls exports no type for the alerts that it receives
	return alert || errors.As(err, new(*tls.CertificateVerificationError))
}

// refused wraps a permanent error in ErrRefused.
func refused(err error) error {
	switch {
	case errors.Is(err, ErrRefused):
		return err
	case errors.Is(err, nats.ErrAuthorization):
		return fmt.Errorf("%w the credentials: check the token, or the user and password, in the URL, "+
			"or the credentials file (%w)", ErrRefused, err)
	case badCertificate(err):
		return fmt.Errorf("%w the connection: check the client certificate and the certificate authority (%w)",
			ErrRefused, err)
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
			case closed, badCertificate(err), errors.Is(err, nats.ErrPermissionViolation):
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
