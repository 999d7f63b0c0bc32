package storecmd

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"holdfast/app/diagnosis"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/store/seats"
	"holdfast/vault"
	"holdfast/vault/charters"
)

// openVault opens the store's vault and asks its members, however few of them answer.
func (m *machine) openVault(ctx context.Context) (*vault.Session, error) {
	v, err := m.Open(ctx)
	if err != nil {
		return nil, err
	}
	if v.Replica.Charter().Network != m.layout.Network() {
		return nil, errors.Join(exit.Usagef("vault %s is not in the store; name another with --vault", v.Replica.Name()), v.Close())
	}
	if _, err := v.Replica.Sync(ctx); err != nil && exit.Explain(err).Exit != exit.Network {
		return nil, errors.Join(err, v.Close())
	}
	return v, nil
}

// updateVault gives the charter the seats' new vote keys and disks. Where no quorum is left for that, it
// rescues the vault. If others have a say in that one, a rescue would wait for weeks, so it moves the vault instead.
func (m *machine) updateVault(ctx context.Context, words ownerFlags) error {
	if words.kit == nil && !words.mends {
		return thisstore.Start(ctx)
	}
	v, err := m.openVault(ctx)
	if err != nil {
		return err
	}
	if len(v.Replica.Voters().Lost) > 0 {
		m.nameOtherVaults(v)
	}
	if v.Replica.Voters().MayLose() >= 0 || !words.mends {
		defer v.Close()
		return m.renew(ctx, v, words)
	}
	if m.store.CheckSole(v.Replica.Charter()) == nil {
		defer v.Close()
		return m.rescue(ctx, v, words)
	}
	if err := cmp.Or(words.need(m, v.Replica.Charter()), v.Close()); err != nil {
		return err
	}
	return m.moveVault(ctx, v.Replica.Name(), words)
}

// rescue gives the remade seats their votes with those of the others, who are no quorum.
func (m *machine) rescue(ctx context.Context, v *vault.Session, words ownerFlags) error {
	if err := words.need(m, v.Replica.Charter()); err != nil {
		return err
	}
	owner, err := words.owner(ctx, m, v)
	if err != nil {
		return err
	}
	if _, err := owner.Change(ctx, v, charters.Change{Renew: true}, nil); err != nil {
		return diagnosis.MoreHint{Err: err, Step: remedy.Stepf("the disk is replaced, so run the same command again to finish")}
	}
	m.Say("the vault goes on with the same kit, and takes backups again")
	m.sayRebuilding()
	return m.renew(ctx, v, words) // a rescue cannot name the new disks
}

func (m *machine) sayRebuilding() {
	m.Say("%s the lost data; %v shows when all is there", m.Terms("the other seats now rebuild", "the store now rebuilds"), remedy.Command{"status"})
}

func (m *machine) renew(ctx context.Context, v *vault.Session, words ownerFlags) error {
	lostVotes := len(v.Replica.Voters().Lost) > 0
	newDisks := words.kit != nil && !slices.Equal(v.Replica.Charter().Members, withZones(m.layout, v.Replica.Charter().Members))
	if !lostVotes && !newDisks {
		return nil
	}
	if err := words.need(m, v.Replica.Charter()); err != nil {
		return err
	}
	if !v.Replica.Voters().Accept() {
		return exit.WithHint(errors.New("the new disk is ready, but too few other "+m.Terms("members", "disks")+" answer to go on"), exit.Network,
			"bring the others back, and run the same command again; if another disk is dead, replace that one too")
	}
	change := charters.Change{Renew: true, Alter: func(next *ledger.Charter) error {
		next.Members = withZones(m.layout, next.Members)
		return nil
	}}
	err := m.work.ReportOn(ctx, m.App, v, words.yes, func() (charters.Changed, error) {
		return v.Charters.Change(ctx, words.kit.Entropy, change)
	})
	if err == nil && lostVotes {
		m.sayRebuilding()
	}
	return err
}

// withZones returns members with the disks on which the seats among them are now.
func withZones(l seats.Layout, members []ledger.Member) []ledger.Member {
	members = slices.Clone(members)
	for i, member := range members {
		if seat, isOurs := seatOfMember(l, member); isOurs {
			members[i].Zone = l.ZoneOf(seat).String()
		}
	}
	return members
}

func seatOfMember(l seats.Layout, member ledger.Member) (seats.Seat, bool) {
	zone, _ := seats.ParseZone(member.Zone) // another node's names no machine
	for _, seat := range l.Seats {
		if zone.Machine == l.Store && member.Name == seat.Name() {
			return seat, true
		}
	}
	return seats.Seat{}, false
}

// moveVault is holdfast vault move.
func (m *machine) moveVault(ctx context.Context, name string, words ownerFlags) error {
	step := m.ForStep(name)
	step.In, step.Wait = m.In, m.Wait
	err := m.work.MoveAgain(ctx, step, words.yes)
	if err != nil {
		m.Say("the disk is replaced; the rest is the work of %v, which takes further flags", remedy.Command{"vault", "move", "--again"})
	}
	return err
}
