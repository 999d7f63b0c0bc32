package logstore

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/store/logs"
)

// maxStatements limits the uncovered statements of one operator in one vault, since each look reads them all.
const maxStatements = 256

// Statement is an uncovered statement that is stored here.
type Statement struct {
	logs.Statement
	File       logs.File
	Operator   ident.PublicKey // to which it is charged
	Superseded bool            // a log of this node shows that a commit has followed the stated ones
}

// Statements returns a vault's uncovered statements that can be read and verified.
func (s *Store) Statements(ctx context.Context, vault ident.CID) (all []Statement) {
	var found []Statement
	s.eachActive(vault, func(e *entry) {
		if e.name.IsStatement() && !e.covered() && e.size <= logs.MaxStatement {
			found = append(found, Statement{File: e.file(), Operator: e.giver})
		}
	})
	slices.SortFunc(found, func(a, b Statement) int { return a.File.Compare(b.File.Name) })
	for _, st := range found {
		file, err := s.ReadAll(ctx, vault, st.File)
		if err != nil {
			continue
		}
		if st.Statement, err = logs.VerifyStatement(vault, st.File.Name, file); err != nil {
			continue
		}
		last := st.NameOf(st.Files[len(st.Files)-1])
		_ = s.change(vault, last, func(l *lane, _ *entry) error {
			st.Superseded = l.supersedes(last)
			return nil
		})
		all = append(all, st)
	}
	return all
}

// supersedes reports whether the lane's own device has appended in a later epoch, or committed this log or a later one.
// Copies prove nothing: any node can invent them.
func (l *lane) supersedes(n logs.Name) bool {
	from, _ := l.search(logs.Name{Epoch: n.Epoch, Number: n.Number})
	return slices.ContainsFunc(l.entries[from:], func(e *entry) bool {
		isLater := e.name.Epoch > n.Epoch || e.covered()
		return e.name.Copy == 0 && isLater
	})
}

// ReadAll returns the bytes of a file that was listed.
func (s *Store) ReadAll(ctx context.Context, vault ident.CID, f logs.File) ([]byte, error) {
	log, err := s.Open(ctx, vault, f.Name)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	data := bytes.NewBuffer(make([]byte, 0, f.Size))
	err = log.Copy(data, 0, f.Size)
	return data.Bytes(), err
}

// payer returns the operator against whose limits a copy counts. So what members pass on for a lying node uses up
// only that node's limits.
//
// SPEC: A copy that a statement here names counts against the operator of that statement, whoever brings it.
func (s *Store) payer(ctx context.Context, l *lane, h Handover) (ident.PublicKey, error) {
	payer, signed := h.Giver, 0
	for _, st := range s.Statements(ctx, l.id.vault) {
		if st.Operator == h.Giver && st.File.Name != h.Name {
			signed++
		}
		if !st.Names(h.Name, h.Size) {
			continue
		}
		// A liar without room may name another node's file too.
		payer = st.Operator
		if l.room(payer, Load{1, h.Size}) == nil {
			break
		}
	}
	if h.Name.IsStatement() && signed >= maxStatements {
		return payer, fmt.Errorf("%w: %d statements of this operator wait for a commit", logs.ErrFull, signed)
	}
	return payer, nil
}
