package storecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
	"holdfast/vault"
	"holdfast/vault/status"
)

// reviewLoss makes sure that the store can do without some seats, before they are given up. It knows the gaps of an absent
// disk already, so it reviews them before anything changes, and spares the replacement that.
func (m *machine) reviewLoss(ctx context.Context, r *ownstore.Replacement, words *ownerFlags) error {
	isPluggedIn := ownstore.CheckFolder(m.layout, r.Old) == nil
	if err := m.reviewVault(ctx, *r, words, isPluggedIn); err != nil || isPluggedIn {
		return err
	}
	r.Review = func(context.Context, ownstore.Gaps) error { return nil }
	return m.reviewGaps(ctx, r.Old, ownstore.Gaps{Logs: true}, words.acceptsLoss)
}

// reviewVault is the part of reviewLoss for the vault that the command names.
func (m *machine) reviewVault(ctx context.Context, r ownstore.Replacement, words *ownerFlags, isPluggedIn bool) error {
	v, err := m.openVault(ctx)
	if err != nil {
		return err
	}
	defer v.Close()
	if err := words.need(m, v.Replica.Charter()); err != nil {
		return err
	}
	size, err := m.checkReadable(ctx, v, words.acceptsLoss, isPluggedIn)
	if err != nil {
		return err
	}
	return m.checkWayOn(ctx, v, r, size/int64(v.Replica.Charter().Coded().K))
}

// checkWayOn makes sure of the room, and of all else that the vault needs if the lost seats leave no quorum.
func (m *machine) checkWayOn(ctx context.Context, v *vault.Session, r ownstore.Replacement, perSeat int64) error {
	keepsQuorum := countMembers(v.Replica.Charter(), m.layout, r.Lost) <= v.Replica.Voters().MayLose()
	if !keepsQuorum && m.store.CheckSole(v.Replica.Charter()) != nil {
		m.Say("%s, and others have a say in the vault, so everything has to move to a new vault with a new kit",
			m.Terms("too few seats keep their votes", "half of the store is lost"))
		if err := ownstore.CheckRoom(m.layout, r, perSeat); err != nil {
			return exit.WithRemedy(fmt.Errorf("nothing was replaced: %w", err), exit.Full,
				remedy.Stepf("free space there; or first move that folder to a larger disk: %v", remedy.Command{"store", "replace", "FOLDER", "LARGER"}))
		}
		return nil
	}
	if err := m.store.CheckProgram(ctx, m.layout); err != nil && !keepsQuorum {
		return ordering.Explain(err)
	}
	if err := ownstore.CheckRoomToRebuild(m.layout, r, perSeat); err != nil {
		return exit.WithHint(fmt.Errorf("nothing was replaced: %w", err), exit.Full, "name a folder on a larger disk; restores work meanwhile")
	}
	return nil
}

// checkReadable returns the size of the vault's data.
//
// SPEC: A dead folder is replaced only while the other members can restore everything.
func (m *machine) checkReadable(ctx context.Context, v *vault.Session, acceptsLoss, isPluggedIn bool) (size int64, _ error) {
	store := m.Situation()
	plan := remedy.Plan{{Kind: situation.PlugIn, Text: "plug in every disk that still works"}}
	read := situation.ReadOffline("to read what is left on damaged disks", "DISK")
	if paths := store.Salvageable(); paths != nil {
		read = situation.ReadOffline(read.Text, paths...)
	}
	if needed, able := v.Replica.Charter().Coded().K, v.Replica.Voters().Able; able < needed {
		err := fmt.Errorf("nothing was replaced: the other disks have %d of the %d %s that the data needs", able, needed, m.Terms("seats", "parts of the store"))
		return 0, exit.WithRemedy(err, exit.OutOfReach, append(plan, read)...)
	}
	st, err := v.Inspector.Status(ctx, status.StatusSamples)
	if err != nil || st.Withstands >= 0 {
		return st.Report.Bytes, err
	}
	var healing remedy.Plan
	if step, helps := st.NextWithoutAbsent(health.CountCopies(v, &st)); helps {
		healing = store.Plan(step)
	}
	if acceptsLoss {
		for _, r := range situation.WithCopies(healing, store.Leads()) {
			m.Warn("some data cannot be read without the missing disks; %v", r)
		}
		return st.Report.Bytes, nil
	}
	plan = append(append(plan, healing...), read)
	if !isPluggedIn {
		plan = append(plan, situation.GivingUp("only if nothing else helps, give that data up: add --accept-loss", nil))
	}
	return 0, exit.WithRemedy(errors.New("nothing was replaced: some data cannot be read without the missing disks"), exit.OutOfReach, plan...)
}

// confirmDead returns nil if no seat is given up, or the owner agrees to that.
func (m *machine) confirmDead(ctx context.Context, r ownstore.Replacement, yes bool) error {
	if len(r.Lost) == 0 {
		return nil
	}
	m.Say("%s in %s will be given up for good, even if the disk returns", m.Terms(prose.Plural(len(r.Lost), "seat"), "the data"), r.Old.Path)
	if yes {
		return nil
	}
	if !m.CanAsk() {
		return exit.WithHint(errors.New("nothing was replaced: there is no terminal to ask on"), exit.Usage, "if that disk is dead, add --yes")
	}
	answer, err := m.AskLine(ctx, "Is that disk dead? [y/N]")
	if answer = strings.ToLower(typed.Plain(answer)); err == nil && answer != "y" && answer != "yes" {
		err = exit.WithHint(vault.ErrDeclined, exit.Failed, "nothing was replaced; a disk that is mounted again is picked up by itself")
	}
	return err
}

// countMembers returns how many of some seats are in a charter.
func countMembers(c ledger.Charter, l seats.Layout, some []seats.Seat) (n int) {
	for _, member := range c.Members {
		if seat, isOurs := seatOfMember(l, member); isOurs && slices.Contains(some, seat) {
			n++
		}
	}
	return n
}

// nameOtherVaults warns of the store's other vaults, which have lost the same votes and have words of their own.
func (m *machine) nameOtherVaults(v *vault.Session) {
	all, _ := m.vaultsInStore() // the vault was found among them
	for _, other := range all {
		if other.id != v.Replica.Vault() {
			m.Warn("vault %s is in this store too; run the same command with --vault %s and its kit", other.name, other.name)
		}
	}
}
