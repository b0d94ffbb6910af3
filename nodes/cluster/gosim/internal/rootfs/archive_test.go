package rootfs

import (
	"archive/tar"
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// layerOf returns a layer. Its words are dir/, file=data, link->target, hardlink=>target and whiteout.
func layerOf(t *testing.T, words string) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for word := range strings.FieldsSeq(words) {
		h, data := &tar.Header{Mode: 0o640, Uid: 7}, ""
		switch {
		case strings.HasSuffix(word, "/"):
			h.Typeflag, h.Name = tar.TypeDir, word
		case strings.Contains(word, "->"):
			h.Typeflag = tar.TypeSymlink
			h.Name, h.Linkname, _ = strings.Cut(word, "->")
		case strings.Contains(word, "=>"):
			h.Typeflag = tar.TypeLink
			h.Name, h.Linkname, _ = strings.Cut(word, "=>")
		default:
			h.Name, data, _ = strings.Cut(word, "=")
			h.Size = int64(len(data))
		}
		if err := w.WriteHeader(h); err != nil {
			t.Fatal(err)
		}
		fmt.Fprint(w, data)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func open(t *testing.T, layers ...[]byte) (*Entry, error) {
	var files []string
	for _, data := range layers {
		files = append(files, filepath.Join(t.TempDir(), "layer"))
		if err := os.WriteFile(files[len(files)-1], data, 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return OpenLayers(files)
}

// describe lists a tree in the words of layerOf.
func describe(prefix string, dir *Entry) (words []string) {
	for _, e := range dir.Children() {
		switch name := prefix + e.Name; e.Mode & TypeMask {
		case Directory:
			words = append(append(words, name+"/"), describe(name+"/", e)...)
		case Symlink:
			words = append(words, name+"->"+e.Target)
		default:
			data, _ := e.Data()
			words = append(words, name+"="+string(data))
		}
	}
	return words
}

func TestLayersApplyInOrder(t *testing.T) {
	for _, c := range []struct{ name, lower, upper, want string }{
		{"directories merge", "d/ d/a=1 d/b=2", "d/ d/b=3", "d/ d/a=1 d/b=3"},
		{"a file replaces a directory", "d/a=1", "d=2", "d=2"},
		{"whiteout", "d/a=1 d/b=2", "d/.wh.a", "d/ d/b=2"},
		{"a whiteout spares its own layer", "a=1", "a=2 .wh.a", "a=2"},
		{"opaque directory", "d/a=1 d/e/b=2", "d/e/c=3 d/.wh..wh..opq", "d/ d/e/ d/e/c=3"},
		{"a hard link keeps the old data", "a=1 b=>a", "a=2", "a=2 b=1"},
		{"a parent is a link", "usr/bin/ bin->usr/bin", "bin/sh=1", "bin->usr/bin usr/ usr/bin/ usr/bin/sh=1"},
		{"no path leaves the tree", "up->../../etc", "../../a=1 up/b=2", "a=1 etc/ etc/b=2 up->../../etc"},
	} {
		root, err := open(t, layerOf(t, c.lower), layerOf(t, c.upper))
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
		} else if got := strings.Join(describe("", root), " "); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestLayerKeepsOwnerAndMode(t *testing.T) {
	root, err := open(t, layerOf(t, "a=1"))
	if err != nil {
		t.Fatal(err)
	}
	if a := root.Children()[0]; a.UID != 7 || a.Mode != Regular|0o640 || a.Size != 1 {
		t.Errorf("got %+v", a)
	}
}

func TestInvalidLayersAreRefused(t *testing.T) {
	half := strings.Repeat("d/", maxDepth/2) + "d"
	for _, words := range []string{
		"a->a a/b=1", "a=1 a/b=2", "b=>absent", "d/ b=>d", ".=1",
		"a->" + half + " a/" + half + "/f=1", "a->" + strings.Repeat("x", maxTarget+1),
	} {
		if _, err := open(t, layerOf(t, words)); err == nil {
			t.Errorf("%s was accepted", words)
		}
	}
	valid, random := layerOf(t, "d/ d/a="+strings.Repeat("x", 2000)+" l->d"), rand.New(rand.NewPCG(1, 1))
	for range 20 {
		if _, err := open(t, valid[:1024+random.IntN(2000)]); err == nil {
			t.Error("a truncated layer was accepted")
		}
	}
}
