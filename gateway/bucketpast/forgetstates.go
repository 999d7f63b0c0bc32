package bucketpast

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
)

// ErrNewest says that a held state is the present one.
var ErrNewest = errors.New("the newest state of the buckets cannot be deleted")

// leastID is how many digits name a commit.
const leastID = 8

// choose returns what is to be asked for.
//
// SPEC: A held state is deleted only when it is named.
func (f Forgetting) choose(ctx context.Context, v Vault) (Forgotten, error) {
	held, err := tablestore.HeldStates(ctx, v, v.Now())
	if err != nil {
		return Forgotten{}, err
	}
	if len(f.States) > 0 {
		return f.chooseNamed(ctx, v, held)
	}
	stops := ledger.RequestExpiry // every hold
	if f.Locked {
		stops = ledger.RequestRelease
	}
	out, err := superseded(ctx, v, f.Before, stops)
	isState := map[ident.CID]bool{}
	for _, s := range held {
		if isState[s.Entry] = true; s.At.Before(out.Earliest) {
			out.Staying = append(out.Staying, s)
		}
	}
	all := len(out.Commits)
	out.Commits = slices.DeleteFunc(out.Commits, func(c tablestore.Commit) bool { return isState[c.Entry] })
	out.Held += all - len(out.Commits)
	return out, err
}

func (f Forgetting) chooseNamed(ctx context.Context, v Vault, held []tablestore.State) (out Forgotten, _ error) {
	for _, name := range f.States {
		if !slices.ContainsFunc(held, func(s tablestore.State) bool { return means(name, s, v.Now()) }) {
			return out, fmt.Errorf("%.100q: %w", name, tablestore.ErrNoState)
		}
	}
	newest, err := tablestore.Inspect(ctx, v)
	if err != nil {
		return out, err
	}
	for _, s := range held {
		if !slices.ContainsFunc(f.States, func(name string) bool { return means(name, s, v.Now()) }) {
			continue
		}
		if s.Entry == newest.Commit.Entry {
			return Forgotten{}, fmt.Errorf("%.8s: %w", s.Entry.Hex(), ErrNewest)
		}
		out.Named = append(out.Named, s)
		out.Commits = append(out.Commits, s.Commit)
	}
	return out, nil
}

// HasID reports whether a name is the beginning of a state's ID.
func HasID(s tablestore.State, name string) bool {
	ref := typed.Ref(name)
	return len(ref) >= leastID && strings.HasPrefix(s.Entry.Hex(), ref)
}

func means(name string, s tablestore.State, now time.Time) bool {
	first, last, err := typed.ParseWhole(name, now.UTC()) // west of it, a month's first state lies in the month before
	return HasID(s, name) || err == nil && !s.At.Before(first) && !s.At.After(last)
}
