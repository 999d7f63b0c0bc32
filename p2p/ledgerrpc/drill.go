package ledgerrpc

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
)

// DrillBook keeps devices' signed drill reports. Every peer may use it: guardians have no device.
type DrillBook interface {
	// KeepDrill hands over a report. It may be repeated.
	KeepDrill(ctx context.Context, vault ident.CID, report ident.Signed) error

	// Drills returns the newest report of each device; none is no error.
	Drills(ctx context.Context, vault ident.CID) ([]ident.Signed, error)
}

// The verbs of drill reports.
const (
	Drill  Verb = "drill"
	Drills Verb = "drills"
)

// maxDrill leaves room for the signature around the largest report.
const maxDrill = ledger.MaxSmall + 256

var drillsAnswer = rpc.Bounds{Count: ledger.MaxDrillReports, Each: maxDrill, Total: ledger.MaxDrillReports * maxDrill}

func (s *server) drill(ctx context.Context, x *rpc.Exchange, request []byte) error {
	var m vaultRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	switch {
	case s.DrillBook == nil:
		return fmt.Errorf("%w: no such verb", ErrBadRequest)
	case m.Op == Drills:
		return s.drills(ctx, x, m)
	}
	parts, err := s.take(ctx, x, Request{Verb: Drill, Vault: m.Vault, Grant: m.Grant}, m.Parts, maxDrill)
	if err != nil {
		return err
	}
	report, err := parseSigned(parts[0])
	if err != nil {
		return err
	}
	return done(x, s.DrillBook.KeepDrill(ctx, m.Vault, report))
}

func (s *server) drills(ctx context.Context, x *rpc.Exchange, m vaultRequest) error {
	if _, err := s.take(ctx, x, Request{Verb: Drills, Vault: m.Vault, Grant: m.Grant}, nil); err != nil {
		return err
	}
	return s.load(ctx, x, drillsAnswer, func() ([][]byte, error) {
		list, err := s.DrillBook.Drills(ctx, m.Vault)
		if err != nil {
			return nil, err
		}
		return encodeSigned(list...)
	})
}

// KeepDrill implements DrillBook.
func (m *Member) KeepDrill(ctx context.Context, vault ident.CID, report ident.Signed) error {
	parts, err := encodeSigned(report)
	if err == nil {
		err = checkLength(parts, maxDrill)
	}
	if err != nil {
		return err
	}
	return m.ask(ctx, Drill, m.vaultRequest(Drill, vault, parts), parts, rpc.Bounds{}, nothing)
}

// Drills implements DrillBook. A member that lacks the verb refuses it, and has no reports.
func (m *Member) Drills(ctx context.Context, vault ident.CID) ([]ident.Signed, error) {
	list, err := m.askList(ctx, Drills, m.vaultRequest(Drills, vault, nil), nil, drillsAnswer)
	if errors.Is(err, ErrBadRequest) {
		return nil, nil
	}
	return list, err
}
