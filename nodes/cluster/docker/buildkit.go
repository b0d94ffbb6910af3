package docker

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/cpuguy83/dockercfg"
	"github.com/moby/moby/api/types/registry"
	"google.golang.org/protobuf/encoding/protowire"
)

// This file is the client's side of a BuildKit build. During a build, the engine calls the client by gRPC over a
// connection that the client has opened: the session. BuildKit needs a session to pull base images.

const (
	healthMethod      = "/grpc.health.v1.Health/Check"
	credentialsMethod = "/moby.filesync.v1.Auth/Credentials"
	buildTrace        = "moby.buildkit.trace" // the id of the progress messages of a build
)

// openSession opens a session that serves the given logins until end is called. It fails if the engine has no BuildKit.
func (e *engine) openSession(ctx context.Context,
	logins map[string]registry.AuthConfig) (id string, end func(), err error) {
	id = strings.ToLower(rand.Text())
	conn, err := e.api.DialHijack(ctx, "/session", "h2c", map[string][]string{
		"X-Docker-Expose-Session-Uuid":        {id},
		"X-Docker-Expose-Session-Name":        {"lab"},
		"X-Docker-Expose-Session-Grpc-Method": {healthMethod, credentialsMethod},
	})
	if err != nil {
		return "", nil, err
	}
	server := &http.Server{Handler: buildSession(logins), Protocols: new(http.Protocols)}
	server.Protocols.SetUnencryptedHTTP2(true)
	go server.Serve(&oneConnection{conn: conn}) // returns at the second Accept; the connection is still served
	return id, func() { conn.Close() }, nil
}

// A oneConnection is a listener that accepts one existing connection.
type oneConnection struct {
	conn     net.Conn
	accepted bool
}

func (l *oneConnection) Accept() (net.Conn, error) {
	if l.accepted {
		return nil, net.ErrClosed
	}
	l.accepted = true
	return l.conn, nil
}

func (l *oneConnection) Close() error   { return nil }
func (l *oneConnection) Addr() net.Addr { return l.conn.LocalAddr() }

// A buildSession answers the gRPC calls of BuildKit. It holds the user's logins by registry.
type buildSession map[string]registry.AuthConfig

func (s buildSession) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	const (
		prefix        = 5 // bytes before a gRPC message: a compression flag and the length
		unimplemented = "12"
	)
	w.Header().Set("Content-Type", "application/grpc")
	request, _ := io.ReadAll(io.LimitReader(r.Body, 1<<16)) // an incomplete request gets no login
	var reply []byte
	switch r.URL.Path {
	case healthMethod:
		reply = protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), 1) // SERVING
	case credentialsMethod:
		login := s.login(string(slices.Concat(protoFields(request[min(prefix, len(request)):], 1)...)))
		for i, text := range []string{login.Username, cmp.Or(login.IdentityToken, login.Password)} {
			reply = protowire.AppendTag(reply, protowire.Number(i+1), protowire.BytesType)
			reply = protowire.AppendString(reply, text)
		}
	default:
		w.Header().Set("Grpc-Status", unimplemented)
		return
	}
	w.Header().Set("Trailer", "Grpc-Status")
	w.Write(append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(reply))), reply...))
	w.Header().Set("Grpc-Status", "0")
}

// login returns the login for a registry, or the zero value.
func (s buildSession) login(host string) registry.AuthConfig {
	return cmp.Or(s[dockercfg.ResolveRegistryHost(host)], s["https://"+host], s["http://"+host])
}

// writeStepOutput writes the output of the build steps in one progress message, which is a StatusResponse of BuildKit.
func writeStepOutput(log io.Writer, status []byte) {
	const logsField, textField = 3, 4
	for _, entry := range protoFields(status, logsField) {
		log.Write(slices.Concat(protoFields(entry, textField)...))
	}
}

// protoFields returns the values of a length-delimited field of a protobuf message.
func protoFields(message []byte, field protowire.Number) (values [][]byte) {
	for {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			return values
		}
		if number == field && kind == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(message)
			value, _ := protowire.ConsumeBytes(message[tag:])
			values = append(values, value)
		}
		message = message[size:]
	}
}
