package gateway

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// Succession is what a person decides about an earlier writer.
type Succession struct {
	Owner   ident.PrivateKey // from the words; with it this device takes over from another writer
	At      time.Time        // with Owner: the time whose state is taken over; with ReadOnly: the time that is served
	Without []string         // names or keys of operators that are gone for good
}

func (s Succession) asked() bool { return !s.Owner.IsZero() || len(s.Without) > 0 }

// open makes one attempt to open the store.
func (c Config) open(ctx context.Context) (*bucketvault.Store, error) {
	if c.takesOverAt() {
		return c.openAtTime(ctx)
	}
	return c.openStore(ctx)
}

func (c Config) openStore(ctx context.Context) (*bucketvault.Store, error) {
	without, err := c.gone(ctx)
	if err != nil {
		return nil, err
	}
	if err := c.keepLaterRevocations(ctx); err != nil {
		return nil, err
	}
	var host string
	if c.Standby {
		host, _ = os.Hostname() // it is only for messages
		c.Options.Warn = withoutRepeats(c.Options.Warn)
	}
	var opened atomic.Pointer[bucketvault.Store]
	writable := func() bool { s := opened.Load(); return s != nil && s.State().Writable }
	c.Options.Waits = func() { c.Options.Warn(tablestore.ErrWaits.Error()) } // a commit waits without a limit
	s, err := bucketvault.OpenStore(ctx,
		bucketvault.Config{Home: c.Home, Name: c.Name, Options: c.Options, Writes: !c.ReadOnly, Program: c.Program},
		tablestore.Config{
			Owner: c.Owner, At: c.At, Without: without, CommitEvery: c.CommitEvery, CacheSize: c.CacheSize, Now: c.Options.Now,
			Log: newStoreLog(c.Options.Warn, writable), Standby: c.Standby, Host: host, Salvage: c.trustee, Only: c.Only,
		})
	opened.Store(s)
	if err == nil && c.Churn {
		s.Losses.Ignore()
	}
	return s, markTooEarly(err)
}

// gone finds the operators of Without.
func (c Config) gone(ctx context.Context) (operators []ident.PublicKey, err error) {
	if len(c.Without) == 0 {
		return nil, nil
	}
	o := c.Options
	o.Reads, o.Serves = true, true
	s, err := vault.Open(ctx, c.Home, c.Name, o)
	if err != nil {
		return nil, err
	}
	defer s.Close() // it writes caches only
	if _, err := s.Replica.Sync(ctx); err != nil {
		return nil, err
	}
	for _, ref := range c.Without {
		key, err := s.Charters.FindOperator(ctx, ref)
		if err != nil {
			return nil, err
		}
		operators = append(operators, key)
	}
	return operators, nil
}

// mayPass reports whether a failure to open the store is the network's.
func mayPass(err error) bool {
	kind := errkind.Of(err)
	return kind == errkind.Network || kind == errkind.OutOfReach ||
		errors.Is(err, table.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded)
}

// Facts are what the person who runs a gateway may want to change.
type Facts struct {
	Charter ledger.Charter
	BacksUp bool   // the device also makes backups, for which its commits have to wait
	Warning string // about the nodes' room or the vault's code; may be empty
}

func (c Config) facts(s *bucketvault.Store) Facts {
	f := Facts{Charter: s.Vault.Charter(), Warning: s.Stats().Warning}
	if rep, err := replica.Cached(c.Home, c.Name); err == nil { // it only decides about a piece of advice
		f.BacksUp = slices.ContainsFunc(rep.History.Lanes[s.Vault.Device()], history.Link.IsSnapshot)
	}
	return f
}
