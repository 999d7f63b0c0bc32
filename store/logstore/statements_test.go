package logstore

import (
	"bytes"
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/store/logs"
)

// statedLane is a key that can be encoded.
var statedLane = ident.NewPrivateKey([ident.SeedSize]byte{1}).Public()

func statedLog(number int) logs.Name {
	return logs.Name{Lane: statedLane, Epoch: 1, Number: uint64(number)}
}

// state stores the statement of an operator's node about one log with a text.
func (f *fixture) state(operator byte, n logs.Name, text string) error {
	stated := logs.Stated(logs.File{Name: n, Size: int64(len(text))}, []byte(text))
	node := ident.NewPrivateKey([ident.SeedSize]byte{operator})
	name, file, err := logs.SignStatement(node, theVault, logs.Statement{Lane: n.Lane, Epoch: n.Epoch, Files: []logs.StatedFile{stated}})
	must(f.t, err)
	return f.Take(f.t.Context(), theVault, Handover{Name: name, Size: int64(len(file)), Giver: ident.PublicKey{operator}}, bytes.NewReader(file))
}

func TestPassedOnCopiesCountAgainstTheirSigner(t *testing.T) {
	f := newFixture(t)
	const liar, honest = 7, 8
	f.limits.giver.Files = 3
	must(t, f.state(liar, statedLog(1), "junk"))
	must(t, f.state(liar, statedLog(2), "more junk"))
	must(t, f.state(liar, statedLog(3), "record")) // it claims an honest node's file too
	must(t, f.state(honest, statedLog(3), "record"))
	if _, err := f.take(statedLog(1), "junk"); !errors.Is(err, logs.ErrFull) {
		t.Error("an honest member passes on more than the liar may give:", err)
	}
	_, err := f.take(statedLog(3), "record")
	must(t, err)
	if given := f.vaults[theVault].given; given[giver].Files != 0 || given[ident.PublicKey{honest}].Files != 2 {
		t.Errorf("charged: %v", given)
	}
}

func TestAnOperatorsStatementsAreLimited(t *testing.T) {
	f := newFixture(t)
	for number := range maxStatements {
		must(t, f.state(7, statedLog(number+1), "junk"))
	}
	if err := f.state(7, statedLog(maxStatements+1), "junk"); !errors.Is(err, logs.ErrFull) {
		t.Error("one statement too many:", err)
	}
	must(t, f.state(7, statedLog(1), "junk")) // it is here already
	must(t, f.state(8, statedLog(1), "record"))
}

func TestOnlyTheLanesOwnLogsSupersedeAStatement(t *testing.T) {
	f := newFixture(t)
	must(t, f.add(statedLog(2), 0, "record"))
	must(t, f.state(7, statedLog(2), "another row"))
	later := logs.Name{Lane: statedLane, Epoch: 2, Number: 3}
	_, err := f.take(later, "invented")
	must(t, err)
	if f.Statements(t.Context(), theVault)[0].Superseded || len(f.Tails(theVault)) != 1 {
		t.Error("a copy ends the healing")
	}
	must(t, f.Cover(f.close(statedLog(2), "record", ".")))
	if !f.Statements(t.Context(), theVault)[0].Superseded || len(f.Tails(theVault)) != 0 {
		t.Error("a committed log is still healed")
	}
}

func TestAnAbandonedEpochTakesNoNewBytes(t *testing.T) {
	f := newFixture(t)
	must(t, f.add(statedLog(1), 0, "record"))
	seen := f.Tails(theVault)[0]
	must(t, f.add(statedLog(1), 6, "late"))
	tail, ok, err := f.Abandon(theVault, seen)
	if err != nil || !ok || tail.Files[0].Size != 10 {
		t.Fatalf("%+v, %v, %v", tail, ok, err)
	}
	f.reopen()
	if err := f.add(statedLog(1), 10, "more"); !errors.Is(err, logs.ErrLeaving) {
		t.Error("an append:", err)
	}
	if l := f.List(theVault, logs.Query{From: statedLog(1)}); l.Fenced != 0 || l.Abandoned != 1 {
		t.Errorf("%+v", l)
	}
	must(t, f.add(logs.Name{Lane: statedLane, Epoch: 2, Number: 2}, 0, "the next epoch"))
}
