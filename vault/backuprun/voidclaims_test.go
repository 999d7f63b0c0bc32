//go:build slow

package backuprun

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/segments"
	"holdfast/vault/sessiontest"
)

// signClaims signs an entry that claims chunks at false places in the metadata segment of the lane's head.
func (m interrupted) signClaims(t *testing.T, s *vault.Session, names []seal.Row) (ident.Signed, []byte) {
	t.Helper()
	head, _ := s.Replica.History.Head(s.Replica.Device())
	n, err := segments.OfLane(t.Context(), s.Replica, s.Replica.Device(), head.Entry.Height)
	must(t, err)
	c, work, err := sessionOf(s).newCommit(t.Context(), Backup{Name: "garbage", Stream: bytes.NewReader(bytesOf(99, 1<<10)), Program: "test"})
	must(t, err)
	defer c.close()
	snap, _, err := c.reader.archive(work)
	must(t, err)
	introduced, err := c.writer.Flush(work)
	must(t, err)
	claim := func(x seal.Index) seal.Index {
		x.Segments, x.Chunks = x.Segments[:1], nil
		x.Segments[0].Segment = n.Metas[head.CID]
		for i, name := range names {
			x.Chunks = append(x.Chunks, seal.IndexChunk{Row: seal.Row{ID: name.ID, Kind: name.Kind, Offset: uint32(i), Stored: 1, Plain: 1}})
		}
		return x
	}
	p, err := c.entries.prepare(work, c.entries.open, &forger{t: t, s: s, c: c, claim: claim}, snap, introduced+1)
	must(t, err)
	return m.keepDraft(t, s, p)
}

// A thief with a copy of a device's keys has false claims certified, and replaces that entry once the machine's
// index has them. The machine's cache has lost the entry, as by a power cut or a full disk, so it sees no replacement.
func TestReplacedClaimsPoisonNoBackup(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	data := bytesOf(7, 64<<10)
	s := m.begin(t)
	names := slices.DeleteFunc(namesOf(t, s, "database", data), func(r seal.Row) bool { return r.Kind != seal.KindData })
	_, err := Run(t.Context(), s, Backup{Name: "other", Stream: bytes.NewReader(bytesOf(8, 1<<10)), Program: "test"})
	must(t, err)
	s.Close()

	copied := m
	copied.home = local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	must(t, os.CopyFS(copied.home.Dir, os.DirFS(m.home.Dir)))
	thief := copied.begin(t)
	key, members := thief.Replica.Profile.Device, thief.Replica.Charter().Members
	at := ledger.Place{Vault: thief.Replica.Vault(), Charter: thief.Replica.Charter().CID(), Lane: thief.Replica.Device(), Height: 2}
	claims, body := copied.signClaims(t, thief, names)
	link := ledger.Link{V: 1, Entry: claims, Body: body}
	link.Cert = sessiontest.Certificate(t, thief, key, ledger.Proposal{Place: at, Entry: claims.CID()}, link)
	later := laterAttempt(t, thief, key, at)
	for _, member := range members {
		must(t, thief.Replica.Driver().Adopt(t.Context(), member, link))
	}

	s = m.begin(t)
	must(t, checkLoaded(t.Context(), s, s.Replica.Device()))
	cached := filepath.Join(s.Replica.History.Dir, "lanes", s.Replica.Device().String(), strconv.FormatInt(at.Height, 10))
	s.Close()
	must(t, os.Truncate(cached, 0))

	rival, body := copied.secondEntry(t, thief, "rival")
	link, later.Entry = ledger.Link{V: 1, Entry: rival, Body: body}, rival.CID()
	link.Cert = sessiontest.Certificate(t, thief, key, later, link)
	acknowledge(t, thief, members, link)
	thief.Close()

	s = m.begin(t)
	r, err := Run(t.Context(), s, Backup{Name: "database", Stream: bytes.NewReader(data), Program: "test"})
	must(t, err)
	if r.Outcome() != OutcomeDone || r.Final.Link.Entry.Prev != rival.CID() {
		t.Fatalf("%s, after %.8s", r.Outcome(), r.Final.Link.Entry.Prev.Hex())
	}
	s.Close()
	must(t, os.RemoveAll(m.home.Cache))
	checkDump(t, m, r, data)
}
