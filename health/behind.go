package health

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/fan"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/placement/holdings"
	"holdfast/placement/margin"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
	"holdfast/vault/status"
)

// This file holds what is said of old vaults that have history which this vault lacks.
//
// SPEC: It raises an alarm only for a notice of eviction, or for a further loss of margin.

// Behind is such a vault.
type Behind struct {
	oldvault.Left
	oldvault.Sight // zero unless Asked

	Asked  bool           // false for a vault on this machine's store, whose disks have alarms of their own
	InCopy *holdings.Copy // one that has the history, and survives the loss of this machine; nil for none
	Err    error          // why the look may be incomplete
}

// lookBehind begins to look at them, and leaves the session free meanwhile. What it returns must be called, and waits briefly.
func lookBehind(ctx context.Context, s *vault.Session) func() []Behind {
	all := slices.DeleteFunc(oldvault.Behind(s.Replica), func(left oldvault.Left) bool { return left.InUse })
	h, o := s.Replica.Home, local.Options{Now: s.Replica.Options.Now, Book: s.Replica.Options.Book, Reads: true}
	busy, done := context.WithCancel(ctx)
	found := make(chan []Behind, 1)
	go func() {
		found <- fan.Map(all, fan.All, func(left oldvault.Left) Behind { return lookAt(ctx, busy, h, left, o) })
	}()
	return func() []Behind {
		done()
		return <-found
	}
}

func lookAt(ctx, busy context.Context, h local.Home, left oldvault.Left, o local.Options) Behind {
	old, err := vault.Open(ctx, h, left.Name, o)
	if err != nil {
		return Behind{Left: left, Err: err}
	}
	defer old.Close()
	b := Behind{Left: left, Asked: !margin.Vault{Charter: old.Replica.Charter()}.IsOneStore()}
	if b.Asked {
		b.Sight, b.Err = oldvault.Look(ctx, busy, old.Replica)
	}
	if !left.Unproven {
		b.InCopy = survivingCopy(old, listCopies(old, &status.Status{}))
	}
	return b
}

// noteBehind takes in what lookBehind has found. An alarm ends only by a look that would have found it, and not by
// giving way to another.
func (f *Facts) noteBehind(all []Behind) {
	f.Behind = all
	if slices.ContainsFunc(all, func(b Behind) bool { return b.Err != nil || len(b.Evictions) > 0 }) {
		return
	}
	if !slices.ContainsFunc(all, func(b Behind) bool { return b.Asked && !b.Complete }) {
		f.Asked = append(f.Asked, OldVaultEviction)
	}
	if !slices.ContainsFunc(all, Behind.IsWorse) {
		f.Asked = append(f.Asked, OldVaultMargin)
	}
}

// ofBehind has one alarm at most for each vault, because an eviction lowers the margin too.
func (f Facts) ofBehind() (all []concern.Concern) {
	for _, b := range f.Behind {
		switch {
		case len(b.Evictions) > 0:
			all = append(all, b.unlessInCopy(b.ofEviction(f.Now)))
		case b.IsWorse():
			all = append(all, b.unlessInCopy(b.ofMargin()))
		}
	}
	return all
}

func (b Behind) title() string {
	return "the old vault " + b.Name + ", which has history that this vault lacks"
}

func (b Behind) ofEviction(now time.Time) concern.Concern {
	const urgentWithin = 7 * 24 * time.Hour
	var names []string
	for _, e := range b.Evictions {
		names = append(names, e.Name)
	}
	slices.Sort(names)
	first := b.Evictions[0]
	who, day := prose.Some(names)+" has", first.At.Local().Format(time.DateOnly)
	if len(names) > 1 {
		who = prose.Some(names) + " have"
	}
	subject := who + " given notice of evicting " + b.title() + ": its data there may be erased from " + day
	if first.Over {
		subject = who + " begun to evict " + b.title() + ": since " + day + ", data there is being erased"
	}
	cancel := remedy.Remedy{Text: "ask " + prose.Some(names) + " to run", Command: remedy.Command{"node", "evict", b.Vault.String(), "--cancel"}}
	key := b.Name + "/" + strings.Join(names, ",") + prose.Mark(first.Over, "/over") // each further notice is told at once
	c := warning(OldVaultEviction, key, subject, append(remedy.Plan{cancel}, b.waysToSave()...)...)
	if first.At.Sub(now) < urgentWithin {
		c.Severity = concern.Critical
	}
	return c
}

func (b Behind) ofMargin() concern.Concern {
	var plan remedy.Plan
	if len(b.Silent) > 0 {
		plan = remedy.Plan{{Text: "bring back whichever of " + prose.Some(b.Silent) + " still has its disks"}}
	}
	if b.DataGoneAfter > 0 {
		plan = append(plan, b.waysToSave()...)
	}
	plan = append(plan, remedy.Remedy{Text: remedy.Here + " shows the details", Command: remedy.Command{"status", "--vault", b.Name}})
	key := fmt.Sprint(b.Name, "/", b.DataGoneAfter) // each further loss is told, after its own wait
	c := warning(OldVaultMargin, key, b.title()+", has lost margin since the move: "+b.marginText(), plan...)
	c.Wait = concern.Patience
	return c
}

// waysToSave returns the steps after which the old vault's nodes are no longer needed.
func (b Behind) waysToSave() remedy.Plan {
	plan := carryLate(b.Gap)
	if !b.Unproven {
		plan = append(plan, remedy.Remedy{Text: "a copy can keep the history", Command: remedy.Command{"offsite", "add", "DIR", "--vault", b.Name}})
	}
	return plan
}

// unlessInCopy makes a note of an alarm if the history is safe elsewhere. Status itself then advises the eviction.
func (b Behind) unlessInCopy(c concern.Concern) concern.Concern {
	if b.InCopy != nil {
		c.Severity, c.Next = concern.Note, "keep the old kit, which opens the copy at "+b.InCopy.Place()
	}
	return c
}

func (b Behind) marginText() string {
	switch {
	case b.Answers == 0:
		return "none of its nodes answers"
	case b.DataGoneAfter == 0:
		return "not all of its data can be read"
	case b.DataGoneAfter == 1:
		return "its data is gone after 1 more loss"
	}
	return fmt.Sprintf("its data is gone after %d more losses", b.DataGoneAfter)
}

// noteText is the subject of the standing note on the vault.
func (b Behind) noteText() string {
	text := "the old vault " + b.Name + " still takes space, and is needed because " + b.Why
	switch {
	case b.Err != nil:
		return text + "; it cannot be checked fully: " + b.Err.Error()
	case b.Asked:
		return text + "; " + b.marginText()
	}
	return text
}
