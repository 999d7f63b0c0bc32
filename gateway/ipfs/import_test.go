//go:build slow

package ipfs_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/ipfs/go-cid"
	"github.com/multiformats/go-multihash"

	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// kuboCAR is from `ipfs dag export` of Kubo 0.40.1. Its dag-json root (BLAKE2b) has x, a dag-cbor block (Keccak)
// with zz (an identity CID), b/0 (raw, BLAKE3) and files, a directory of CIDs v0. That has empty, letters (a to z)
// and same (12 times x) in chunks of 4 bytes with 3 links to a node, and many, a sharded directory of n1 to n40.
func kuboCAR() []byte { return must(os.ReadFile("testdata/kubo.car")) }

func block(codec uint64, data string) dag.Block {
	c := must(cid.Prefix{Version: 1, Codec: codec, MhType: multihash.SHA2_256, MhLength: -1}.Sum([]byte(data)))
	return dag.Block{CID: c, Data: []byte(data)}
}

func raw(data string) dag.Block { return block(cid.Raw, data) }

func list(children ...dag.Block) dag.Block {
	var links []string
	for _, b := range children {
		links = append(links, fmt.Sprintf(`{"/":"%s"}`, b.CID))
	}
	return block(cid.DagJSON, "["+strings.Join(links, ",")+"]")
}

// carOf takes the first block for the root.
func carOf(blocks ...dag.Block) []byte {
	var out bytes.Buffer
	return must(&out, dag.WriteCAR(&out, blocks[0].CID, func(put func(dag.Block) error) (err error) {
		for _, b := range blocks {
			err = errors.Join(err, put(b))
		}
		return err
	})).Bytes()
}

func version2(v1 []byte) []byte {
	out := append([]byte("\x0a\xa1\x67version\x02"), make([]byte, 16)...)
	for _, n := range []int{51 + 5, len(v1), 0} {
		out = binary.LittleEndian.AppendUint64(out, uint64(n))
	}
	return slices.Concat(out, make([]byte, 5), v1)
}

func store(t testing.TB, s table.Store, car []byte) ipfs.Pin {
	t.Helper()
	result, err := ipfs.Import(t.Context(), s, bytes.NewReader(car), "", dag.Limits{})
	check(t, err)
	return result.Pins[0]
}

func countPins(t testing.TB, s table.Store) (n int) {
	for _, err := range ipfs.Pins(t.Context(), s) {
		check(t, err)
		n++
	}
	return n
}

func TestExportEqualsKubos(t *testing.T) {
	for _, car := range [][]byte{kuboCAR(), version2(kuboCAR())} {
		s := &tabletest.Memory{}
		p := store(t, s, car)
		var out bytes.Buffer
		check(t, dag.Export(t.Context(), ipfs.Blocks(s), p.Root, &out))
		if !bytes.Equal(out.Bytes(), kuboCAR()) {
			t.Error("the export differs")
		}
		if added := s.Added(); store(t, s, car).ID != p.ID || s.Added() != added {
			t.Error("a second import has stored something")
		}
	}
}

func TestManyAndLargeBlocks(t *testing.T) {
	leaves := []dag.Block{raw(""), raw(strings.Repeat("x", dag.MaxBlock))}
	for i := range 4200 {
		leaves = append(leaves, raw(fmt.Sprint(i)))
	}
	s, car := &tabletest.Memory{}, carOf(slices.Insert(leaves, 0, list(leaves...))...)
	var out bytes.Buffer
	check(t, dag.Export(t.Context(), ipfs.Blocks(s), store(t, s, car).Root, &out))
	if !bytes.Equal(out.Bytes(), car) {
		t.Error("the export differs")
	}
}

func TestPlainCodecsAndTheEmptyBlock(t *testing.T) {
	// In plain JSON, this is no link.
	plain, cbor, empty := block(0x0200, string(list(raw("absent")).Data)), block(0x51, "\x01"), raw("")
	s, root := &tabletest.Memory{}, list(plain, empty, cbor)
	var out bytes.Buffer
	check(t, dag.Export(t.Context(), ipfs.Blocks(s), store(t, s, carOf(root, plain, cbor)).Root, &out))
	if !bytes.Equal(out.Bytes(), carOf(root, plain, empty, cbor)) {
		t.Error("the export differs")
	}
}

func TestRepairStoresBlocksAgain(t *testing.T) {
	s, car := &tabletest.Memory{}, carOf(list(raw("a")), raw("a"))
	p, once := store(t, s, car), s.Added()
	if again := must(ipfs.Repair(t.Context(), s, bytes.NewReader(car), "", dag.Limits{})); again.Pins[0].ID != p.ID || s.Added() != 2*once {
		t.Errorf("%+v; %d bytes were stored after %d", again, s.Added(), once)
	}
}

func TestFilesByPath(t *testing.T) {
	s := &tabletest.Memory{}
	root := store(t, s, kuboCAR()).Root
	files := map[string]string{
		"x/zz": "inline\n", "x/b/0": "blake3\n", "x/files/empty": "", "x/files/same": "xxxxxxxxxxxx",
		"x/files/letters": "abcdefghijklmnopqrstuvwxyz",
	}
	for i := 1; i <= 40; i++ {
		files[fmt.Sprint("x/files/many/n", i)] = fmt.Sprintln(i)
	}
	for path, want := range files {
		var out strings.Builder
		if err := dag.WriteFile(t.Context(), ipfs.Blocks(s), root, strings.Split(path, "/"), &out); err != nil || out.String() != want {
			t.Errorf("%s: %q, %v", path, out.String(), err)
		}
	}
	for path, want := range map[string]error{
		"x/files": dag.ErrNotFile, "x/b": dag.ErrNotFile, "x/b/-1": dag.ErrNoPath, "x/b/1": dag.ErrNoPath,
		"x/files/many/n41": dag.ErrNoPath, "x/files/..": dag.ErrNoPath, "x/zz/a": dag.ErrNoPath,
	} {
		if err := dag.WriteFile(t.Context(), ipfs.Blocks(s), root, strings.Split(path, "/"), io.Discard); !errors.Is(err, want) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestBadCARGivesNoPin(t *testing.T) {
	a, b := raw("a"), raw("b")
	hashed := func(code uint64, size int) []byte {
		return carOf(a, dag.Block{CID: cid.NewCidV1(cid.Raw, must(multihash.Sum(b.Data, code, size))), Data: b.Data})
	}
	two, one := carOf(a, b), len(carOf(a))
	for name, c := range map[string]struct {
		car  []byte
		want error
	}{
		"empty":                {nil, dag.ErrNotCAR},
		"text":                 {[]byte("roots and version are words of this text\n"), dag.ErrNotCAR},
		"zip":                  {[]byte("PK\x03\x04\x14\x00\x00\x00\x08\x00" + strings.Repeat("z", 200)), dag.ErrNotCAR},
		"cut in the header":    {two[:20], dag.ErrInvalid},
		"wrong hash":           {carOf(dag.Block{CID: a.CID, Data: b.Data}), dag.ErrInvalid},
		"cut in a block":       {two[:len(two)-1], dag.ErrInvalid},
		"cut after a length":   {two[:one+1], dag.ErrInvalid},
		"v2 cut after a block": {version2(two)[:56+one], dag.ErrInvalid},
		"SHA-1":                {hashed(multihash.SHA1, -1), dag.ErrUnsupported},
		"truncated SHA-256":    {hashed(multihash.SHA2_256, 20), dag.ErrUnsupported},
		"short BLAKE3":         {hashed(multihash.BLAKE3, 16), dag.ErrUnsupported},
		"unknown codec":        {carOf(block(cid.GitRaw, "a")), dag.ErrUnsupported},
		"not dag-pb":           {carOf(block(cid.DagProtobuf, "a")), dag.ErrInvalid},
		"nested dag-json":      {carOf(block(cid.DagJSON, strings.Repeat("[", 5000)+strings.Repeat("]", 5000))), dag.ErrInvalid},
		"nested dag-cbor":      {carOf(block(cid.DagCBOR, strings.Repeat("\x81", 5000)+"\x01")), dag.ErrInvalid},
		"large block":          {carOf(raw(strings.Repeat("x", dag.MaxBlock+1))), dag.ErrLimit},
		"many blocks":          {carOf(a, a, a, a, a), dag.ErrLimit},
		"deep":                 {carOf(list(list(a)), list(a), a), dag.ErrLimit},
	} {
		s := &tabletest.Memory{}
		_, err := ipfs.Import(t.Context(), s, bytes.NewReader(c.car), "", dag.Limits{Blocks: 4, Depth: 1})
		if !errors.Is(err, c.want) || countPins(t, s) != 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestIncompleteDAGIsNotPinned(t *testing.T) {
	s, a, b := &tabletest.Memory{}, raw("a"), raw("b")
	// A block that is a leaf under one codec has links under another.
	inner := list(b)
	root := list(a, raw(string(inner.Data)), inner)
	_, err := ipfs.Import(t.Context(), s, bytes.NewReader(carOf(root, a, raw(string(inner.Data)))), "", dag.Limits{})
	var missing *dag.MissingError
	if !errors.As(err, &missing) || missing.CID != b.CID || countPins(t, s) != 0 {
		t.Fatal(err)
	}
	if p := store(t, s, carOf(root, b)); p.Blocks != 5 {
		t.Errorf("%+v", p)
	}
}

// FuzzCAR checks that what is pinned can be exported, and imported again with the same result. The input also
// serves as a block of each codec, since the fuzzer cannot find hashes.
func FuzzCAR(f *testing.F) {
	f.Add(version2(carOf(list(raw("a")), raw("a"))))
	f.Add(kuboCAR())
	must(dag.ReadCAR(bytes.NewReader(kuboCAR()), dag.Limits{}, func(b dag.Block) error {
		if len(b.Data) > 50 {
			f.Add(b.Data)
		}
		return nil
	}))
	f.Fuzz(func(t *testing.T, data []byte) {
		text := string(data)
		for _, car := range [][]byte{data, carOf(block(cid.DagProtobuf, text)), carOf(block(cid.DagCBOR, text)), carOf(block(cid.DagJSON, text))} {
			s := &tabletest.Memory{}
			result, _ := ipfs.Import(t.Context(), s, bytes.NewReader(car), "", dag.Limits{})
			_ = dag.WriteFile(t.Context(), ipfs.Blocks(s), block(cid.DagProtobuf, text).CID, nil, io.Discard)
			_, _ = dag.Resolve(t.Context(), ipfs.Blocks(s), block(cid.DagProtobuf, text).CID, []string{"n1"})
			for _, p := range result.Pins {
				var out bytes.Buffer
				check(t, dag.Export(t.Context(), ipfs.Blocks(s), p.Root, &out))
				if again := store(t, &tabletest.Memory{}, out.Bytes()); again.Root != p.Root || again.Bytes != p.Bytes {
					t.Fatalf("%+v became %+v", p, again)
				}
			}
		}
	})
}
