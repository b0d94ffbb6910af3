package gosim

import (
	"archive/tar"
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// issue returns a certificate in DER form that is valid for some time from a date.
func issue(t *testing.T, from string, valid time.Duration) []byte {
	t.Helper()
	start, err := ParseDate(from)
	if err != nil {
		t.Fatal(err)
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	c := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: start, NotAfter: start.Add(valid), DNSNames: []string{"db.test"}}
	c.Subject.CommonName = "a database"
	der, err := x509.CreateCertificate(nil, c, c, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func asPEM(der []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}) }

func TestChosenDateMakesTheNewestCertificateValid(t *testing.T) {
	const month = 30 * 24 * time.Hour
	fresh := issue(t, "2027-03-01", month)
	for name, test := range map[string]struct {
		certificates [][]byte
		want         string
	}{
		"none":              {nil, "2026-01-01T00:00:00Z"},
		"an old one":        {[][]byte{issue(t, "2025-06-01", 24*month)}, "2026-01-01T00:00:00Z"},
		"a fresh one":       {[][]byte{fresh}, "2027-03-02T00:00:00Z"},
		"an expired one":    {[][]byte{issue(t, "2026-02-01", month), fresh}, "2027-03-02T00:00:00Z"},
		"a short-lived one": {[][]byte{issue(t, "2027-03-01", time.Hour)}, "2027-03-01T00:30:00Z"},
		"an expiring CA":    {[][]byte{fresh, issue(t, "2027-02-28", 26*time.Hour)}, "2027-03-01T01:00:00Z"},
		"a future fixture":  {[][]byte{fresh, issue(t, "2100-01-01", month)}, "2027-03-02T00:00:00Z"},
	} {
		var bundle []byte
		for _, der := range test.certificates {
			bundle = append(bundle, asPEM(der)...)
		}
		date, _ := ChooseDate(Service{Mounts: []Mount{{Target: "/ca.pem", Content: bundle}}})
		if got := date.Format(time.RFC3339); got != test.want {
			t.Errorf("%s: the date is %s, want %s", name, got, test.want)
		}
	}
}

func TestChooseDateFindsCertificatesInEveryInput(t *testing.T) {
	der, dir := issue(t, "2027-03-01", 1000*time.Hour), t.TempDir()
	text := string(asPEM(der))
	write := func(name, data string) string {
		path := filepath.Join(dir, name)
		os.MkdirAll(filepath.Dir(path), 0o777)
		if err := os.WriteFile(path, []byte(data), 0o666); err != nil {
			t.Fatal(err)
		}
		return path
	}
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	w.WriteHeader(&tar.Header{Name: "etc/tls/db.crt", Mode: 0o644, Size: int64(len(text))})
	w.Write([]byte(text))
	w.Close()
	image, err := ArchiveRoot(write("layer.tar", layer.String()))
	if err != nil {
		t.Fatal(err)
	}
	quoted, _ := json.Marshal(text)
	mounted := func(source string) Service { return Service{Mounts: []Mount{{Target: "/m", Source: source}}} }
	for _, test := range []struct {
		place   string
		service Service
	}{
		{"db:/m", mounted(write("windows.yaml", "ca: |\r\n  "+strings.ReplaceAll(text, "\n", "\r\n  ")))},
		{"db:/m", mounted(write("config.json", string(quoted)))},
		{"db:/m/keystore", mounted(filepath.Dir(write("tls/keystore", "\x30\x82\xff\xff\x30"+string(der)+"\x30\x82")))},
		{"the arguments or the environment of db", Service{Program: Program{Env: []string{"CA=" + text}}}},
		{"the binary of db", Service{Program: Program{Path: write("server", "\x7fELF"+text+"\x00")}}},
		{"db:/etc/tls/db.crt", Service{Root: image}},
	} {
		test.service.ID = "db"
		if date, place := ChooseDate(test.service); date.Year() != 2027 || place != test.place {
			t.Errorf("got %s from %q, want 2027 from %q", date, place, test.place)
		}
	}
}

func TestParseDateAcceptsDaysAndTimes(t *testing.T) {
	for _, text := range []string{" 2027-03-01 ", "2027-03-01t00:00:00.5z", "2027-03-01 00:00:00", "2027-03-01T01:00:00+01:00"} {
		if date, err := ParseDate(text); err != nil || date != time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC) {
			t.Errorf("%q: %s, %v", text, date, err)
		}
	}
	for _, text := range []string{"", "now", "2027-02-30", "1969-01-01", "2300-01-01"} {
		if date, err := ParseDate(text); err == nil {
			t.Errorf("%q is read as %s", text, date)
		}
	}
}
