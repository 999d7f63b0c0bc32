//go:build slow

package identity

import (
	"bytes"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
)

func need(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func put(t testing.TB, dir, name, text string) {
	t.Helper()
	path := filepath.Join(dir, name)
	need(t, os.MkdirAll(filepath.Dir(path), 0o700))
	need(t, os.WriteFile(path, []byte(text), 0o600))
}

// savedNode makes a node, and returns its saved keys as they are read back.
func savedNode(t testing.TB) (_ Saved, dir string) {
	t.Helper()
	dir = t.TempDir()
	testInit(t, dir)
	for _, name := range []string{"allow.toml", "grants/a.grant", "guardian-mail/shared.json", "evictions.json"} {
		put(t, dir, name, "# "+name)
	}
	s, err := Gather(dir, ledgertest.Key("operator"))
	need(t, err)
	s, err = ParseSaved(encoded(t, s))
	need(t, err)
	return s, dir
}

func encoded(t testing.TB, s Saved) []byte {
	t.Helper()
	p, err := s.Encode()
	need(t, err)
	return p
}

func nothingMore() error { return nil }

func mustRebuild(t *testing.T, dir string, s Saved) ledger.NodeCertificate {
	t.Helper()
	cert, err := Rebuild(dir, s, ledgertest.Start, nothingMore)
	need(t, err)
	wantWhole(t, dir, cert)
	return cert
}

func TestRebuildKeepsTheNodeAndItsSettings(t *testing.T) {
	t.Parallel()
	saved, old := savedNode(t)
	dir := filepath.Join(t.TempDir(), "node")
	cert := mustRebuild(t, dir, saved)
	if cert.Node != saved.Cert.Node || cert.Operator != saved.Cert.Operator || cert.Serial != 2 {
		t.Errorf("%+v", cert)
	}
	files, err := ReadSavedFiles(dir, saved.Config)
	if err != nil || len(files) != 4 || SumOfSettings(files) != SumOfSettings(saved.Files) {
		t.Errorf("%q, %v", files, err)
	}
	keys, err := ReadKeys(old)
	need(t, err)
	if seed := keys.Vote.Seed(); bytes.Contains(encoded(t, saved), seed[:]) {
		t.Error("the file has the vote key")
	}
	if _, err := Rebuild(old, saved, ledgertest.Start, nothingMore); !errors.Is(err, ErrNodeExists) {
		t.Error("over a node:", err)
	}
}

// A folder loses any of its parts, again and again, and the same old file rebuilds it. Some rebuilds are interrupted.
// Whenever one succeeds, the node has a vote key that no earlier node had, and no votes.
func TestNoRebuildReusesAVoteKey(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	saved, dir := savedNode(t)
	used := []ident.PublicKey{saved.Cert.Vote}
	votes := filepath.Join(nodeconfig.VolumeName, nodeconfig.LedgerName)
	parts := []string{voteKeyName, NodeKeyName, CertificateName, nodeconfig.VolumeName, votes}
	errCut := errors.New("cut off")
	for round := range 24 {
		put(t, dir, filepath.Join(votes, "member.db"), "votes")
		put(t, dir, filepath.Join(nodeconfig.VolumeName, nodeconfig.LedgerMark), "")
		need(t, os.Remove(filepath.Join(dir, nodeconfig.ConfigName)))
		lost := slices.DeleteFunc(slices.Clone(parts), func(string) bool { return r.IntN(2) == 0 })
		for _, part := range lost {
			need(t, os.RemoveAll(filepath.Join(dir, part)))
		}
		if has(dir, voteKeyName) && has(dir, votes) {
			if _, err := Rebuild(dir, saved, ledgertest.Start, nothingMore); !errors.Is(err, ErrVolumeInUse) {
				t.Fatalf("round %d: a node that still has its votes: %v", round, err)
			}
			need(t, os.Remove(filepath.Join(dir, voteKeyName)))
		}
		if r.IntN(3) == 0 {
			_, err := Rebuild(dir, saved, ledgertest.Start, func() error { return errCut })
			if !errors.Is(err, errCut) || has(dir, nodeconfig.ConfigName) {
				t.Fatalf("round %d: an interrupted rebuild: %v", round, err)
			}
		}
		cert := mustRebuild(t, dir, saved)
		if slices.Contains(used, cert.Vote) || has(dir, votes) {
			t.Fatalf("round %d, without %q: the node has an old vote key, or old votes", round, lost)
		}
		used = append(used, cert.Vote)
		aside, _ := filepath.Glob(filepath.Join(dir, votes) + ".lost-*") // their names have the time, which stands still here
		for _, path := range aside {
			need(t, os.RemoveAll(path))
		}
	}
}

func TestRebuildSparesOtherNodesAndSealedFolders(t *testing.T) {
	t.Parallel()
	saved, _ := savedNode(t)
	for gone, want := range map[string]error{KeysName: ErrNodeExists, nodeconfig.VolumeName: ErrNodeExists, "": ErrMoved} {
		dir := t.TempDir()
		testInit(t, dir)
		need(t, os.Remove(filepath.Join(dir, nodeconfig.ConfigName)))
		if gone == "" {
			need(t, os.Rename(filepath.Join(dir, KeysName), filepath.Join(dir, SealedKeysName)))
		} else {
			need(t, os.RemoveAll(filepath.Join(dir, gone)))
		}
		if _, err := Rebuild(dir, saved, ledgertest.Start, nothingMore); !errors.Is(err, want) {
			t.Errorf("without %q: %v", gone, err)
		}
	}
}

func TestSavedKeysNameNoOtherFile(t *testing.T) {
	t.Parallel()
	saved, _ := savedNode(t)
	for _, name := range []string{"../x", "/x", "grants/../../x", `grants/..\x`, "grants/", voteKeyName, KeysName, nodeconfig.ConfigName, "volume/ledger/member.db"} {
		s := saved
		config := slices.Concat([]byte("admission = 'roster'\nroster = '"+name+"'\n"), s.Files[0].Data)
		s.Files = []SavedFile{{nodeconfig.ConfigName, config}}
		encoded(t, s) // node.toml may name it
		s.Files = append(s.Files, SavedFile{name, []byte("x")})
		if _, err := s.Encode(); !errors.Is(err, ErrSavedDamaged) {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func TestDamagedSavedKeys(t *testing.T) {
	t.Parallel()
	saved, _ := savedNode(t)
	whole := encoded(t, saved)
	for i := range whole {
		want, flipped := ErrSavedDamaged, slices.Clone(whole)
		if i < len(savedMagic) {
			want = ErrNotSaved
		}
		flipped[i] ^= 1
		for _, p := range [][]byte{flipped, whole[:i]} {
			if _, err := ParseSaved(p); !errors.Is(err, want) {
				t.Fatalf("at byte %d: %v", i, err)
			}
		}
	}
	saved.Node = ledgertest.Key("another")
	if _, err := saved.Encode(); !errors.Is(err, ErrSavedDamaged) {
		t.Error("another node's key:", err)
	}
}

func TestSavedKeysServeAsTheOperatorsKey(t *testing.T) {
	t.Parallel()
	saved, dir := savedNode(t)
	path := filepath.Join(dir, "stick")
	if _, err := ReadSaved(path); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	put(t, dir, "stick", string(encoded(t, saved)))
	if key, name, err := ReadKeyFile(path, OperatorKey); err != nil || key.Public() != saved.Cert.Operator || name != "example" {
		t.Error(name, err)
	}
	if _, _, err := ReadKeyFile(path, NodeKey); err == nil {
		t.Error("they serve as a node's key file")
	}
	need(t, os.Truncate(path, SavedLimit+1))
	if _, err := ReadSaved(path); err == nil {
		t.Error("a file above the limit is read")
	}
}

// The input is the record, since no random file has the right checksum.
func FuzzParseSaved(f *testing.F) {
	saved, _ := savedNode(f)
	f.Add(encoded(f, saved)[len(savedMagic)+ident.CIDSize:])
	f.Fuzz(func(t *testing.T, record []byte) {
		s, err := ParseSaved(sealSaved(record))
		if err != nil {
			if !errors.Is(err, ErrSavedDamaged) && !errors.Is(err, wire.ErrVersion) {
				t.Fatal(err)
			}
			return
		}
		for _, file := range s.Files {
			if !filepath.IsLocal(file.Name) || filepath.Dir(file.Name) == KeysName {
				t.Fatalf("%q is accepted", file.Name)
			}
		}
		again, err := ParseSaved(encoded(t, s))
		if err != nil || again.Cert != s.Cert || SumOfSettings(again.Files) != SumOfSettings(s.Files) {
			t.Fatal("no round trip:", err)
		}
	})
}
