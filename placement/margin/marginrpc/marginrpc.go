// Package marginrpc speaks the protocol margin/1 of docs/spec/protocol.md: a member tells a guardian the margin that
// its audits have found. It counts nothing itself, and stands on p2p and margin.
package marginrpc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/visible"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
	"holdfast/placement/margin"
)

// Protocol is served by every node.
const Protocol = "margin/1"

const (
	verb       = "margin"
	mostLosses = 1 << 16 // of either number in an answer
	askLimit   = 5 * time.Second
)

// ErrUnknown says that a node is no member of the vault, or cannot read its ledger.
var ErrUnknown = errors.New("the node knows no margin of this vault")

// refusals is the table of docs/spec/protocol.md.
var refusals = rpc.NewRefusals(rpc.Row{Number: 10, Err: ErrUnknown})

type request struct {
	Op    string    `cbor:"op"`
	Vault ident.CID `cbor:"vault"`
}

type answer struct {
	Status  uint64       `cbor:"status"`
	Backups int          `cbor:"backups"`
	Data    int          `cbor:"data"`
	Level   margin.Level `cbor:"level"`
	Mend    margin.Mend  `cbor:"mend,omitempty"`
	Missing string       `cbor:"missing,omitempty"`
}

const longestNames = 1 << 10 // bytes; a member names only the first few

// report refuses an answer that no member would give. An unknown way to mend is kept, and reads as AskStatus.
func (a answer) report() (margin.Report, error) {
	inRange := min(a.Backups, a.Data) >= 0 && max(a.Backups, a.Data) <= mostLosses
	if !inRange || len(a.Missing) > longestNames || !slices.Contains(levels(), a.Level) {
		return margin.Report{}, fmt.Errorf("%w: not a margin", rpc.ErrProtocol)
	}
	return margin.Report{Margin: margin.Margin{BackupsStopAfter: a.Backups, DataGoneAfter: a.Data}, Level: a.Level, Mend: a.Mend, Missing: visible.Text(a.Missing)}, nil
}

// levels lists them from the worst.
func levels() []margin.Level { return []margin.Level{margin.Critical, margin.Reduced, margin.Whole} }

// Serve answers all peers that name a vault, since a guardian has no device in it.
func Serve(r rpc.Registrar, of func(ctx context.Context, vault ident.CID) (margin.Report, error)) {
	gate, work := rpc.NewGate(rpc.Limits{PeerRequests: 4, Requests: 256}), rpc.NewTurns(1)
	respond := func(ctx context.Context, x *rpc.Exchange, frame []byte) error {
		var asked request
		if err := wire.Decode(frame, &asked); err != nil {
			return fmt.Errorf("%w: %w", rpc.ErrBadRequest, err)
		}
		if asked.Op != verb {
			return rpc.ErrBadRequest
		}
		if err := x.Work(ctx, work); err != nil {
			return err
		}
		found, err := of(ctx, asked.Vault)
		if err != nil {
			return ErrUnknown
		}
		return x.Answer(answer{Backups: found.BackupsStopAfter, Data: found.DataGoneAfter, Level: found.Level, Mend: found.Mend, Missing: found.Missing})
	}
	r.Handle(Protocol, func(ctx context.Context, st rpc.Stream) { gate.Serve(ctx, st, refusals, respond) })
}

// Ask returns what the members of a vault say. The report has no level if none of them answers.
func Ask(ctx context.Context, opener rpc.Opener, ch ledger.Charter) margin.Report {
	ctx, cancel := pace.Within(ctx, askLimit)
	defer cancel()
	all := fan.Map(ch.Members, fan.All, func(m ledger.Member) margin.Report {
		found, _ := AskOne(ctx, opener, m.Node, ch.ID()) // a member that is down, or lacks the protocol, has no say
		return found
	})
	return Median(slices.DeleteFunc(all, func(r margin.Report) bool { return r.Level == "" }))
}

// AskOne returns what one member says.
func AskOne(ctx context.Context, opener rpc.Opener, node ident.PublicKey, vault ident.CID) (margin.Report, error) {
	pool := rpc.PoolTo(opener, node, Protocol, rpc.Limits{}, nil)
	defer pool.Close()
	var a answer
	err := pool.Do(ctx, func(call *rpc.Call) error {
		if err := call.Ask(refusals, request{verb, vault}, &a); err != nil {
			return err
		}
		call.Settle()
		return nil
	})
	if err != nil {
		return margin.Report{}, err
	}
	return a.report()
}

// Median keeps a minority from hiding a loss, or inventing one. It reorders the reports.
//
// SPEC: A reader takes the median of each number and of the level, and of two in the middle the worse one.
func Median(all []margin.Report) margin.Report {
	if len(all) == 0 {
		return margin.Report{}
	}
	middle := func(by func(margin.Report) int) margin.Report {
		slices.SortStableFunc(all, func(a, b margin.Report) int { return cmp.Compare(by(a), by(b)) })
		return all[(len(all)-1)/2]
	}
	agreed := middle(func(r margin.Report) int { return slices.Index(levels(), r.Level) })
	agreed.BackupsStopAfter = middle(func(r margin.Report) int { return r.BackupsStopAfter }).BackupsStopAfter
	agreed.DataGoneAfter = middle(func(r margin.Report) int { return r.DataGoneAfter }).DataGoneAfter
	return agreed
}
