package releases

import (
	"iter"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/vault/local"
)

// archive holds the finished releases. It only grows, so it is cached in pieces that are written once.
type archive struct {
	members ident.CID // that have vouched for its first rows: see membersOf
	pieces  []piece
	tail    ledger.FinishedList
}

// piece is a file that is named by its hash.
type piece struct {
	name ident.CID
	rows ledger.FinishedList
}

const (
	piecesName = "finished"
	pieceSize  = 128 << 10
	pieceLimit = 1 << 20 // one row can be longer than pieceSize
)

// membersOf names the nodes of a charter's members.
func membersOf(ch ledger.Charter) ident.CID {
	var p []byte
	for _, m := range ch.Members {
		p = append(p, m.Node.Bytes()...)
	}
	return ident.SumRaw(p)
}

func (a *archive) isEmpty() bool { return len(a.pieces) == 0 && len(a.tail) == 0 }

func (a *archive) add(f ledger.Finished) {
	if a.tail = append(a.tail, f...); len(a.tail) >= pieceSize {
		a.pieces, a.tail = append(a.pieces, piece{ident.SumRaw(a.tail), a.tail}), nil
	}
}

func (a *archive) all() iter.Seq[ledger.Finished] {
	return func(yield func(ledger.Finished) bool) {
		for _, p := range append(slices.Clip(a.pieces), piece{rows: a.tail}) {
			for f := range p.rows.All() {
				if !yield(f) {
					return
				}
			}
		}
	}
}

// without returns a copy without some releases.
func (a *archive) without(drop func(ledger.Finished) bool) *archive {
	rest := &archive{members: a.members}
	for f := range a.all() {
		if !drop(f) {
			rest.add(f)
		}
	}
	return rest
}

// save writes the pieces that are not in dir, and returns the names of all. It removes other pieces, which
// costs a concurrent command a download at worst.
func (a *archive) save(dir string) (names []ident.CID) {
	others := map[string]bool{}
	files, _ := os.ReadDir(dir)
	for _, f := range files {
		others[f.Name()] = true
	}
	wrote := false
	for _, p := range a.pieces {
		name := p.name.Hex()
		if !others[name] && linkguard.MkdirAll(dir, 0o700) == nil {
			local.WriteCache(filepath.Join(dir, name), p.rows)
			wrote = true
		}
		delete(others, name)
		names = append(names, p.name)
	}
	for name := range others {
		if wrote {
			linkguard.Remove(filepath.Join(dir, name))
		}
	}
	return names
}

// load reads pieces, and reports whether all are there and intact.
func (a *archive) load(dir string, names []ident.CID) bool {
	for _, name := range names {
		path := filepath.Join(dir, name.Hex())
		p, err := local.ReadLimited(path, pieceLimit)
		if err != nil || ident.SumRaw(p) != name {
			linkguard.Remove(path)
			return false
		}
		a.pieces = append(a.pieces, piece{name, p})
	}
	return true
}
