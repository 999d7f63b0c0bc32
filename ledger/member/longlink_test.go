package member_test

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// grown adds an unknown key to an encoded structure, so that it gets a length.
func grown(p []byte, length int) []byte {
	p = ledgertest.Nested(p, 2)
	p = p[:len(p)-1]
	if size := length - len(p) - 3; size < 1<<16 {
		return slices.Concat(p, binary.BigEndian.AppendUint16([]byte{0x59}, uint16(size)), make([]byte, size))
	}
	size := length - len(p) - 5
	return slices.Concat(p, binary.BigEndian.AppendUint32([]byte{0x5a}, uint32(size)), make([]byte, size))
}

// Link and body arrive apart, and each may be within its limit while both together are not. A member
// reads all successions when it starts, so one vault could keep it closed for all others.
func TestSuccessionThatCannotBeReadAgainIsRefused(t *testing.T) {
	effort.Slow(t)
	v, dir := ledgertest.NewVault("invented", 140), t.TempDir()
	w := &world{t: t, vault: v, owner: v.OwnerLane(), dirs: []string{dir}}
	w.stores = append(w.stores, open(t, config(dir, v, 0)))
	must(w.stores[0].Accept(v.Signed))

	plain := w.owner.Succession(ledger.CharterBody{Charter: v.Next(func(*ledger.Charter) {}), Freezes: v.Freezes()})
	body := grown(plain.Body, ledger.MaxBody)
	s := w.owner.Sign(w.owner.Draft(ledger.KindCharter, body), body)
	link := v.Final(s)
	link.Body = nil
	const short = ledger.MaxLink - ledger.MaxBody + 512 // adopt allows 1 KiB more than the difference
	for i, ack := range link.Acks {
		missing := short - len(must(link.Encode()))
		length := len(ack.Object) + missing/(len(link.Acks)-i)
		m := slices.IndexFunc(v.Members, func(m ledgertest.Member) bool {
			return m.Operator.Public() == v.Charter.Members[i].Operator
		})
		link.Acks[i] = v.Members[m].Vote.Sign(ledger.LabelAck, v.ID(), grown(ack.Object, length))
	}
	link = must(ledger.ParseLink(must(link.Encode())))
	link.Body = body

	err := w.stores[0].Adopt(v.ID(), ident.PublicKey{}, link)
	w.reopen(0)
	wantErr(t, err, ledger.ErrTooLarge)

	// Earlier versions have stored such a link, and the upgrade is the first start after that.
	mustNot(t, w.stores[0].Close())
	db := must(bolt.Open(filepath.Join(dir, database), 0o600, &bolt.Options{NoSync: true}))
	stored := must(wire.Encode(link))
	mustNot(t, errors.Join(db.Update(func(tx *bolt.Tx) error {
		return tx.Bucket(v.ID().Bytes()).Bucket([]byte("charters")).Put(binary.BigEndian.AppendUint64(nil, 2), stored)
	}), db.Close(), os.WriteFile(filepath.Join(dir, v.ID().Hex(), "charter", "2.link"), stored, 0o600)))
	if got := must(open(t, config(dir, v, 0)).Chain(v.ID())).Len(); got != 2 {
		t.Errorf("%d charters, want 2", got)
	}
}
