package grade

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	"faultlab/internal/text"
)

// minKeyBytes is the minimum length of a key, in bytes. A shorter key could be guessed.
const minKeyBytes = 16

// Key returns the key in a key file, in UTF-8, with LF line ends and without surrounding white space. It rejects a key that is
// too short.
func Key(file []byte) ([]byte, error) {
	key := bytes.TrimSpace(bytes.ReplaceAll(text.Decode(file), []byte("\r\n"), []byte("\n")))
	if len(key) == 0 {
		return nil, errors.New("the key is empty")
	}
	if len(key) < minKeyBytes {
		return nil, fmt.Errorf("the key is short enough to guess (length %d): use at least %d random characters",
			len(key), minKeyBytes)
	}
	return key, nil
}

// A seed is the seed of one run, public or secret.
type seed struct {
	number uint64
	secret bool
}

// secret derives a seed that cannot be computed without the key. A student always gets the same seeds for a task, whatever the
// case and spacing of the name.
func secret(key []byte, student, assignment, task string, number int) uint64 {
	m := hmac.New(sha256.New, key)
	for _, part := range []string{normalizeName(student), assignment, task, strconv.Itoa(number)} {
		var size [8]byte
		binary.BigEndian.PutUint64(size[:], uint64(len(part)))
		m.Write(size[:])
		m.Write([]byte(part))
	}
	return binary.BigEndian.Uint64(m.Sum(nil))
}

// normalizeName normalizes the case, spacing and Unicode form of a name.
func normalizeName(name string) string {
	return strings.ToLower(strings.Join(strings.Fields(norm.NFC.String(name)), " "))
}

// seeds returns the seeds of a task, the public ones first. Without a key it omits the secret ones.
func (g *Grader) seeds(of Seeds, task string) (all []seed) {
	for _, n := range of.Public {
		all = append(all, seed{n, false})
	}
	student := g.Student
	if g.SameSeeds {
		student = ""
	}
	if g.Key != nil {
		for i := range of.Secret {
			all = append(all, seed{secret(g.Key, student, g.Name, task, i+1), true})
		}
	}
	return all
}
