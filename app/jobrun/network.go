package jobrun

import (
	"context"
	"errors"
	"time"

	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

const (
	retryEvery = 5 * time.Second // the pause between two looks for the network
	probeLimit = time.Minute     // for a single look
)

// AwaitVault returns when a quorum of a vault's members answers, or at the limit. The caller goes on in either
// case: its own failure says more, and a job's before hook may be what connects the machine. It takes no lock.
func (r Runner) AwaitVault(ctx context.Context, where lookup.Lookup, limit time.Duration) {
	if limit <= 0 {
		return
	}
	where.Options = local.Options{Book: r.Options.Book}
	alone := situation.OfProfile(r.Home, where.Vault.String()).Alone
	err := await(ctx, limit, func(ctx context.Context) error { return askMembers(ctx, where) }, func() {
		if alone {
			r.say("the store is not ready yet; waiting for its disks, at most %s", prose.FormatSpan(limit))
			return
		}
		r.say("the vault's members are not ready yet; waiting for the network, at most %s", prose.FormatSpan(limit))
	})
	if err != nil && ctx.Err() == nil && !alone {
		r.warnOf("the vault's members were not ready within "+prose.FormatSpan(limit), err)
	}
}

// answers reports whether a quorum of a vault's members answers now. It takes no lock.
func (r Runner) answers(ctx context.Context, where lookup.Lookup) bool {
	ctx, cancel := pace.Within(ctx, probeLimit)
	defer cancel()
	where.Options = local.Options{Book: r.Options.Book}
	return askMembers(ctx, where) == nil
}

// await repeats try until it succeeds, and calls waits after its first failure. The error is that of the last whole try.
func await(ctx context.Context, limit time.Duration, try func(context.Context) error, waits func()) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	last := try(ctx)
	if last != nil && ctx.Err() == nil {
		waits()
	}
	for last != nil {
		select {
		case <-ctx.Done():
			return last
		case <-time.After(retryEvery):
		}
		if err := try(ctx); err == nil || ctx.Err() == nil {
			last = err
		}
	}
	return nil
}

// askMembers begins anew each time, so that no failed dial is remembered. A node in the same house may answer
// long before the line to the others is up.
func askMembers(ctx context.Context, where lookup.Lookup) (err error) {
	f, nodes, err := where.Connect(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	chain, err := f.Chain(ctx, where.Vault, nodes)
	if errors.Is(err, lookup.ErrTwoChains) { // nodes answer, and the command may know which chain is true
		return nil
	}
	if err != nil {
		return err
	}
	ch := chain.Current()
	answers := poll.Gather(ctx, ch.Members, poll.Wait{Enough: ch.Quorum(), Limit: poll.AskLimit}, func(ctx context.Context, m ledger.Member) ([]ident.Signed, error) {
		return f.Client.Member(m.Node, ident.Signed{}).Charters(ctx, where.Vault)
	})
	if st := poll.Turnout(answers); st.Answers < ch.Quorum() {
		return errors.New(st.Shortfall())
	}
	return nil
}
