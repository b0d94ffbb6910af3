package gosim

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"faultlab/nodes/cluster/gosim/internal/rootfs"
)

// This file finds the X.509 certificates that simulated programs may use.

// Limits on the search in mounted files. A cluster refuses larger mounts when it starts.
const (
	maxSearchedBytes = 256 << 20
	maxSearchedFiles = 20_000
)

// A certificate is the period in which an X.509 certificate is valid, and the place where it was found.
type certificate struct {
	notBefore, notAfter time.Time
	place               string
}

// A certificateSearch collects certificates. It skips files that it cannot read, which the cluster reports later.
type certificateSearch struct {
	found        []certificate
	seen         map[any]bool // the real paths and the roots
	bytes, files int64        // of the mounts
}

// findCertificates returns the certificates in the mounts, the arguments, the environment, the binaries from Build and
// the images of the services. The order depends only on the services.
func findCertificates(services []Service) []certificate {
	s := &certificateSearch{seen: map[any]bool{}}
	for _, service := range services {
		id, p := string(service.ID), service.Program
		for _, m := range service.Mounts {
			s.search(id+":"+m.Target, m.Content)
			s.searchMount(id+":"+m.Target, m.Source)
		}
		s.search("the arguments or the environment of "+id, []byte(strings.Join(slices.Concat(p.Args, p.Env), "\x00")))
		if p.Path != "" && s.isNew(p.Path) {
			s.searchBinary("the binary of "+id, p.Path)
		}
		if root := service.Root; root != nil && root.isImage && s.isNew(root) {
			s.searchImage(id+":", root.dir)
		}
	}
	return s.found
}

func (s *certificateSearch) isNew(key any) bool {
	seen := s.seen[key]
	s.seen[key] = true
	return !seen
}

func (s *certificateSearch) searchBinary(place, name string) {
	const maxCertificate = 65 << 10 // in either form
	f, err := os.Open(name)
	if err != nil {
		return
	}
	defer f.Close()
	for part := range overlappingParts(f, maxCertificate) {
		s.search(place, part) // a certificate that is found twice changes no date
	}
}

// searchMount searches a real file or folder. As in a mount, only source itself may be a symbolic link.
func (s *certificateSearch) searchMount(place, source string) {
	if source == "" || !s.isNew(source) {
		return
	}
	source, err := filepath.EvalSymlinks(source)
	if err != nil {
		return
	}
	_ = filepath.WalkDir(source, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return nil
		}
		if info, err := entry.Info(); err == nil {
			s.bytes += info.Size()
		}
		if s.files++; s.files > maxSearchedFiles || s.bytes > maxSearchedBytes {
			return fs.SkipAll
		}
		data, _ := os.ReadFile(name)
		s.search(place+filepath.ToSlash(strings.TrimPrefix(name, source)), data)
		return nil
	})
}

// searchImage searches the files of an image that are named like certificates. Reading all files would take seconds.
func (s *certificateSearch) searchImage(place string, dir *rootfs.Entry) {
	for _, e := range dir.Children() {
		switch e.Mode & rootfs.TypeMask {
		case rootfs.Directory:
			s.searchImage(place+"/"+e.Name, e)
		case rootfs.Regular:
			if slices.Contains([]string{".pem", ".crt", ".cer", ".cert", ".der", ".jks"}, strings.ToLower(path.Ext(e.Name))) {
				data, _ := e.Data()
				s.search(place+"/"+e.Name, data)
			}
		}
	}
}

// search finds certificates in PEM or DER form anywhere in data.
func (s *certificateSearch) search(place string, data []byte) {
	const (
		pemStart = "-----BEGIN CERTIFICATE-----"
		maxPEM   = 64 << 10
	)
	for _, rest := range bytes.Split(data, []byte(pemStart))[1:] {
		// The text may be indented in YAML, or be a string in JSON.
		text, _, _ := bytes.Cut(rest[:min(len(rest), maxPEM)], []byte("-"))
		plain := strings.NewReplacer(`\n`, "", `\r`, "", `\/`, "/").Replace(string(text))
		if der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(plain), "")); err == nil {
			s.add(place, der)
		}
	}
	s.searchDER(place, data, 1)
	s.searchDER(place, data, 2)
}

// searchDER finds the certificates whose length takes width bytes. A certificate is a sequence that starts with another.
func (s *certificateSearch) searchDER(place string, data []byte, width int) {
	const sequence, longLength = 0x30, 0x80
	start, header := []byte{sequence, longLength | byte(width)}, 2+width
	for at := bytes.Index(data, start); at >= 0; at = bytes.Index(data, start) {
		var value asn1.RawValue
		if data = data[at:]; len(data) > header && data[header] == sequence {
			if _, err := asn1.Unmarshal(data, &value); err == nil {
				s.add(place, value.FullBytes)
			}
		}
		data = data[len(start):]
	}
}

func (s *certificateSearch) add(place string, der []byte) {
	if c, err := x509.ParseCertificate(der); err == nil {
		s.found = append(s.found, certificate{c.NotBefore, c.NotAfter, place})
	}
}
