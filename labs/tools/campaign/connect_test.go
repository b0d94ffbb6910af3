package campaign

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nkeys"

	"faultlab/labs"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func fileOf(t *testing.T, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// wantCampaign runs a campaign of one seed with the credentials.
func wantCampaign(t *testing.T, cr Credentials, url string) {
	t.Helper()
	c := must(cr.Connect(url, "test", nil))
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	pass := func(context.Context, Task) (Result, error) { return Result{Sum: &labs.Sum{Runs: 1, Passed: 1}}, nil }
	go Work(ctx, c, "w", "", pass, func(string) {})
	l := &Leader{Dir: t.TempDir(), Campaign: &Campaign{ID: rand.Text(), Seeds: 1, Portion: 1}}
	if err := l.Lead(ctx, c); err != nil || l.Campaign.Passed != 1 {
		t.Errorf("%d runs passed: %v", l.Campaign.Passed, err)
	}
}

// refusal returns the error that ends a worker with the credentials.
func refusal(t *testing.T, cr Credentials, url string, meanwhile func()) error {
	c, err := cr.Connect(url, "test", nil)
	if err != nil {
		return err
	}
	defer c.Close()
	meanwhile()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	return Work(ctx, c, "w", "", nil, func(string) {})
}

func TestClientAuthenticatesWithCredentialsFile(t *testing.T) {
	t.Parallel()
	operator, resolver := must(nkeys.CreateOperator()), &server.MemAccResolver{}
	account := func(limits jwt.JetStreamLimits) nkeys.KeyPair {
		key := must(nkeys.CreateAccount())
		claims := jwt.NewAccountClaims(must(key.PublicKey()))
		claims.Limits.JetStreamLimits = limits
		resolver.Store(claims.Subject, must(claims.Encode(operator)))
		return key
	}
	userOf := func(account nkeys.KeyPair) Credentials {
		key := must(nkeys.CreateUser())
		token := must(jwt.NewUserClaims(must(key.PublicKey())).Encode(account))
		return Credentials{File: fileOf(t, must(jwt.FormatUserConfig(token, must(key.Seed()))))}
	}
	url := serve(t, &server.Options{
		TrustedKeys: []string{must(operator.PublicKey())}, AccountResolver: resolver,
		SystemAccount: must(account(jwt.JetStreamLimits{}).PublicKey()),
	}).ClientURL()
	wantCampaign(t, userOf(account(jwt.JetStreamLimits{DiskStorage: -1, Streams: -1, Consumer: -1})), url)
	for _, cr := range []Credentials{{}, userOf(must(nkeys.CreateAccount()))} {
		wantRefused(t, refusal(t, cr, url, func() {}), "credentials file")
	}
	junk := fileOf(t, []byte("SECRET"))
	for _, cr := range []Credentials{{File: junk}, {File: junk + "x"}, {Cert: junk}, {Key: junk}, {CA: junk}} {
		_, err := cr.Connect(url, "test", nil)
		if text := fmt.Sprint(err); !strings.Contains(text, junk) || strings.Contains(text, "SECRET") {
			t.Errorf("%+v: %v", cr, err)
		}
	}
}

// selfSigned returns a certificate for 127.0.0.1 and its key, in PEM.
func selfSigned() (cert, key []byte) {
	public, private, _ := ed25519.GenerateKey(nil)
	c := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	signed := must(x509.CreateCertificate(rand.Reader, c, c, public, private))
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(private))})
}

func TestClientAuthenticatesWithCertificate(t *testing.T) {
	t.Parallel()
	serverCert, serverKey := selfSigned()
	cert, key := selfSigned()
	config := &tls.Config{
		Certificates: []tls.Certificate{must(tls.X509KeyPair(serverCert, serverKey))},
		ClientAuth:   tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool(),
	}
	config.ClientCAs.AppendCertsFromPEM(cert)
	s := serve(t, &server.Options{TLSConfig: config, TLSVerify: true, TLSTimeout: 60})
	url, ca, both := s.ClientURL(), fileOf(t, serverCert), fileOf(t, slices.Concat(cert, key))
	wantCampaign(t, Credentials{CA: ca, Cert: fileOf(t, cert), Key: fileOf(t, key)}, url)
	wantCampaign(t, Credentials{CA: ca, Cert: both}, url)
	for _, cr := range []Credentials{{CA: ca}, {Cert: both}, {CA: ca, Cert: fileOf(t, slices.Concat(selfSigned()))}} {
		wantRefused(t, refusal(t, cr, url, func() {}), "certificate")
	}

	later := &server.Options{TLSConfig: config, TLSVerify: true, TLSTimeout: 60, Port: s.Addr().(*net.TCPAddr).Port}
	s.Shutdown()
	s.WaitForShutdown()
	wantRefused(t, refusal(t, Credentials{CA: ca}, url, func() { serve(t, later) }), "certificate")
}
