//go:build linux && (amd64 || arm64)

package compose

import (
	"crypto/ed25519"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
)

func TestSimulatedDateFollowsTheFileTheSavedRunAndTheCertificates(t *testing.T) {
	day := func(year int) *time.Time { return new(time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)) }
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	fresh := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: day(2028).AddDate(0, 0, -1), NotAfter: *day(2040)}
	der, err := x509.CreateCertificate(nil, fresh, fresh, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		certificate []byte
		setting     string
		saved       *time.Time
		year        int
	}{
		"the default":              {nil, "", nil, 2026},
		"a fresh certificate":      {der, "", nil, 2028},
		"the setting":              {der, "2031-01-01", day(2029), 2031},
		"a saved run":              {der, "", day(2029), 2029},
		"an earlier version's run": {der, "", &time.Time{}, 2026},
		"a renewed certificate":    {der, "", day(2027), 2028},
	} {
		dir := withBinaries(t, map[string]string{
			"compose.yaml": "services: {a: {command: server, volumes: [./cert:/cert]}}" + setClient + "  date: " + test.setting,
			"cert":         string(test.certificate),
		})
		s, err := Load(t.Context(), []string{filepath.Join(dir, "compose.yaml")}, Options{Simulated: true, SavedDate: test.saved})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		_, log, _ := strings.Cut(logOf(mustSimulate(t, s, time.Second, "none"), "a"), "started at ")
		var millis int64
		fmt.Sscan(log, &millis)
		if got := time.UnixMilli(millis).UTC().Truncate(time.Minute); !got.Equal(*day(test.year)) {
			t.Errorf("%s: the server started at %s, want %d", name, got, test.year)
		}
		if _, o := Source(s.Lab()); o.SavedDate.IsZero() != (test.saved != nil && test.saved.IsZero()) {
			t.Errorf("%s: the saved date is %s", name, o.SavedDate)
		}
	}
}

func TestStartUpErrorNamesTheDateIfACertificateIsRejected(t *testing.T) {
	for show, hinted := range map[string]bool{"certificate is not yet valid": true, "other": false} {
		s, _ := loadSimulated(t, "services: {a: {command: [server, -lifetime, 0s, -status, '1', "+show+"]}}"+setClient, nil)
		_, err := simulate(s, 1, time.Second, "none")
		if !errors.As(err, new(*labs.Invalid)) || strings.Contains(err.Error(), "date is 2026-01-01") != hinted {
			t.Errorf("%s: %v", show, err)
		}
	}
}
