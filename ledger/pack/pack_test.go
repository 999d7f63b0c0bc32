package pack

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
)

// alike returns files that share a long part, and have a short random one each.
func alike(seed uint64, count int) []File {
	random := rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8)})
	shared, files := make([]byte, 300), make([]File, count)
	random.Read(shared)
	for i := range files {
		own := make([]byte, 20+i)
		random.Read(own)
		files[i] = File{Name{Folders()[i%3], ident.SumDagCBOR(own)}, slices.Concat(shared[:100], own, shared[100:])}
	}
	return files
}

func encoded(t testing.TB, files []File) []byte {
	p, err := Encode(files)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// lost counts the files that a pack does not give back. One that it gives back wrongly ends the test.
func lost(t *testing.T, p []byte, files []File) (n int, spoilt bool) {
	t.Helper()
	k, err := Open(bytes.NewReader(p), int64(len(p)))
	if err != nil {
		return len(files), true
	}
	for _, f := range files {
		switch got, err := k.Read(f.Name); {
		case err != nil:
			n++
		case !bytes.Equal(got, f.Content):
			t.Fatalf("%s differs without an error", f.Name)
		}
	}
	return n, k.Spoilt
}

// Law: a damaged byte costs the file that it is in at most, and none if it is in a head.
func TestOneByteCostsOneFile(t *testing.T) {
	seed := seeded.Seed(t)
	files, random := alike(seed, 5), rand.New(rand.NewPCG(seed, 0))
	sound := encoded(t, files)
	k, err := Open(bytes.NewReader(sound), int64(len(sound)))
	if n, spoilt := lost(t, sound, files); err != nil || n > 0 || spoilt {
		t.Fatalf("a sound pack loses %d files; spoilt %v, %v", n, spoilt, err)
	}
	for at := range sound {
		p := bytes.Clone(sound)
		p[at] ^= byte(1 + random.IntN(255))
		inHead := at < k.head.length() || at >= len(p)-k.head.length()
		if n, spoilt := lost(t, p, files); spoilt != inHead || n > 1 || inHead && n > 0 {
			t.Fatalf("byte %d of %d: %d files are lost, spoilt %v", at, len(p), n, spoilt)
		}
	}
}

func TestCutPackKeepsWhatIsLeft(t *testing.T) {
	files := alike(1, 6)
	p := encoded(t, files)
	k, _ := Open(bytes.NewReader(p), int64(len(p)))
	if n, spoilt := lost(t, p[:len(p)-k.head.length()-10], files); n != 1 || !spoilt {
		t.Errorf("%d files are lost, spoilt %v", n, spoilt)
	}
}

func TestWithoutMendsTheHead(t *testing.T) {
	files := alike(1, 6)
	p := encoded(t, files)
	p[0]++
	k, _ := Open(bytes.NewReader(p), int64(len(p)))
	p, err := k.Without(files[2].Name)
	if n, spoilt := lost(t, p, slices.Delete(slices.Clone(files), 2, 3)); err != nil || n > 0 || spoilt {
		t.Errorf("%d files are lost, spoilt %v, %v", n, spoilt, err)
	}
	k, _ = Open(bytes.NewReader(p), int64(len(p)))
	if _, err := k.Read(files[2].Name); !errors.Is(err, ErrAbsent) {
		t.Errorf("the file that was left out: %v", err)
	}
}

// The limits of the reader hold the largest pack that can be written.
func TestLargestPack(t *testing.T) {
	files := alike(1, MaxFiles)
	for i := range 2 * len(Folders()) {
		files[i].Content = make([]byte, MaxFile)
		rand.NewChaCha8([32]byte{byte(i)}).Read(files[i].Content)
	}
	for _, some := range [][]File{files, files[:6]} {
		if n, _ := lost(t, encoded(t, some), some); n > 0 {
			t.Errorf("%d of %d files are lost", n, len(some))
		}
	}
	for _, wrong := range [][]File{append(files, files[0]), {{files[0].Name, make([]byte, MaxFile+1)}}, {{}}} {
		if _, err := Encode(wrong); err == nil {
			t.Errorf("%d files beyond a limit are packed", len(wrong))
		}
	}
}

func TestParseNumber(t *testing.T) {
	for name, want := range map[string]bool{"1": true, "120": true, "0": false, "01": false, "+1": false, "-1": false, ".1.tmp": false} {
		if n, ok := ParseNumber(name); ok != want || ok && fmt.Sprint(n) != name {
			t.Errorf("%q: %d, %v", name, n, ok)
		}
	}
}

// FuzzOpen checks that a pack that opens gives the same files after it is written anew. The second input
// is a head, whose checksum is set right so that the rows are reached.
func FuzzOpen(f *testing.F) {
	p := encoded(f, alike(1, 4))
	k, _ := Open(bytes.NewReader(p), int64(len(p)))
	f.Add([]byte{}, p)
	f.Add(p[countAt:k.head.length()-trailerSize], p[k.head.length():])
	f.Fuzz(func(t *testing.T, head, rest []byte) {
		p := slices.Concat(sealed(head), rest)
		k, err := Open(bytes.NewReader(p), int64(len(p)))
		if err != nil {
			return
		}
		var files []File
		for _, name := range k.Names() {
			content, err := k.Read(name)
			if len(content) > MaxFile {
				t.Fatalf("a file of %d bytes", len(content))
			}
			if err == nil {
				files = append(files, File{name, content})
			}
		}
		again, err := k.Without()
		if n, spoilt := lost(t, again, files); err != nil || n > 0 || spoilt {
			t.Fatalf("written anew, %d files are lost; spoilt %v, %v", n, spoilt, err)
		}
	})
}

// sealed returns a head with these bytes from its count on; none for none.
func sealed(p []byte) []byte {
	if len(p) == 0 {
		return nil
	}
	order, length := binary.LittleEndian, uint32(countAt+len(p)+trailerSize)
	p = append(order.AppendUint32([]byte(magic), length), p...)
	return order.AppendUint32(order.AppendUint32(p, crc32.ChecksumIEEE(p)), length)
}
