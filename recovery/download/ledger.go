package download

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/offsite/layout"
	"holdfast/offsite/verify"
	"holdfast/vault/local"
)

// takeCharters downloads a vault's charters, each after the link that has put it in force.
func (c *Copy) takeCharters(ctx context.Context, vault ident.CID) (*check, error) {
	k := &check{vault: vault}
	for number := 1; number <= ledger.MaxCharters; number++ {
		found := false
		for _, kind := range []layout.Kind{layout.Succession, layout.Charter} {
			o := layout.Object{Kind: kind, Number: number}
			taken, err := c.take(ctx, vault, o, func(content []byte) bool { return k.accepts(o, content) })
			if err != nil {
				return nil, err
			}
			found = found || taken
		}
		if len(k.signed) < k.chain.Len() { // its own file is lost, and the link has it too
			k.signed = append(k.signed, k.chain.Current())
		}
		if !found {
			break
		}
	}
	if k.chain.IsZero() {
		return k, c.takeDamagedCharter(ctx, vault)
	}
	return k, nil
}

// takeDamagedCharter takes the oldest version of the first charter as it is. The keys may still follow from it.
func (c *Copy) takeDamagedCharter(ctx context.Context, vault ident.CID) error {
	_, err := c.take(ctx, vault, layout.Object{Kind: layout.Charter, Number: 1}, func([]byte) bool { return true })
	return err
}

// takeLedger downloads the entries, requests, releases and undos.
func (c *Copy) takeLedger(ctx context.Context, k *check) error {
	var all []layout.Object
	var cost Cost
	for o, versions := range c.of(c.Vault).versions {
		hasOriginal := o.Spare && len(c.of(c.Vault).versions[o.Original()]) > 0
		if o = o.Original(); hasOriginal || slices.Contains([]layout.Kind{layout.Shard, layout.Charter, layout.Succession}, o.Kind) {
			continue
		}
		if all = append(all, o); versions[0].size <= verify.Limit(o.Kind) && !c.has(c.Vault, o) {
			cost.Files, cost.Bytes = cost.Files+1, cost.Bytes+versions[0].size
		}
	}
	if err := c.announce(cost); err != nil {
		return err
	}
	return forAll(ctx, all, func(ctx context.Context, o layout.Object) error {
		taken, err := c.take(ctx, c.Vault, o, func(content []byte) bool { return c.admit(k, o, content) })
		if err == nil && !taken {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.Unusable++
			return c.setAside(o.Name(c.Vault))
		}
		return err
	})
}

// admit is check.accepts, and notes the segments of an entry.
func (c *Copy) admit(k *check, o layout.Object, content []byte) bool {
	if o.Kind != layout.Entry {
		return k.accepts(o, content)
	}
	prev, introduced, ok := k.entry(o.ID, content)
	c.mu.Lock()
	defer c.mu.Unlock()
	if ok {
		c.prevs[o.ID] = prev
	}
	for _, s := range introduced {
		c.segments[s.CID] = newSegment(s)
	}
	return ok
}

// take puts a ledger file of the listing into the folder, and reports whether a version of it or of its spare verifies.
// One that an earlier run has downloaded is verified again.
//
// SPEC: Of each name, a recovery takes the oldest version that verifies.
func (c *Copy) take(ctx context.Context, vault ident.CID, o layout.Object, accepts func([]byte) bool) (taken bool, _ error) {
	name := o.Name(vault)
	if c.of(vault).lists(o) && c.has(vault, o) {
		if content, err := local.ReadLimited(c.path(name), verify.Limit(o.Kind)); err == nil && accepts(content) {
			return true, nil
		}
	}
	for _, from := range []layout.Object{o, o.AsSpare()} {
		for _, v := range c.of(vault).versions[from] {
			if v.size <= 0 || v.size > verify.Limit(o.Kind) {
				continue
			}
			err := c.line.with(c.hurriedIfSpared(ctx, vault, from, v.size), from.Name(vault), v, func(content []byte) error {
				if taken = accepts(content); !taken {
					return nil
				}
				return write(c.path(name), content)
			})
			if err != nil || taken {
				return taken, err
			}
		}
	}
	return false, nil
}
