package access

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/system/linkguard"
	"holdfast/p2p"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/visit"
)

// Open visits a vault. The address book then has its nodes, so that a guardian or a watcher that was
// given one address does not depend on it.
func Open(ctx context.Context, where lookup.Lookup) (*visit.Visit, error) {
	h, err := cli.Home()
	if err != nil {
		return visit.Open(ctx, where)
	}
	visited := filepath.Join(h.CacheDir(where.Vault), "visited") // these addresses may still be in the cache
	text, _ := local.ReadLimited(visited, 16<<10)
	before := slices.DeleteFunc(strings.Fields(string(text)), func(a string) bool { return p2p.CheckAddress(a) != nil })
	where.Bootstrap, where.Options = slices.Concat(where.Bootstrap, before), h.WithBook(where.Options)
	where.Cache = h.CacheDir(where.Vault)
	v, err := visit.OpenGuarded(ctx, where, guardian.StoreIn(h.Dir))
	if err == nil && linkguard.MkdirAll(h.Dir, 0o700) == nil {
		_ = linkguard.Remove(visited) // if it stays, it is read again
	}
	return v, err
}
