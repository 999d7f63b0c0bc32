package gateway

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/revocations"
	"holdfast/internal/bg"
	"holdfast/internal/typed"
	"holdfast/vault/backuprun"
)

// This file holds when removals and revocations of keys pass between this machine and the vault.
//
// SPEC: A device that may only read obeys the vault's records too, but its book takes only those about its own keys.

// BookFile returns the file with this machine's records of removed and revoked keys.
func (c Config) BookFile() string { return accesskeys.BookFile(c.Home.VaultDir(c.Name)) }

// lookFirst makes a door learn the table's records before each request.
func (g *Gateway) lookFirst(s table.Reader, door http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = g.revoked.Look(r.Context(), g.newest(s)) // a table that cannot be read fails the request too, or has had a warning
		door.ServeHTTP(w, r)
	})
}

// keepRevocations brings the vault what commands could not, and this machine what other machines have recorded.
func (g *Gateway) keepRevocations(ctx context.Context, s *bucketvault.Store) error {
	warn := withoutRepeats(g.cfg.Options.Warn)
	return every(ctx, "share revocations", watchEvery, func() {
		_ = g.revoked.Look(ctx, g.newest(s)) // the gateway's state shows a table that cannot be read
		if err := g.revoked.Save(ctx); err != nil && ctx.Err() == nil {
			warn(fmt.Sprintf("this machine's list of removed and revoked keys cannot be kept: %v", err))
		}
		if !s.State().Writable {
			return
		}
		g.cfg.answerProbes()
		err := g.revoked.Share(ctx, s)
		mayPass := errors.Is(err, table.ErrUnavailable) || ctx.Err() != nil
		if err != nil && !mayPass {
			warn(fmt.Sprintf("the vault lacks some removed or revoked keys: %v", err))
		}
	}, bg.AtOnce())
}

// openToRead opens the vault without becoming its writer.
func (c Config) openToRead(ctx context.Context) (*bucketvault.Vault, error) {
	o := c.Options.WithDefaults()
	o.Warn = func(string) {} // the state of the nodes is not what the caller is about
	return bucketvault.Open(ctx, bucketvault.Config{Home: c.Home, Name: c.Name, Options: o, Program: c.Program})
}

// newestRevocations returns the records in the vault. The error may be tablestore.ErrNoTable.
func (c Config) newestRevocations(ctx context.Context) (accesskeys.Book, error) {
	v, err := c.openToRead(ctx)
	if err != nil {
		return accesskeys.Book{}, err
	}
	defer v.Close() // it has written caches only
	return c.revocationsIn(ctx, v)
}

func (c Config) revocationsIn(ctx context.Context, v *bucketvault.Vault) (accesskeys.Book, error) {
	snap, err := revocations.OpenNewest(ctx, v, c.scratchDir())
	if err != nil {
		return accesskeys.Book{}, err
	}
	defer snap.Close() // it removes a cache
	return revocations.Read(ctx, snap)
}

// scratchDir returns the vault's cache, or "" for the system's temporary files.
func (c Config) scratchDir() string {
	p, err := c.Home.Load(c.Name)
	if err != nil {
		return ""
	}
	dir := c.Home.CacheDir(p.Vault)
	if _, err := os.Stat(dir); err != nil {
		return ""
	}
	return dir
}

// FetchRevocations adds the vault's records about a key to those of this machine.
func FetchRevocations(ctx context.Context, c Config, k accesskeys.Key) error {
	b, err := c.newestRevocations(ctx)
	if errors.Is(err, tablestore.ErrNoTable) || errors.Is(err, backuprun.ErrNoBuckets) {
		return nil
	}
	if err != nil {
		return err
	}
	return accesskeys.Remember(ctx, c.BookFile(), b.About(k), c.Options.WithDefaults().Now())
}

// keepLaterRevocations is called before an earlier state of the table is taken over.
//
// SPEC: Before a gateway takes over an earlier state, it adds the records of the newest one to its machine's book.
func (c Config) keepLaterRevocations(ctx context.Context) error {
	if !c.takesOverAt() {
		return nil
	}
	v, err := c.openToRead(ctx)
	if err != nil {
		return err
	}
	defer v.Close() // it has written caches only
	b, err := c.revocationsIn(ctx, v)
	if err != nil && !errors.Is(err, tablestore.ErrNoTable) { // that may be why an earlier state is needed
		c.Options.Warn(fmt.Sprintf("keys that other machines have removed or revoked since that time may work here, so repeat those commands; "+
			"the newest state cannot be read: %v", err))
		return ctx.Err()
	}
	return accesskeys.Remember(ctx, c.BookFile(), b.WithoutLifts(), c.Options.Now()) // an intruder may have lifted a removal
}

// ShareRevocations returns once the vault has all records of this machine. Without a gateway it is the writer
// meanwhile, but never a vault's first one, from which the real gateway would have to take over.
func ShareRevocations(ctx context.Context, c Config) error {
	if c.OnReadDevice() {
		return nil
	}
	b, err := accesskeys.LoadBook(c.BookFile())
	if err != nil {
		return err
	}
	if c.running(ctx) == nil {
		if _, err := c.newestRevocations(ctx); err != nil {
			return err
		}
	}
	client, err := Connect(ctx, c)
	if err != nil {
		return err
	}
	_, err = writeRevocations().Do(ctx, client, struct{}{}, Streams{Input: bytes.NewReader(b.Text())})
	return errors.Join(err, client.Close(ctx))
}

// writeRevocations takes the text of a Book as its input.
func writeRevocations() Task[struct{}, struct{}] {
	run := func(ctx context.Context, s *bucketvault.Store, none struct{}, streams Streams) (struct{}, error) {
		text, err := typed.Read(streams.Input, accesskeys.MaxBook)
		if err != nil {
			return none, err
		}
		b, err := accesskeys.ParseBook(text)
		if err != nil {
			return none, err
		}
		return none, revocations.Write(ctx, s, b, s.Vault.Now())
	}
	return Task[struct{}, struct{}]{Name: "write-revocations", Writes: true, Run: run}
}
