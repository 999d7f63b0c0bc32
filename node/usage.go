package node

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/nodeconfig"
	"holdfast/node/usage"
	"holdfast/node/volume"
)

type (
	// Month is a calendar month in UTC. The zero value is none, and m-1 is the month before m.
	Month = usage.Month
	// UsageQuery selects and labels the rows of ReadUsage.
	UsageQuery = usage.Query
	// UsageReport is what a node has stored and moved in one month.
	UsageReport = usage.Report
	// UsageRow is one vault's part of a UsageReport.
	UsageRow = usage.Row
)

// ParseMonth reads the form 2027-03.
func ParseMonth(s string) (Month, error) { return usage.ParseMonth(s) }

// MonthOf returns the month that a time is in.
func MonthOf(t time.Time) Month { return usage.MonthOf(t) }

// ReadUsage returns what the node in dir has saved, the oldest month first; the node need not run. An error in
// the sequence concerns one month, and comes with what is left of it.
func ReadUsage(dir string, q UsageQuery) (iter.Seq2[UsageReport, error], error) {
	if _, err := nodeconfig.ReadConfig(dir); errors.Is(err, nodeconfig.ErrNoNode) {
		return nil, err
	}
	if q.Label == nil {
		labels := sync.OnceValue(func() map[string]string { return usage.Labels(dir) }) // as late as the figures are read
		q.Label = func(vault ident.CID) string { return labels()[vault.String()] }
	}
	return usage.Reports(dir, q), nil
}

// usagePath is where the admin listener takes the order to save the usage figures.
const usagePath = "/usage"

// SaveUsage has the node that runs in dir save its newest figures. Without a running node it does nothing.
func SaveUsage(ctx context.Context, dir string) error {
	if _, err := adminPost(ctx, dir, usagePath, struct{}{}); err != nil && !errors.Is(err, ErrNotRunning) {
		return fmt.Errorf("ask for the newest usage: %w", err)
	}
	return nil
}

func (n *Node) serveUsage(w http.ResponseWriter, r *http.Request) {
	if err := errors.Join(n.usage.Save(n.usageReading(r.Context())), n.labelUsage(r.Context())); err != nil {
		refuse(w, err)
	}
}

// labelUsage names each vault here after the participant that claims it. While the volume is away the last names stay.
func (n *Node) labelUsage(ctx context.Context) error {
	if n.keeper == nil || n.keeper.List() == nil {
		return nil
	}
	l, names := n.keeper.List(), map[ident.CID]string{}
	away := volume.WithTimeout(lookPatience, func() error {
		return n.volume.Use(ctx, func(p *volume.Stores) error {
			for vault := range p.Book.VaultUsage() {
				if payer, claimed := l.OfOwner(n.policy.OwnerOf(p, vault)); claimed {
					names[vault] = payer.Label
				}
			}
			return nil
		})
	})
	if away != nil {
		return nil
	}
	return n.usage.Label(names)
}

func (n *Node) sampleUsage(ctx context.Context) error { return n.usage.Sample(n.usageReading(ctx)) }

// saveUsage is for a node that stops. A failure is only logged: no stored data depends on the figures.
func (n *Node) saveUsage(ctx context.Context) {
	r := n.usageReading(ctx)
	if err := volume.WithTimeout(shutdownLimit, func() error { return n.usage.Save(r) }); err != nil {
		n.log.Warn("the newest usage figures may be lost", "error", err)
	}
}

func (n *Node) usageReading(ctx context.Context) usage.Reading {
	var r usage.Reading
	stored := map[ident.CID]int64{}
	err := volume.WithTimeout(lookPatience, func() error {
		return n.volume.Use(context.WithoutCancel(ctx), func(p *volume.Stores) error {
			for vault, u := range p.Book.VaultUsage() {
				stored[vault] = u.Bytes
			}
			return nil
		})
	})
	if err == nil {
		r.Stored = stored
	}
	r.Now = n.now()
	r.Trusted = n.trustsClock(r.Now)
	return r
}
