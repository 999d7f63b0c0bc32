package drain

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/store/logs"
)

// This file holds how logs count for a drain and for a stop. No ledger knows of them, and no steward moves them.
//
// SPEC: A drain is not done while a log here is neither covered nor handed over.

// Handed reports whether enough members have a copy of a log, and returns the nodes of those that have none.
// A nil one knows of no copy.
type Handed func(charter ledger.Charter, f logs.File) (enough bool, lacking []ident.PublicKey)

// owedLogs are the logs of a vault that are neither covered nor handed over.
type owedLogs struct {
	files   int               // with the statements
	logs    int               // without them
	rows    int               // of one log, at most
	lacking []ident.PublicKey // members that lack a copy of one
	begun   bool              // some member has a copy of one
}

func (h Handed) owed(ctx context.Context, v *volume.Volume, charter ledger.Charter) (o owedLogs, err error) {
	var files []logs.File
	err = v.Use(ctx, func(p *volume.Stores) error {
		files = slices.DeleteFunc(p.Logs.Uncovered(charter.ID()), func(f logs.File) bool { return f.IsStatement() })
		for _, s := range p.Logs.Statements(ctx, charter.ID()) { // one that does not verify is never handed over
			files = append(files, s.File)
		}
		return nil
	})
	rows, lacking := map[logs.Name]int{}, map[ident.PublicKey]bool{}
	for _, f := range files {
		if h != nil {
			enough, nodes := h(charter, f)
			if enough {
				continue
			}
			o.begun = o.begun || len(nodes) < len(charter.Members)-1
			for _, node := range nodes {
				lacking[node] = true
			}
		}
		o.files++
		if f.IsStatement() { // it has no row of a write
			continue
		}
		log := logs.Name{Lane: f.Lane, Epoch: f.Epoch, Number: f.Number}
		if f.Copy == 0 { // other members have a copy too, so it counts as one row at most
			rows[log]++
		}
		o.logs++
		o.rows = max(o.rows, rows[log], 1)
	}
	o.lacking = slices.Collect(maps.Keys(lacking))
	return o, err
}

// countLogs keeps a vault from counting as empty while logs are owed.
func (d *Drainer) countLogs(ctx context.Context, v *VaultStatus) error {
	charter := v.chain.Current()
	owed, err := d.Handed.owed(ctx, d.Volume, charter)
	if err != nil || owed.files > 0 {
		v.Empty = false
	}
	if v.Logs = owed.files; v.Logs > 0 && v.Waits == "" {
		v.Waits = fmt.Sprintf("%d bucket logs wait for the gateway's next commit; without one, this node hands them to the members after a tenth of repair_after", v.Logs)
		if owed.begun {
			v.Waits = fmt.Sprintf("%d bucket logs are being handed to the members", v.Logs) + d.awaited(charter, owed.lacking)
		}
	}
	return err
}

// judgeLogs refuses a stop that may leave an acknowledged write with too few rows. This node does not know
// where the other rows are, so each member and holder that is down counts as one of their seats.
func (v stopView) judgeLogs(out *StopVault, owed owedLogs, absent func(stopView) int) {
	out.Logs = owed.logs
	if out.Logs == 0 || out.Why != "" {
		return
	}
	seats := map[ident.PublicKey]bool{}
	for _, m := range v.charter.Members {
		seats[m.Node] = true
	}
	for _, node := range v.holders {
		seats[node] = true
	}
	if v.custody != nil {
		held := v.custody.Held()
		for i, h := range v.custody.Holders() {
			seats[h.Node] = seats[h.Node] || held[i].Shards > 0
		}
	}
	maps.DeleteFunc(seats, func(_ ident.PublicKey, seat bool) bool { return !seat })
	// A seat that has only logs is in no ledger and no audit.
	v.holders, v.shares, v.here.most, v.unaudited = slices.Collect(maps.Keys(seats)), sharesOf(v.chain), owed.rows, true
	v.absent = absent(v)
	var rows StopVault
	if v.estimate(&rows); rows.Short > 0 {
		out.Why = fmt.Sprintf("%d bucket logs are in no commit yet, and may be left with %d rows of the %d that they need", out.Logs, max(rows.Worst, 0), rows.Needed)
	}
}
