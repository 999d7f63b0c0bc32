package tablestore

import (
	"bytes"
	"errors"
	"testing"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/store/logs"
)

// FuzzStoredTable gives the same bytes to every parser of the journal and the table. What one accepts must encode to the same bytes.
func FuzzStoredTable(f *testing.F) {
	chunks := []table.Chunk{{Size: 5, Place: table.Place{Log: 1, Stored: 5}}}
	changes := []*change{{Row: table.Row{Key: []byte("a"), Value: []byte("b"), Chunks: chunks}}, {Row: table.Row{Key: []byte("c")}, gone: true}}
	f.Add(appendTransaction(nil, transaction{number: 1, time: 2, changes: changes}))
	f.Add(appendTransaction(nil, transaction{1, 2, changes, table.Author{ID: "HF1", Name: "shop"}}))
	f.Add(appendChange(nil, changes[0]))
	m := emptyHead().manifest
	m.Generation, m.Epoch, m.Runs = 1, 1, []run{{Upto: 1, Chunks: appendChunks(nil, chunks)}}
	m.Seatings = []journal.Seating{{K: 1, Seats: make([]Seat, 2)}}
	f.Add(wire.MustEncode(m))
	f.Add(append([]byte("hfrec1\x00\x00\x01\x02\x00\x00\x09\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01"), make([]byte, 200)...))
	f.Fuzz(func(t *testing.T, p []byte) {
		var asRecord, asRun []byte
		all, errRecord := parseTransactions(p, 0)
		for _, tx := range all {
			asRecord = appendTransaction(asRecord, tx)
		}
		changes, errRun := parseRun(p, 0)
		for _, c := range changes {
			asRun = appendChange(asRun, c)
		}
		if errRecord == nil && !bytes.Equal(asRecord, p) || errRun == nil && !bytes.Equal(asRun, p) {
			t.Errorf("accepted, and encoded as %x or %x", asRecord, asRun)
		}
		if m, err := parseManifest(p, ident.PublicKey{}, Terms{}); err == nil && m.Epoch > 0 {
			for _, s := range m.Seatings {
				if s.Judge(func(int) journal.Answer { return journal.Ends }) == journal.Undecided {
					t.Errorf("%+v leaves a cut undecided although all answer", s)
				}
			}
		}
		if h, err := journal.ParseHeader(p); err == nil {
			if next := h.Next(); !h.Code.Valid() || next.Offset <= h.At.Offset || next.Offset > logs.MaxSize {
				t.Errorf("the header %+v ends at %d", h, next.Offset)
			}
		}
	})
}

func TestAGenerationNeedsItsOrder(t *testing.T) {
	key := func(n byte) ident.PrivateKey { return ident.NewPrivateKey([ident.SeedSize]byte{n}) }
	terms, lane := Terms{Owner: key(1).Public(), Vault: ident.SumDagCBOR(nil)}, key(2).Public()
	for name, c := range map[string]struct {
		signer, device byte
		generation     uint64
		valid          bool
	}{
		"the owner's":        {1, 2, 3, true},
		"the device's own":   {2, 2, 3, false},
		"for another lane":   {1, 3, 3, false},
		"of an earlier turn": {1, 2, 2, false},
	} {
		order, err := logs.SignOrder(key(c.signer), logs.Order{Vault: terms.Vault, Device: key(c.device).Public(), Generation: c.generation})
		if err != nil {
			t.Fatal(err)
		}
		_, err = parseManifest(wire.MustEncode(manifest{V: manifestVersion, Generation: 3, Order: order}), lane, terms)
		if (err == nil) != c.valid || err != nil && !errors.Is(err, logs.ErrOrder) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
